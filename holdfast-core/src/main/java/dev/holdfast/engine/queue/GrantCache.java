package dev.holdfast.engine.queue;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LockStore;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The limits of one client's lock cache. The entries ({@link CachedGrant}) are stored in each
 * lock's {@link LocalQueue}, not here. Thread-safe.
 */
public final class GrantCache {

  /** While this many grants are cached, further ones are released in the store. */
  static final int SIZE_MAX = 4096;

  private static final Duration TIME_MAX = Duration.ofHours(1);

  private final AtomicInteger size = new AtomicInteger();
  private final AtomicLong floor = new AtomicLong(-1);
  // Written once, by a thread that shuts the client down.
  private volatile boolean disabled;

  /** Validates how long a grant is to be cached. */
  public static Duration checkedTime(Duration time) {
    if (Objects.requireNonNull(time, "time").isNegative() || time.compareTo(TIME_MAX) > 0) {
      throw new IllegalArgumentException(
          "A lock can be cached for 0 to 1h, not for " + DurationText.of(time));
    }
    return time;
  }

  /**
   * The error message for a store that cannot notify holders of waiters, which caching requires.
   */
  public static String unsupportedMessage(LockStore store) {
    return store.description()
        + " cannot notify holders of waiters, so its locks cannot be cached. That needs the native"
        + " layout of Redis, etcd or ZooKeeper, or PostgreSQL with notifications";
  }

  /**
   * Counts one more cached grant, for which {@link #remove} must be called later. Returns false if
   * the cache is full or disabled.
   */
  boolean tryAdd() {
    return !disabled && size.getAndUpdate(n -> Math.min(n + 1, SIZE_MAX)) < SIZE_MAX;
  }

  void remove() {
    size.decrementAndGet();
  }

  /** Ends the reuse of grants up to a sequence, above which this client has raised the store. */
  public void onRaised(long sequence) {
    floor.accumulateAndGet(sequence, Math::max);
  }

  boolean isAboveFloor(long sequence) {
    return sequence > floor.get();
  }

  /** Refuses further grants, because the client is shutting down. */
  public void disable() {
    disabled = true;
  }
}
