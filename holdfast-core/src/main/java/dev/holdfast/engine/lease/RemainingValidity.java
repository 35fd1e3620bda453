package dev.holdfast.engine.lease;

import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.DurationText;
import dev.holdfast.store.support.LeaseTimes;
import java.time.Duration;
import java.util.Objects;

/**
 * Implements {@code remaining} and {@code requireRemaining} for both leases and semaphore permits.
 */
public final class RemainingValidity {

  private RemainingValidity() {}

  /** How long the lease remains valid; zero if it is not held. */
  public static Duration remaining(SessionServices client, EngineLease lease) {
    long nowNanos = client.nanos();
    return lease.held(nowNanos) ? Duration.ofNanos(lease.remainingNanos(nowNanos)) : Duration.ZERO;
  }

  /**
   * Throws unless the remaining validity is at least {@code atLeast}.
   *
   * @param messagePrefix the start of the exception's message, up to the lock name
   */
  public static void require(
      SessionServices client,
      EngineLease lease,
      String messagePrefix,
      Duration remaining,
      Duration atLeast) {
    Objects.requireNonNull(atLeast, "atLeast");
    if (atLeast.isNegative()) {
      throw new IllegalArgumentException(
          "A required time must not be negative: " + DurationText.of(atLeast));
    }
    if (remaining.isZero() || remaining.compareTo(atLeast) < 0) {
      LossReason reason = lease.lossReason();
      String name = lease.queue().resource().name();
      throw new LockLostException(
          messagePrefix
              + name
              + "': "
              + (remaining.isZero()
                  ? describeEnd(lease) + LeaseTimes.sentence(lease.expiredLeaseTime())
                  : DurationText.of(remaining)
                      + " is left and "
                      + DurationText.of(atLeast)
                      + " is needed")
              + ". Don't start the work; "
              + advice(lease, remaining, atLeast),
          name,
          client.store(),
          reason == null ? LossReason.EXPIRED : reason);
    }
  }

  private static String advice(EngineLease lease, Duration remaining, Duration atLeast) {
    Duration ttl = lease.sessionTtl();
    // Between renewals, a healthy session's validity falls to about two thirds of its TTL.
    if (!remaining.isZero() && atLeast.compareTo(ttl.dividedBy(2)) > 0) {
      return "whatever its lease time, a lease is only known to be valid for what is left of the sessionTtl of "
          + DurationText.of(ttl)
          + ". Require less, or set sessionTtl to at least twice the required time.";
    }
    return "acquire a new lease.";
  }

  private static String describeEnd(EngineLease lease) {
    LossReason reason = lease.lossReason();
    if (reason != null) {
      return "the lease was lost: " + LossFailures.describe(reason, "");
    }
    return lease.units() == 0
        ? "it was released"
        : "it has expired, or the store has not confirmed it in time";
  }
}
