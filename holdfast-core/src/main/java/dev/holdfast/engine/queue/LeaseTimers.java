package dev.holdfast.engine.queue;

import dev.holdfast.spi.Scheduler.Timer;

/**
 * The timers that are cancelled when a lease ends: its expiry, and a close scheduled by {@code
 * closeAfter}. Most leases have neither, so they are kept in a separate object. Guarded by the
 * queue's mutex, except that lease checks read the deadline without it.
 */
final class LeaseTimers {

  private static final Timer NONE = () -> {};

  // First written before hasDeadline, and then only moved later.
  private volatile long deadlineNanos;
  private volatile boolean hasDeadline;

  private boolean extended;
  private Timer expiry = NONE;
  private Timer scheduledClose = NONE;

  boolean hasDeadline() {
    return hasDeadline;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  void setDeadline(long atNanos) {
    deadlineNanos = atNanos;
    hasDeadline = true;
  }

  void extendTo(long atNanos) {
    deadlineNanos = atNanos;
    extended = true;
  }

  boolean isExtended() {
    return extended;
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
    expiry = NONE;
    scheduledClose = NONE;
  }
}
