package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.store.support.ClientThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CallbackPoolTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ManualTime timer = new ManualTime();
  private final CallbackPool pool =
      new CallbackPool("CallbackPoolTest", timer, new ClientThreads());
  private final CompletableFuture<Boolean> testEnded = new CompletableFuture<>();

  private static long poolThreadCount() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().contains("CallbackPoolTest"))
        .count();
  }

  @AfterEach
  void close_endsEveryThread() {
    testEnded.complete(true);
    pool.close();
    await().atMost(TIMEOUT).until(() -> poolThreadCount() == 0);
  }

  @Test
  void submit_startsNoThreadUntilTheTimerRuns() {
    CompletableFuture<Void> task = CompletableFuture.runAsync(() -> {}, pool.newSubPool());
    assertThat(poolThreadCount()).isZero();

    timer.runDueTasks();
    assertThat(task).succeedsWithin(TIMEOUT);
  }

  @Test
  void tasksBeforeAndAfterClose_runWithoutTheTimer() {
    Executor subPool = pool.newSubPool();
    CompletableFuture<Void> before = CompletableFuture.runAsync(() -> {}, subPool);
    pool.close();
    assertThat(before).succeedsWithin(TIMEOUT);
    await().atMost(TIMEOUT).until(() -> poolThreadCount() == 0);

    assertThat(CompletableFuture.runAsync(() -> {}, subPool)).succeedsWithin(TIMEOUT);
  }

  @Test
  void tasksWaitingForLaterTask_doNotDeadlock() {
    Executor subPool = pool.newSubPool();
    for (int i = 0; i < 10 * CallbackPool.PARALLELISM; i++) {
      subPool.execute(testEnded::join);
    }
    subPool.execute(() -> testEnded.complete(true));
    timer.runDueTasks();

    assertThat(testEnded).succeedsWithin(TIMEOUT);
  }

  @Test
  void blockedSubPool_doesNotDelayAnother() {
    int backlog = 10_000;
    AtomicInteger started = new AtomicInteger();
    Executor blockedSubPool = pool.newSubPool();
    for (int i = 0; i < backlog; i++) {
      blockedSubPool.execute(() -> {
        started.incrementAndGet();
        testEnded.join();
      });
    }
    CompletableFuture<Integer> startedBeforeOtherTask =
        CompletableFuture.supplyAsync(started::get, pool.newSubPool());
    timer.runDueTasks();

    assertThat(startedBeforeOtherTask).succeedsWithin(TIMEOUT);
    assertThat(startedBeforeOtherTask.join()).isLessThan(backlog / 10);
  }

  @Test
  void serialSubPool_preservesOrder_andClearsInterruptsBetweenTasks() {
    Executor subPool = pool.newSerialSubPool();
    List<Integer> executionOrder = new CopyOnWriteArrayList<>();
    List<Integer> submissionOrder = IntStream.range(0, 1_000).boxed().toList();
    for (int number : submissionOrder) {
      subPool.execute(() -> {
        executionOrder.add(Thread.currentThread().isInterrupted() ? -1 : number);
        Thread.currentThread().interrupt();
      });
    }
    timer.runDueTasks();

    await().atMost(TIMEOUT).until(() -> executionOrder.size() == submissionOrder.size());
    assertThat(executionOrder).isEqualTo(submissionOrder);
  }
}
