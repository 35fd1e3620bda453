package dev.holdfast.engine;

import dev.holdfast.LockClientBuilder;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * A clock, timer and callback executor that the test thread drives. Any thread may schedule tasks.
 */
final class SteppedTime implements TimeSource, Scheduler {

  private record DueTime(long nanos, long scheduleOrder) {}

  private final ConcurrentSkipListMap<DueTime, Runnable> tasks =
      new ConcurrentSkipListMap<>(
          Comparator.comparingLong(DueTime::nanos).thenComparingLong(DueTime::scheduleOrder));
  private final AtomicLong scheduledCount = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong();

  LockClientBuilder configure(LockClientBuilder builder) {
    return builder.time(this, this).callbackExecutor(task -> schedule(task, 0)).lazyConnect(true);
  }

  @Override
  public long nanos() {
    return nanos.get();
  }

  @Override
  public long wallMillis() {
    return 1_800_000_000_000L + nanos() / 1_000_000;
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    DueTime due = new DueTime(nanos() + Math.max(0, delayNanos), scheduledCount.incrementAndGet());
    tasks.put(due, task);
    return () -> tasks.remove(due);
  }

  int timerCount() {
    return tasks.size();
  }

  /**
   * Runs a call, then postpones all due tasks by five seconds. The in-memory store delivers its
   * responses as scheduled tasks, so this delays them.
   */
  <T> T withDelayedResponses(Supplier<T> call) {
    T result = call.get();
    for (DueTime due : List.copyOf(tasks.headMap(new DueTime(nanos() + 1, 0)).keySet())) {
      schedule(Objects.requireNonNull(tasks.remove(due)), Duration.ofSeconds(5).toNanos());
    }
    return result;
  }

  /** Runs one task that is due; false if there is none. */
  boolean step() {
    return stepUntil(nanos());
  }

  private boolean stepUntil(long endNanos) {
    Map.Entry<DueTime, Runnable> next = tasks.firstEntry();
    if (next == null || next.getKey().nanos() > endNanos) {
      return false;
    }
    if (tasks.remove(next.getKey()) != null) {
      nanos.accumulateAndGet(next.getKey().nanos(), Math::max);
      next.getValue().run();
    }
    return true;
  }

  void advance(Duration duration) {
    long endNanos = nanos() + duration.toNanos();
    while (stepUntil(endNanos)) {}
    nanos.set(endNanos);
  }

  void runDueTasks() {
    advance(Duration.ZERO);
  }

  /**
   * Runs the due tasks and returns the future's result. Fails if the future needs the clock to
   * advance.
   */
  <T> T get(CompletableFuture<T> future) {
    runDueTasks();
    if (!future.isDone()) {
      throw new AssertionError("The future is not complete");
    }
    return future.join();
  }

  /**
   * Runs a blocking call on another thread, while the calling thread runs the scheduled tasks that
   * the call waits for.
   */
  void run(Runnable call) {
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(call, task -> new Thread(task).start());
    while (!done.isDone()) {
      if (!step()) {
        Thread.onSpinWait();
      }
    }
    done.join();
  }
}
