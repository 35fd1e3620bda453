package dev.holdfast.engine.session;

import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Computes how long a session is certainly valid, from the client's own clocks.
 *
 * <p>A session is valid until (monotonic time at which the last confirmed renewal was <i>sent</i>)
 * + TTL - margin. The margin is 1% for clock drift, plus the longest system suspend that goes
 * undetected. Validity is not stored but computed at each check, so the first check after any pause
 * is correct.
 *
 * <p>The monotonic clock stops while a machine is suspended. The wall clock does not. If it gains
 * more than {@link #suspendThresholdNanos} on the monotonic clock, the session is suspect until the
 * next renewal is confirmed. A forward step of the wall clock has the same effect, which is
 * harmless.
 *
 * <p>Thread-safe: the state is one immutable confirmation in a volatile field.
 */
final class LeaseClock {

  private static final long SUSPEND_THRESHOLD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  private record Confirmation(long sentNanos, long sentWallMillis) {}

  private final TimeSource time;
  private final long ttlNanos;
  private final long suspendThresholdNanos;
  private final long validNanos;
  private final ReentrantLock mutex = new ReentrantLock();
  // Written under mutex, read without it: an immutable value.
  private volatile Confirmation last;

  /** Starts from the clock readings at which the call that opened the session was sent. */
  LeaseClock(TimeSource time, Duration ttl, long sentNanos, long sentWallMillis) {
    this.time = time;
    this.ttlNanos = ttl.toNanos();
    this.suspendThresholdNanos = Math.min(SUSPEND_THRESHOLD_NANOS_MAX, ttlNanos / 20);
    this.validNanos = ttlNanos - ttlNanos / 100 - suspendThresholdNanos;
    this.last = new Confirmation(sentNanos, sentWallMillis);
  }

  /**
   * Records a confirmed renewal that was sent at these times. A late confirmation never shortens
   * the validity.
   *
   * @return whether the validity was extended
   */
  boolean confirm(long sentNanos, long sentWallMillis) {
    mutex.lock();
    try {
      boolean newer = sentNanos - last.sentNanos() > 0;
      if (newer) {
        last = new Confirmation(sentNanos, sentWallMillis);
      }
      return newer;
    } finally {
      mutex.unlock();
    }
  }

  /** Nanoseconds of validity left; zero or negative when it has run out. */
  long remainingNanos(long nowNanos) {
    return last.sentNanos() + validNanos - nowNanos;
  }

  /** Whether no renewal has been confirmed for half of the TTL. */
  boolean isRenewalOverdue(long nowNanos) {
    return nanosUntilOverdue(nowNanos) <= 0;
  }

  /**
   * Nanoseconds until {@link #isRenewalOverdue} becomes true; zero or negative if it already is.
   */
  long nanosUntilOverdue(long nowNanos) {
    return last.sentNanos() + ttlNanos / 2 - nowNanos;
  }

  /** Whether the machine may have been suspended since the last confirmation. */
  boolean mayHaveBeenSuspended() {
    Confirmation confirmation = last;
    if (wallClockLeadNanos(confirmation) <= suspendThresholdNanos) {
      return false;
    }
    // A thread pause between the two clock reads would be mistaken for a suspend, so read both a
    // second time.
    long secondLeadNanos = wallClockLeadNanos(confirmation);
    return secondLeadNanos > suspendThresholdNanos;
  }

  private long wallClockLeadNanos(Confirmation confirmation) {
    long monotonic = time.nanos() - confirmation.sentNanos();
    long wall = time.wallMillis() - confirmation.sentWallMillis();
    return TimeUnit.MILLISECONDS.toNanos(wall) - monotonic;
  }
}
