package dev.holdfast.engine.session;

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
 * Clocks, a timer and a callback executor that the test's thread advances. Any thread may read the
 * clocks and schedule tasks. Other modules use the TCK's {@code VirtualTime}; this module is built
 * before the TCK.
 */
public final class ManualTime implements TimeSource, Scheduler {

  /** The monotonic clock soon overflows, which exposes comparisons that ignore that. */
  private static final long ORIGIN_NANOS = Long.MAX_VALUE - 1_000_000;

  private static final int TASKS_PER_INSTANT_MAX = 100_000;

  private record DueTime(long elapsedNanos, long scheduleOrder) {}

  private final ConcurrentSkipListMap<DueTime, Runnable> tasks =
      new ConcurrentSkipListMap<>(
          Comparator.comparingLong(DueTime::elapsedNanos)
              .thenComparingLong(DueTime::scheduleOrder));
  private final AtomicLong scheduledCount = new AtomicLong();
  private final AtomicLong elapsedNanos = new AtomicLong();
  private final AtomicLong suspendedNanos = new AtomicLong();

  /** Makes a client use this for its clocks, its timer and its callbacks. */
  public LockClientBuilder configure(LockClientBuilder builder) {
    return builder.time(this, this).callbackExecutor(task -> schedule(task, 0)).lazyConnect(true);
  }

  @Override
  public long nanos() {
    return ORIGIN_NANOS + elapsedNanos.get();
  }

  @Override
  public long wallMillis() {
    return 1_800_000_000_000L + (elapsedNanos.get() + suspendedNanos.get()) / 1_000_000;
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    DueTime due =
        new DueTime(elapsedNanos.get() + Math.max(0, delayNanos), scheduledCount.incrementAndGet());
    tasks.put(due, task);
    return () -> tasks.remove(due);
  }

  public int timerCount() {
    return tasks.size();
  }

  /** Advances the clocks, and runs the tasks that become due, in order. */
  public void advance(Duration duration) {
    long end = elapsedNanos.get() + duration.toNanos();
    long instant = elapsedNanos.get();
    int tasksAtThisInstant = 0;
    while (stepUntil(end)) {
      tasksAtThisInstant = elapsedNanos.get() == instant ? tasksAtThisInstant + 1 : 1;
      instant = elapsedNanos.get();
      if (tasksAtThisInstant > TASKS_PER_INSTANT_MAX) {
        throw new AssertionError("A task keeps rescheduling itself without a delay");
      }
    }
    elapsedNanos.accumulateAndGet(end, Math::max);
  }

  public void runDueTasks() {
    advance(Duration.ZERO);
  }

  /** Runs one task that is due; false if there is none. */
  public boolean step() {
    return stepUntil(elapsedNanos.get());
  }

  private boolean stepUntil(long end) {
    Map.Entry<DueTime, Runnable> next = tasks.firstEntry();
    if (next == null || next.getKey().elapsedNanos() > end) {
      return false;
    }
    if (tasks.remove(next.getKey()) != null) {
      elapsedNanos.accumulateAndGet(next.getKey().elapsedNanos(), Math::max);
      next.getValue().run();
    }
    return true;
  }

  /** Simulates a process pause, in which both clocks advance but no task runs. */
  public void pause(Duration duration) {
    elapsedNanos.addAndGet(duration.toNanos());
  }

  /** Simulates a system suspend, in which only the wall clock advances. */
  public void suspend(Duration duration) {
    suspendedNanos.addAndGet(duration.toNanos());
  }

  /**
   * Runs a call, then postpones all due tasks by five seconds. The in-memory store delivers its
   * responses as scheduled tasks, so this delays them.
   */
  public <T> T withDelayedResponses(Supplier<T> call) {
    T result = call.get();
    DueTime firstNotDue = new DueTime(elapsedNanos.get() + 1, 0);
    for (DueTime due : List.copyOf(tasks.headMap(firstNotDue).keySet())) {
      schedule(Objects.requireNonNull(tasks.remove(due)), Duration.ofSeconds(5).toNanos());
    }
    return result;
  }

  /**
   * Runs the due tasks and returns the future's result. Fails if the future needs the clock to
   * advance.
   */
  public <T> T get(CompletableFuture<T> future) {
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
  public void run(Runnable call) {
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
