package dev.holdfast.engine.queue;

import dev.holdfast.spi.Scheduler.Timer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The timers that are cancelled when a lease ends: its expiry, its next extension, and a close
 * scheduled by {@code closeAfter}. Most leases have none, so they are kept in a separate object.
 * Guarded by the queue's mutex, except that lease checks read the deadline without it.
 */
final class LeaseTimers {

  private static final Timer NONE = () -> {};

  // First written before hasDeadline, and then only moved later.
  private volatile long deadlineNanos;
  private volatile boolean hasDeadline;

  // For messages, which read them without the mutex: the lease time that the holder asked for last,
  // and whether it has caused the loss.
  private volatile Duration requested = Duration.ZERO;
  private volatile boolean causedLoss;

  // Written under the mutex, except that the holder's own extension clears it. A release reads it
  // without the mutex.
  private volatile boolean expiryExpected;

  private Duration leaseTime = Duration.ZERO;
  private boolean extended;
  private @Nullable LeaseKeeper keeper;
  private Timer expiry = NONE;
  private Timer scheduledClose = NONE;

  boolean hasDeadline() {
    return hasDeadline;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  void setDeadline(long atNanos, Duration leaseTime) {
    this.leaseTime = leaseTime;
    requested = leaseTime;
    deadlineNanos = atNanos;
    hasDeadline = true;
  }

  void extendTo(long atNanos) {
    deadlineNanos = atNanos;
    extended = true;
  }

  Duration requested() {
    return requested;
  }

  void setRequested(Duration time) {
    requested = time;
  }

  boolean causedLoss() {
    return causedLoss;
  }

  void markCausedLoss() {
    causedLoss = true;
  }

  boolean isExpiryExpected() {
    return expiryExpected;
  }

  void setExpiryExpected(boolean expected) {
    expiryExpected = expected;
  }

  boolean isExtended() {
    return extended;
  }

  LeaseKeeper keeperOf(EngineLease lease) {
    if (keeper == null) {
      keeper = new LeaseKeeper(lease, leaseTime);
    }
    return keeper;
  }

  void setExpiry(Timer timer) {
    expiry = timer;
  }

  void setScheduledClose(Timer timer) {
    scheduledClose = timer;
  }

  void cancel() {
    expiry.cancel();
    scheduledClose.cancel();
    if (keeper != null) {
      keeper.cancel();
    }
    expiry = NONE;
    scheduledClose = NONE;
  }
}
