package dev.holdfast.redis.redlock;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * How long a lease lasts: as long as its keys were surely set for, by the local clock alone, and
 * not beyond its own bound if it has one.
 *
 * <p>Belongs to one round, and is confined to the serial of its claim.
 */
final class LeaseValidity {

  private static final Duration DRIFT_MIN = Duration.ofMillis(2);
  private static final int DRIFT_DIVISOR = 100;

  private final RedlockContext redlock;
  private final long ttlMillis;
  // When the last confirmed setting of the keys began, and for how long it set them.
  private long writtenNanos;
  private long writtenMillis;
  private boolean hasLeaseTime;
  private long leaseEndNanos;

  LeaseValidity(RedlockContext redlock, Duration ttl) {
    this.redlock = redlock;
    this.ttlMillis = ttl.toMillis();
  }

  long ttlMillis() {
    return ttlMillis;
  }

  /** Whether keys that began to be set at a time are still set. */
  boolean isUnexpired(long startNanos, long millis) {
    return remainingNanos(startNanos, millis) > 0;
  }

  private long remainingNanos(long startNanos, long millis) {
    long ttlNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    return startNanos + ttlNanos - ttlNanos / DRIFT_DIVISOR - DRIFT_MIN.toNanos() - redlock.now();
  }

  /** A quorum has the keys, set for so long from then on. */
  void recordWrite(long startNanos, long millis) {
    writtenNanos = startNanos;
    writtenMillis = millis;
  }

  /** The same, unless the keys were set later already. */
  void recordWriteIfNewer(long startNanos, long millis) {
    if (startNanos - writtenNanos > 0) {
      recordWrite(startNanos, millis);
    }
  }

  boolean wasWrittenSince(long nanos) {
    return writtenNanos - nanos >= 0;
  }

  boolean isValid() {
    return isUnexpired(writtenNanos, writtenMillis);
  }

  boolean isHalfExpired() {
    return remainingNanos(writtenNanos, writtenMillis)
        < TimeUnit.MILLISECONDS.toNanos(writtenMillis) / 2;
  }

  /** Ends it at the latest so long after a time. */
  void setLeaseTime(long fromNanos, Duration time) {
    hasLeaseTime = true;
    leaseEndNanos = fromNanos + time.toNanos();
  }

  boolean hasLeaseTime() {
    return hasLeaseTime;
  }

  /** Whether the keys were set for all of the time that the lease may last. */
  boolean coversLeaseTime() {
    return hasLeaseTime
        && leaseEndNanos - writtenNanos <= TimeUnit.MILLISECONDS.toNanos(writtenMillis);
  }

  boolean isLeaseTimeOver() {
    return hasLeaseTime && untilLeaseEndNanos() <= 0;
  }

  private long untilLeaseEndNanos() {
    return leaseEndNanos - redlock.now();
  }

  /** For how long to set the keys anew; rounded up, so that they outlast the bound. */
  long extensionMillis() {
    return hasLeaseTime
        ? capAtTtl(TimeUnit.NANOSECONDS.toMillis(untilLeaseEndNanos()) + 1)
        : ttlMillis;
  }

  /** For how long to set the keys first, if the lease has a bound that counts from then on. */
  long initialMillis(Optional<Duration> leaseTime) {
    return leaseTime.map(time -> capAtTtl(time.toMillis())).orElse(ttlMillis);
  }

  /** No key lasts longer than the session. */
  private long capAtTtl(long millis) {
    return Math.max(1, Math.min(ttlMillis, millis));
  }
}
