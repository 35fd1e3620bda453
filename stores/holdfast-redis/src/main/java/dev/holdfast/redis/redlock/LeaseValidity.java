package dev.holdfast.redis.redlock;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Computes the validity of a lease from the local clock: the time for which its keys are certainly
 * set on a quorum of nodes. It is limited by the <i>lease time</i>, the caller's optional limit on
 * how long the lock is held.
 *
 * <p>Belongs to one acquisition attempt (round), and is confined to its request's serial executor.
 */
final class LeaseValidity {

  private static final Duration DRIFT_MIN = Duration.ofMillis(2);
  private static final int DRIFT_DIVISOR = 100;

  private final RedlockContext redlock;
  private final long ttlMillis;
  // The start of the last confirmed write of the keys, and the TTL that it set.
  private long lastWriteNanos;
  private long lastWriteTtlMillis;
  private boolean hasLeaseTime;
  private long leaseEndNanos;

  LeaseValidity(RedlockContext redlock, Duration ttl) {
    this.redlock = redlock;
    this.ttlMillis = ttl.toMillis();
  }

  long ttlMillis() {
    return ttlMillis;
  }

  /**
   * Whether keys that were written at {@code startNanos} with a TTL of {@code millis} are certainly
   * still set, allowing for clock drift.
   */
  boolean isUnexpired(long startNanos, long millis) {
    return remainingNanos(startNanos, millis) > 0;
  }

  private long remainingNanos(long startNanos, long millis) {
    long ttlNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    return startNanos + ttlNanos - ttlNanos / DRIFT_DIVISOR - DRIFT_MIN.toNanos() - redlock.now();
  }

  /** Records that a quorum has stored the keys, with a TTL that counts from the given time. */
  void recordWrite(long startNanos, long millis) {
    lastWriteNanos = startNanos;
    lastWriteTtlMillis = millis;
  }

  /** Like {@link #recordWrite}, unless a later write is already recorded. */
  void recordWriteIfNewer(long startNanos, long millis) {
    if (startNanos - lastWriteNanos > 0) {
      recordWrite(startNanos, millis);
    }
  }

  boolean wasWrittenSince(long nanos) {
    return lastWriteNanos - nanos >= 0;
  }

  boolean isValid() {
    return isUnexpired(lastWriteNanos, lastWriteTtlMillis);
  }

  boolean isHalfExpired() {
    return remainingNanos(lastWriteNanos, lastWriteTtlMillis)
        < TimeUnit.MILLISECONDS.toNanos(lastWriteTtlMillis) / 2;
  }

  /** Limits the lease to a duration that counts from the given time. */
  void setLeaseTime(long fromNanos, Duration time) {
    hasLeaseTime = true;
    leaseEndNanos = fromNanos + time.toNanos();
  }

  void extendLeaseTime(Duration time) {
    if (!hasLeaseTime || untilLeaseEndNanos() < time.toNanos()) {
      setLeaseTime(redlock.now(), time);
    }
  }

  boolean hasLeaseTime() {
    return hasLeaseTime;
  }

  /** Whether the keys last until the lease time ends. */
  boolean coversLeaseTime() {
    return hasLeaseTime
        && leaseEndNanos - lastWriteNanos <= TimeUnit.MILLISECONDS.toNanos(lastWriteTtlMillis);
  }

  boolean isLeaseTimeOver() {
    return hasLeaseTime && untilLeaseEndNanos() <= 0;
  }

  private long untilLeaseEndNanos() {
    return leaseEndNanos - redlock.now();
  }

  /** The TTL for the next extension; rounded up, so that the keys outlast the lease time. */
  long extensionMillis() {
    return hasLeaseTime
        ? capAtTtl(TimeUnit.NANOSECONDS.toMillis(untilLeaseEndNanos()) + 1)
        : ttlMillis;
  }

  /**
   * The TTL for the keys of the acquisition round, given a lease time that starts with the round.
   */
  long initialMillis(Optional<Duration> leaseTime) {
    return leaseTime.map(time -> capAtTtl(time.toMillis())).orElse(ttlMillis);
  }

  /** No key lasts longer than the session's TTL. */
  private long capAtTtl(long millis) {
    return Math.max(1, Math.min(ttlMillis, millis));
  }
}
