package dev.holdfast.engine.partition;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Failures that followed each other within a minute. Immutable.
 *
 * @param count 0 if there was none; the times then mean nothing
 */
record Streak(int count, long firstNanos, long lastNanos) {

  static final Streak NONE = new Streak(0, 0, 0);

  private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long BACKOFF_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long BACKOFF_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
  private static final int PERSISTENT_COUNT = 3;
  private static final long PERSISTENT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int COUNT_MAX = 16;

  Streak plusFailure(long nowNanos) {
    return isRecent(nowNanos)
        ? new Streak(Math.min(COUNT_MAX, count + 1), firstNanos, nowNanos)
        : new Streak(1, nowNanos, nowNanos);
  }

  boolean isRecent(long nowNanos) {
    return count > 0 && nowNanos - lastNanos < MEMORY_NANOS;
  }

  /** Whether the failures have lasted too long for a passing fault. */
  boolean isPersistent(long nowNanos) {
    return isRecent(nowNanos)
        && count >= PERSISTENT_COUNT
        && lastNanos - firstNanos >= PERSISTENT_NANOS;
  }

  /** The delay before the next attempt, with jitter that is reproducible under a virtual clock. */
  long backoffNanos(long seed) {
    long limit = Math.min(BACKOFF_NANOS_MAX, BACKOFF_NANOS_MIN << count);
    return new SplittableRandom(seed ^ lastNanos).nextLong(limit / 2, limit + 1);
  }
}
