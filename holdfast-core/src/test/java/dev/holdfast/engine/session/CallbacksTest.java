package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/**
 * Tests whether a callback runs on the application's executor or on the client's fallback pool, and
 * that it runs once.
 */
class CallbacksTest {

  private final Queue<Runnable> fallbackPool = new ArrayDeque<>();
  private final List<String> ran = new ArrayList<>();

  private Callbacks callbacks(Executor executor) {
    return new Callbacks(executor, fallbackPool::add, new ManualTime(), List.of());
  }

  private void runFallbackPool() {
    while (!fallbackPool.isEmpty()) {
      fallbackPool.remove().run();
    }
  }

  @Test
  void applicationExecutor_runsTheTask() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    callbacks(tasks::add).run(() -> ran.add("task"));
    assertThat(ran).isEmpty();
    tasks.remove().run();
    assertThat(ran).containsExactly("task");
    assertThat(fallbackPool).isEmpty();
  }

  @Test
  void inlineExecutor_fallsBackToThePool() {
    callbacks(Runnable::run).run(() -> ran.add("task"));
    assertThat(ran).as("tasks run on the submitting thread").isEmpty();
    runFallbackPool();
    assertThat(ran).containsExactly("task");
  }

  @Test
  void rejectedTask_runsInThePool() {
    callbacks(
            task -> {
              throw new RejectedExecutionException("shut down");
            })
        .run(() -> ran.add("task"));
    assertThat(ran).isEmpty();
    runFallbackPool();
    assertThat(ran).containsExactly("task");
  }

  @Test
  void executorThatAcceptsATaskAndThenThrows_runsItOnce() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    callbacks(
            task -> {
              tasks.add(task);
              throw new IllegalStateException("failure after accepting the task");
            })
        .run(() -> ran.add("task"));
    tasks.remove().run();
    runFallbackPool();
    assertThat(ran).containsExactly("task");
  }

  @Test
  void executorThatRunsATaskTwice_runsItOnce() {
    callbacks(
            task -> {
              task.run();
              task.run();
            })
        .run(() -> ran.add("task"));
    runFallbackPool();
    assertThat(ran).containsExactly("task");
  }

  @Test
  void singleThreadedEventLoop_runsTasksSubmittedByItsOwnTasks() {
    Queue<Runnable> loop = new ArrayDeque<>();
    Callbacks callbacks = callbacks(loop::add);
    callbacks.run(() -> callbacks.run(() -> ran.add("inner")));
    while (!loop.isEmpty()) {
      loop.remove().run();
    }
    assertThat(ran).containsExactly("inner");
    assertThat(fallbackPool).isEmpty();
  }

  @Test
  void failingCallback_doesNotStopTheNext() {
    Callbacks callbacks = callbacks(Runnable::run);
    callbacks.run(() -> {
      throw new AssertionError("callback failure");
    });
    callbacks.run(() -> ran.add("next"));
    runFallbackPool();
    assertThat(ran).containsExactly("next");
  }
}
