package dev.holdfast.engine.lease;

import dev.holdfast.LockLostException;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.LeaseTimes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Builds the exceptions for lost leases. */
public final class LossFailures {

  private static final String LEASE_TIME_ADVICE =
      ", and choose a longer lease time or automatic renewal";

  private static final String CONNECTION_ADVICE =
      ", and verify the connection to the store or choose a longer sessionTtl";

  private static final long HOLDER_QUERY_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private LossFailures() {}

  /**
   * Builds the exception for releasing a lost lease. Blocks briefly to query the store for a new
   * holder.
   *
   * @param timeLeftNanos of the release's timeout, which the members of a multi-lock share. Without
   *     any, there is no query: a stalled store would delay the caller once for each member
   */
  public static LockLostException ofRelease(
      LeaseServices client, EngineLease lease, LossReason knownReason, long timeLeftNanos) {
    ResourceId resource = lease.queue().resource();
    Optional<LockView> view =
        timeLeftNanos > 0 && mayHaveNewHolder(client, lease, knownReason)
            ? FailureDetails.freshHead(client, resource).map(QueueHead::view)
            : Optional.empty();
    return ofRelease(client, lease, knownReason, view);
  }

  /** Like {@link #ofRelease}, without blocking. Completes on an engine thread. */
  static CompletableFuture<LockLostException> ofReleaseAsync(
      LeaseServices client, EngineLease lease, LossReason knownReason) {
    if (!mayHaveNewHolder(client, lease, knownReason)) {
      return CompletableFuture.completedFuture(
          ofRelease(client, lease, knownReason, Optional.empty()));
    }
    CompletableFuture<Optional<LockView>> view =
        FailureDetails.freshHeadAsync(client, lease.queue().resource())
            .thenApply(head -> head.map(QueueHead::view));
    return LeaseRelease.whenDoneOrTimedOut(client, view, HOLDER_QUERY_TIMEOUT_NANOS)
        .thenApply(
            finished -> ofRelease(client, lease, knownReason, view.getNow(Optional.empty())));
  }

  /**
   * Whether to query the store for a new holder. Only for exclusive leases: a read lock or
   * semaphore can have other holders in any case.
   */
  private static boolean mayHaveNewHolder(
      LeaseServices client, EngineLease lease, LossReason knownReason) {
    boolean expiredOrMissingInStore =
        knownReason == LossReason.EXPIRED || knownReason == LossReason.STORE_SAID;
    return expiredOrMissingInStore && lease.exclusive() && !client.abandoned(lease);
  }

  private static LockLostException ofRelease(
      LeaseServices client, EngineLease lease, LossReason knownReason, Optional<LockView> view) {
    ResourceId resource = lease.queue().resource();
    if (client.abandoned(lease)) {
      return new LockLostException(
          LeaseRelease.messagePrefix(resource)
              + ": it was still in use when the client shut down, and was left to expire. Finish"
              + " sooner, or choose a longer shutdown timeout.",
          resource.name(),
          client.store(),
          knownReason);
    }
    Optional<LockView.Holder> otherHolder =
        view.flatMap(snapshot -> findOtherHolder(lease, snapshot));
    LossReason reason = otherHolder.isPresent() ? LossReason.TAKEN : knownReason;
    String holder = otherHolder.map(next -> ": " + next.describe()).orElse("");
    Optional<Duration> leaseTime = lease.expiredLeaseTime();
    return new LockLostException(
        LeaseRelease.messagePrefix(resource)
            + ": the lease was lost: "
            + describe(reason, holder)
            + LeaseTimes.sentence(leaseTime)
            + ". Work since then ran without the lock; check what it has changed"
            + (leaseTime.isPresent()
                ? LEASE_TIME_ADVICE
                : knownReason == LossReason.EXPIRED ? CONNECTION_ADVICE : "")
            + ".",
        resource.name(),
        client.store(),
        reason);
  }

  /** Describes a loss. {@code holder} is a suffix naming the new holder, or empty. */
  static String describe(LossReason reason, String holder) {
    return switch (reason) {
      case TAKEN -> "the lock has another holder" + holder;
      case EXPIRED -> "it expired, so another client may have acquired it since";
      case STORE_SAID -> "the store has no record of it";
      case REVOKED -> "an operator revoked it";
      case REVOKED_BY_FORCE -> "an operator revoked it by force";
    };
  }

  /**
   * Finds a holder other than this lease, by comparing the grant sequence numbers within the
   * fencing tokens. The store may expire a lease slightly later than the client does, and list it
   * as a holder until then.
   */
  private static Optional<LockView.Holder> findOtherHolder(EngineLease lease, LockView view) {
    long ownSequence = Token.sequence(lease.token());
    return view.holders().stream()
        .filter(holder -> Token.sequence(holder.fencingToken()) != ownSequence)
        .findFirst();
  }

  /** Builds the exception for a thread that tries to reenter a lock whose lease it has lost. */
  public static LockLostException ofThreadHold(
      LeaseServices client, EngineLease lease, LossReason reason) {
    ResourceId resource = lease.queue().resource();
    return new LockLostException(
        "Lock '"
            + resource.name()
            + "' was held by this thread and has been lost ("
            + reason
            + ")"
            + LeaseTimes.sentence(lease.expiredLeaseTime())
            + ". The enclosing block is no longer protected; the next attempt acquires a new lease.",
        resource.name(),
        client.store(),
        reason);
  }
}
