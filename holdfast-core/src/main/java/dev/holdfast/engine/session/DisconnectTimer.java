package dev.holdfast.engine.session;

import dev.holdfast.spi.Scheduler.Timer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Calls back every few seconds while no connection is there. Nothing is sent in that time, so no
 * answer would remind those who wait without limit that there is none.
 *
 * <p>Thread-safe; the mutex is never held while calling back.
 */
final class DisconnectTimer {

  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final EngineContext context;
  private final Runnable remind;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex; null while a connection is there.
  private @Nullable Timer timer;
  // Guarded by mutex.
  private boolean closed;

  DisconnectTimer(EngineContext context, Runnable remind) {
    this.context = context;
    this.remind = remind;
  }

  /** No connection is there from now on. */
  void begin() {
    mutex.lock();
    try {
      if (timer == null && !closed) {
        timer = context.scheduler().schedule(this::tick, INTERVAL_NANOS);
      }
    } finally {
      mutex.unlock();
    }
  }

  /** A connection is there. */
  void end() {
    mutex.lock();
    try {
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    } finally {
      mutex.unlock();
    }
  }

  /** None is needed any more. */
  void close() {
    mutex.lock();
    try {
      closed = true;
    } finally {
      mutex.unlock();
    }
    end();
  }

  private void tick() {
    mutex.lock();
    try {
      if (timer == null) {
        return;
      }
      timer = context.scheduler().schedule(this::tick, INTERVAL_NANOS);
    } finally {
      mutex.unlock();
    }
    remind.run();
  }
}
