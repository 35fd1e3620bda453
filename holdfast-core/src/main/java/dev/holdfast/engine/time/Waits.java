package dev.holdfast.engine.time;

import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Validates and caps durations at the API boundary, so that deadlines cannot overflow. */
public final class Waits {

  /** A hundred years: longer than any real wait, and safe to add to any clock value. */
  public static final Duration MAX = Duration.ofDays(36_500);

  public static final long NANOS_MAX = MAX.toNanos();
  private static final Duration LEASE_TIME_MIN = Duration.ofMillis(1);

  private Waits() {}

  /** Converts a wait to nanoseconds, and rejects a negative one. */
  public static long checkedNanos(Duration wait) {
    Objects.requireNonNull(wait, "wait");
    if (wait.isNegative()) {
      throw new IllegalArgumentException(
          "A wait must not be negative: " + DurationText.of(wait) + ". Zero means not to wait.");
    }
    return wait.compareTo(MAX) > 0 ? NANOS_MAX : wait.toNanos();
  }

  /**
   * Converts a wait as {@link java.util.concurrent.locks.Lock} defines it: negative means not to
   * wait.
   */
  public static long nanos(long wait, TimeUnit unit) {
    Objects.requireNonNull(unit, "unit");
    return Math.max(0, Math.min(NANOS_MAX, unit.toNanos(wait)));
  }

  /** Validates a lease time and caps it at {@link #MAX}. */
  public static Duration checkedLeaseTime(Duration leaseTime) {
    Objects.requireNonNull(leaseTime, "leaseTime");
    if (leaseTime.compareTo(LEASE_TIME_MIN) < 0) {
      throw new IllegalArgumentException(
          "A lease time must be at least one millisecond: "
              + DurationText.of(leaseTime)
              + ". Omit it for a lease that is renewed with the session.");
    }
    return leaseTime.compareTo(MAX) > 0 ? MAX : leaseTime;
  }

  /**
   * Validates a lease time given as an amount and a unit. Returns empty for 0 and -1, which mean
   * that the lease is renewed with the session.
   */
  public static Optional<Duration> checkedLeaseTime(long leaseTime, TimeUnit unit) {
    Objects.requireNonNull(unit, "unit");
    if (leaseTime == 0 || leaseTime == -1) {
      return Optional.empty();
    }
    if (leaseTime < 0) {
      throw new IllegalArgumentException(
          "A lease time must be positive, or 0 or -1 for a renewed lease: "
              + leaseTime
              + " "
              + unit);
    }
    return Optional.of(checkedLeaseTime(Duration.ofNanos(unit.toNanos(leaseTime))));
  }

  /** Validates a minimum hold time, which must not exceed the lease time. */
  public static Duration checkedMinimumHold(Duration minimum, Optional<Duration> leaseTime) {
    if (Objects.requireNonNull(minimum, "minimum").isNegative()) {
      throw new IllegalArgumentException(
          "A minimum hold time must not be negative: " + DurationText.of(minimum));
    }
    Duration capped = minimum.compareTo(MAX) > 0 ? MAX : minimum;
    if (capped.compareTo(leaseTime.orElse(MAX)) > 0) {
      throw new IllegalArgumentException(
          "The minimum hold time "
              + DurationText.of(minimum)
              + " is longer than the lease time "
              + DurationText.of(leaseTime.orElse(MAX)));
    }
    return capped;
  }
}
