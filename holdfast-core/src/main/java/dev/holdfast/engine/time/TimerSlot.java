package dev.holdfast.engine.time;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Scheduler.Timer;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Holds at most one scheduled task, and none once closed. Thread-safe; its mutex is innermost in
 * the engine's lock order.
 */
public final class TimerSlot {

  private final Scheduler scheduler;
  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex.
  private Timer timer = () -> {};
  private boolean closed;

  public TimerSlot(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Replaces the scheduled task. A task that has already started runs to its end. */
  public void schedule(Runnable task, long delayNanos) {
    mutex.lock();
    try {
      timer.cancel();
      if (!closed) {
        timer = scheduler.schedule(task, delayNanos);
      }
    } finally {
      mutex.unlock();
    }
  }

  public void close() {
    mutex.lock();
    try {
      closed = true;
      timer.cancel();
    } finally {
      mutex.unlock();
    }
  }
}
