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
 * <p>Thread-safe: the mutable fields are atomic.
 */
public final class RenewalSlack {

  /** What the longest wait must leave of the TTL, for the safety margin and a slow reconnect. */
  private static final Duration RESERVE = Duration.ofSeconds(5);

  private final TimeSource time;
  private final AtomicLong renewedNanos;
  private final AtomicLong extendedNanos;

  /** Counts the TTL from now until a renewal is confirmed. */
  public RenewalSlack(TimeSource time) {
    this.time = time;
    this.renewedNanos = new AtomicLong(time.nanos());
    this.extendedNanos = new AtomicLong(renewedNanos.get());
  }

  /** Records a confirmed renewal. A reattachment is none, because it may not extend the leases. */
  public void onRenewed(long sentNanos) {
    renewedNanos.accumulateAndGet(sentNanos, RenewalSlack::later);
    onReattached(sentNanos);
  }

  /** Records that the server has extended the session, whatever the client makes of that. */
  public void onReattached(long sentNanos) {
    extendedNanos.accumulateAndGet(sentNanos, RenewalSlack::later);
  }

  private static long later(long a, long b) {
    return b - a > 0 ? b : a;
  }

  /** Whether leases with this TTL survive if a call is held back from now on. */
  public boolean canWait(Duration ttl) {
    Duration remaining = ttl.minusNanos(time.nanos() - renewedNanos.get());
    return remaining.compareTo(Switchover.SUSPENSION_MAX.plus(RESERVE)) > 0;
  }

  /** Returns how long the session lasts at least on its server, with 1% left for clock drift. */
  public Duration remainingOnServer(Duration ttl) {
    return ttl.minus(ttl.dividedBy(100)).minusNanos(time.nanos() - extendedNanos.get());
  }

  /** Returns the runner for calls that keep leases with this TTL. */
  public ScriptRunner runner(ShardConnection connection, Duration ttl) {
    return canWait(ttl) ? connection : connection.withoutHoldBack();
  }
}
