package dev.holdfast.spring.integration;

import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;

/**
 * Determines the time to live (TTL) of the locks of one {@link HoldfastLockRegistry}. Thread-safe.
 */
final class Expiry {

  /** The TTL of a lock that is held until it is unlocked. */
  static final Duration NEVER = ChronoUnit.FOREVER.getDuration();

  private final Duration defaultTtl;
  private volatile boolean autoRenewal;

  Expiry(Duration defaultTtl) {
    this.defaultTtl = requirePositive(defaultTtl);
  }

  static Duration requirePositive(Duration ttl) {
    if (Objects.requireNonNull(ttl, "ttl").isNegative() || ttl.isZero()) {
      throw new IllegalArgumentException(
          "A time to live must be positive: " + DurationText.of(ttl));
    }
    return ttl;
  }

  void setAutoRenewal(boolean autoRenewal) {
    this.autoRenewal = autoRenewal;
  }

  Duration defaultTtl() {
    return defaultTtl;
  }

  /** Returns the requested {@code ttl}, or {@link #NEVER} if automatic renewal is on. */
  Duration effectiveTtl(Duration ttl) {
    if (ttl.isNegative()) {
      throw new IllegalArgumentException(
          "A time to live must not be negative: " + DurationText.of(ttl));
    }
    return autoRenewal ? NEVER : ttl;
  }
}
