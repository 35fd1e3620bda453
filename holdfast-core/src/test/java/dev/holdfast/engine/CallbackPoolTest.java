package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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

  private static final Duration LONG = Duration.ofSeconds(20);

  private final SteppedTime timer = new SteppedTime();
  private final CallbackPool pool = new CallbackPool("CallbackPoolTest", timer);
  private final CompletableFuture<Boolean> end = new CompletableFuture<>();

  private static long threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().contains("CallbackPoolTest"))
        .count();
  }

  @AfterEach
  void close_endsEveryThread() {
    end.complete(true);
    pool.close();
    await().atMost(LONG).until(() -> threads() == 0);
  }

  @Test
  void submitting_startsNoThread() {
    CompletableFuture<Void> task = CompletableFuture.runAsync(() -> {}, pool.lane());
    assertThat(threads()).isZero();

    timer.settle();
    assertThat(task).succeedsWithin(LONG);
  }

  @Test
  void tasksBeforeAndAfterClose_runWithoutTheTimer() {
    Executor lane = pool.lane();
    CompletableFuture<Void> before = CompletableFuture.runAsync(() -> {}, lane);
    pool.close();
    assertThat(before).succeedsWithin(LONG);
    await().atMost(LONG).until(() -> threads() == 0);

    assertThat(CompletableFuture.runAsync(() -> {}, lane)).succeedsWithin(LONG);
  }

  @Test
  void tasksThatWaitForALaterOne_doNotDeadlock() {
    Executor lane = pool.lane();
    for (int i = 0; i < 10 * CallbackPool.PARALLELISM; i++) {
      lane.execute(end::join);
    }
    lane.execute(() -> end.complete(true));
    timer.settle();

    assertThat(end).succeedsWithin(LONG);
  }

  @Test
  void blockedLane_doesNotDelayAnother() {
    int backlog = 10_000;
    AtomicInteger started = new AtomicInteger();
    Executor blocked = pool.lane();
    for (int i = 0; i < backlog; i++) {
      blocked.execute(
          () -> {
            started.incrementAndGet();
            end.join();
          });
    }
    CompletableFuture<Integer> other = CompletableFuture.supplyAsync(started::get, pool.lane());
    timer.settle();

    assertThat(other).succeedsWithin(LONG);
    assertThat(other.join()).isLessThan(backlog / 10);
  }

  @Test
  void serialLane_keepsTheOrder_andPassesNoInterruptOn() {
    Executor lane = pool.serialLane();
    List<Integer> ran = new CopyOnWriteArrayList<>();
    List<Integer> all = IntStream.range(0, 1_000).boxed().toList();
    for (int number : all) {
      lane.execute(
          () -> {
            ran.add(Thread.currentThread().isInterrupted() ? -1 : number);
            Thread.currentThread().interrupt();
          });
    }
    timer.settle();

    await().atMost(LONG).until(() -> ran.size() == all.size());
    assertThat(ran).isEqualTo(all);
  }
}
