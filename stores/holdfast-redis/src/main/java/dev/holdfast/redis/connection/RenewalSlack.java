package dev.holdfast.redis.connection;

import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.topology.Switchover;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides whether a session's renewals can wait for the outcome of a failover. Waiting is safer,
 * because the new primary may lack what the former one confirms. But the failover may be stuck, and
 * must not end the leases on a healthy primary.
 *
 * <p>Thread-safe: the only mutable field is atomic.
 */
public final class RenewalSlack {

  /** What the longest wait must leave of the TTL, for the safety margin and a slow reconnect. */
  private static final Duration RESERVE = Duration.ofSeconds(5);

  private final TimeSource time;
  private final AtomicLong renewedNanos;

  /** Counts the TTL from now until a renewal is confirmed. */
  public RenewalSlack(TimeSource time) {
    this.time = time;
    this.renewedNanos = new AtomicLong(time.nanos());
  }

  /** Records a confirmed renewal. A reattachment is none, because it may not extend the leases. */
  public void onRenewed(long sentNanos) {
    renewedNanos.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
  }

  /** Whether leases with this TTL survive if a call is held back from now on. */
  public boolean canWait(Duration ttl) {
    return remaining(ttl).compareTo(Switchover.SUSPENSION_MAX.plus(RESERVE)) > 0;
  }

  /** Returns what is left of a TTL since the last confirmed renewal. */
  public Duration remaining(Duration ttl) {
    return ttl.minusNanos(time.nanos() - renewedNanos.get());
  }

  /** Returns the runner for calls that keep leases with this TTL. */
  public ScriptRunner runner(ShardConnection connection, Duration ttl) {
    return canWait(ttl) ? connection : connection.withoutHoldBack();
  }
}
