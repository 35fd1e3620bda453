package dev.holdfast.tck.time;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulated clocks, timer and executor. Time advances only when a test advances it, and due tasks
 * then run sequentially on the test's thread.
 *
 * <p>Tasks that are due at the same instant run in FIFO order or, with a seed, in a reproducible
 * random order. The monotonic clock starts shortly before it wraps around, to expose comparisons
 * that ignore overflow.
 *
 * <p>Reading the clocks and scheduling are thread-safe. Only one thread may advance time.
 */
public final class VirtualTime implements TimeSource, Scheduler, Executor {

  private static final long ORIGIN_NANOS = Long.MAX_VALUE - Duration.ofSeconds(10).toNanos();
  private static final long ORIGIN_WALL_MILLIS = 1_700_000_000_000L;
  private static final int MAX_TASKS_PER_INSTANT = 1_000_000;

  private record Task(Runnable work, long dueNanos, long tieBreaker) {}

  private final ReentrantLock mutex = new ReentrantLock();
  private final LongSupplier tieBreakers;

  // Guarded by the mutex.
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>((one, other) ->
          one.dueNanos != other.dueNanos
              ? Long.compare(one.dueNanos, other.dueNanos)
              : Long.compare(one.tieBreaker, other.tieBreaker));

  private final List<Throwable> failures = new ArrayList<>();

  /** The simulated time since creation. Written only by the thread that advances time. */
  private volatile long elapsedNanos;

  private final AtomicLong wallStepMillis = new AtomicLong();

  /**
   * Counts the tasks run since time last advanced, to detect livelocks. Confined to the thread that
   * advances time.
   */
  private int tasksAtThisInstant;

  /** Creates a clock that runs simultaneous tasks in FIFO order. */
  public VirtualTime() {
    this.tieBreakers =
        new LongSupplier() {
          private long last;

          @Override
          public long getAsLong() {
            return last++;
          }
        };
  }

  /**
   * Creates a clock that runs simultaneous tasks in random order.
   *
   * @param seed determines the order
   */
  public VirtualTime(long seed) {
    Random random = new Random(seed);
    this.tieBreakers = random::nextLong;
  }

  @Override
  public long nanos() {
    return ORIGIN_NANOS + elapsedNanos;
  }

  @Override
  public long wallMillis() {
    return ORIGIN_WALL_MILLIS + wallStepMillis.get() + elapsedNanos / 1_000_000;
  }

  /**
   * Returns the time since creation.
   *
   * @return nanoseconds
   */
  public long elapsedNanos() {
    return elapsedNanos;
  }

  /**
   * Steps the wall clock, as an administrator or a resume from suspend does.
   *
   * @param step the offset; negative to step backward
   */
  public void stepWallClock(Duration step) {
    wallStepMillis.addAndGet(step.toMillis());
  }

  @Override
  public Timer schedule(Runnable work, long delayNanos) {
    mutex.lock();
    try {
      Task task = new Task(work, elapsedNanos + Math.max(0, delayNanos), tieBreakers.getAsLong());
      tasks.add(task);
      return () -> cancel(task);
    } finally {
      mutex.unlock();
    }
  }

  @Override
  public void execute(Runnable work) {
    schedule(work, 0);
  }

  private void cancel(Task task) {
    mutex.lock();
    try {
      tasks.remove(task);
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Counts the scheduled tasks that have not run.
   *
   * @return the count, including tasks that are not yet due
   */
  public int pending() {
    mutex.lock();
    try {
      return tasks.size();
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Runs the due tasks, including any that they schedule without a delay. Does not advance time.
   */
  public void runDueTasks() {
    advance(Duration.ZERO);
  }

  /**
   * Advances time, and runs each task when it is due.
   *
   * @param duration how far to advance
   */
  public void advance(Duration duration) {
    long end = elapsedNanos + duration.toNanos();
    boolean ranTask = true;
    while (ranTask) {
      ranTask = runNext(end);
    }
    moveTo(end);
    throwFailures();
  }

  /**
   * Advances time until a condition holds.
   *
   * @param condition checked after every task
   * @param limit how far to advance at most
   * @return whether the condition holds
   */
  public boolean runUntil(BooleanSupplier condition, Duration limit) {
    long end = elapsedNanos + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (!runNext(end)) {
        moveTo(end);
        throwFailures();
        return condition.getAsBoolean();
      }
      throwFailures();
    }
    return true;
  }

  /** Runs the next task if it is due by the given time. */
  private boolean runNext(long endNanos) {
    Task task = pollDueTask(endNanos);
    if (task == null) {
      return false;
    }
    moveTo(task.dueNanos);
    tasksAtThisInstant++;
    if (tasksAtThisInstant > MAX_TASKS_PER_INSTANT) {
      throw new AssertionError("Livelock: tasks keep running without time passing");
    }
    try {
      task.work.run();
    } catch (RuntimeException | Error failure) {
      failures.add(failure);
    }
    return true;
  }

  private void moveTo(long nanos) {
    if (nanos > elapsedNanos) {
      elapsedNanos = nanos;
      tasksAtThisInstant = 0;
    }
  }

  private @Nullable Task pollDueTask(long endNanos) {
    mutex.lock();
    try {
      Task task = tasks.peek();
      return task == null || task.dueNanos > endNanos ? null : tasks.remove();
    } finally {
      mutex.unlock();
    }
  }

  private void throwFailures() {
    if (failures.isEmpty()) {
      return;
    }
    AssertionError failed = new AssertionError("A task failed", failures.get(0));
    failures.stream().skip(1).forEach(failed::addSuppressed);
    failures.clear();
    throw failed;
  }
}
