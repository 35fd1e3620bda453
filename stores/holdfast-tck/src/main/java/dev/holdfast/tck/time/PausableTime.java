package dev.holdfast.tck.time;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Real time with timers that can be paused. If an operation completes while the timers are paused,
 * it cannot have depended on a timeout or a poll, however slow the machine is. Thread-safe; timers
 * run on one thread.
 */
public final class PausableTime implements TimeSource, Scheduler, AutoCloseable {

  private final ScheduledThreadPoolExecutor timers = new ScheduledThreadPoolExecutor(1);
  // Held by the pausing thread, or by the timer thread while it runs a task.
  private final ReentrantLock pauseLock = new ReentrantLock();

  /** Creates an instance with its timers running. */
  public PausableTime() {}

  /**
   * Defers all timers.
   *
   * @return a handle that resumes them; the same thread must close it
   */
  public AutoCloseable pauseTimers() {
    pauseLock.lock();
    return pauseLock::unlock;
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public Timer schedule(Runnable work, long delayNanos) {
    ScheduledFuture<?> task = timers.schedule(() -> run(work), delayNanos, TimeUnit.NANOSECONDS);
    return () -> task.cancel(false);
  }

  private void run(Runnable work) {
    pauseLock.lock();
    try {
      work.run();
    } finally {
      pauseLock.unlock();
    }
  }

  @Override
  public void close() {
    timers.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    timers.shutdownNow();
  }
}
