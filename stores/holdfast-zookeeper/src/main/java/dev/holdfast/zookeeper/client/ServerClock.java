package dev.holdfast.zookeeper.client;

import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Computes a lower bound on the ZooKeeper leader's wall clock from the timestamps of this session's
 * writes. Thread-safe.
 */
public final class ServerClock {
  // 1% more than a millisecond, in case the local clock runs faster than the leader's.
  private static final long NANOS_PER_SERVER_MILLI = 1_010_000;

  private record Sample(long millis, long receivedNanos) {}

  private final TimeSource time;
  private volatile @Nullable Sample last;

  ServerClock(TimeSource time) {
    this.time = time;
  }

  void observe(Stat written) {
    last = new Sample(written.getMtime(), time.nanos());
  }

  /** Whether the leader's clock is known to have passed a time. */
  public boolean hasPassed(long millis) {
    return last != null && millis() > millis;
  }

  /** The delay after which {@link #hasPassed} is expected to be true, capped at an hour. */
  public long nanosUntil(long millis) {
    return Math.min(millis - millis() + 1, Duration.ofHours(1).toMillis()) * NANOS_PER_SERVER_MILLI;
  }

  /**
   * The estimated time on the leader's clock. Before the session's first write, this is the local
   * wall clock.
   */
  public long millis() {
    Sample sample = last;
    return sample == null
        ? time.wallMillis()
        : sample.millis() + (time.nanos() - sample.receivedNanos()) / NANOS_PER_SERVER_MILLI;
  }
}
