package dev.holdfast.redis.layout;

import java.time.Duration;

/** Converts lease times to the milliseconds that the scripts expect. */
public final class LeaseMillis {

  private static final long MAX_MILLIS = 1_000_000_000_000L;

  private LeaseMillis() {}

  /** Rounds up, so that a lease never ends early. */
  public static long of(Duration lease) {
    long millis =
        lease.compareTo(Duration.ofMillis(MAX_MILLIS)) > 0
            ? MAX_MILLIS
            : lease.plusNanos(999_999).toMillis();
    return Math.max(1, millis);
  }
}
