package dev.holdfast.engine.lease;

import dev.holdfast.spi.Scheduler.Timer;
import org.jspecify.annotations.Nullable;

/**
 * The time at which {@code Lease.closeAfter} closes a {@link LeaseHandle}, and the timer that does
 * so. Thread-safe.
 */
final class CloseDeadline {

  /** Marks a handle that has been closed. */
  static final CloseDeadline CLOSED = new CloseDeadline(0);

  private final long atNanos;
  // Written once by the thread that sets the deadline, after this object is published.
  volatile @Nullable Timer timer;

  CloseDeadline(long atNanos) {
    this.atNanos = atNanos;
  }

  /** Zero once the deadline has passed or the handle is closed; unlimited without a deadline. */
  static long remainingNanos(@Nullable CloseDeadline deadline, long nowNanos) {
    if (deadline == null) {
      return Long.MAX_VALUE;
    }
    return deadline == CLOSED ? 0 : Math.max(0, deadline.atNanos - nowNanos);
  }

  void cancel() {
    Timer scheduledTimer = timer;
    if (scheduledTimer != null) {
      scheduledTimer.cancel();
    }
  }
}
