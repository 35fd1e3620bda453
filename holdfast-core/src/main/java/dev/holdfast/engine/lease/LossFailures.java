package dev.holdfast.engine.lease;

import dev.holdfast.LockLostException;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import java.util.Optional;

/** Builds the exceptions for lost leases. */
public final class LossFailures {

  private static final String LONGER = ", and choose a longer lease time or automatic renewal";

  private static final String STEADIER =
      ", and verify the connection to the store or choose a longer sessionTtl";

  private LossFailures() {}

  /** For a failed release. Queries the store briefly for a new holder. */
  public static LockLostException ofRelease(
      LeaseServices client, EngineLease lease, LossReason known) {
    ResourceId resource = lease.queue().resource();
    if (client.abandoned(lease)) {
      return new LockLostException(
          LeaseRelease.title(resource)
              + ": it was still in use when the client shut down, and was left to expire. Finish"
              + " sooner, or choose a longer grace period.",
          resource.name(),
          client.store(),
          known);
    }
    LossReason reason = known;
    String holder = "";
    boolean revoked = known == LossReason.REVOKED || known == LossReason.REVOKED_BY_FORCE;
    // Other holders of a shared resource do not imply a takeover.
    if (known != LossReason.TAKEN && !revoked && lease.exclusive()) {
      Optional<LockView.Holder> other =
          FailureDetails.freshHead(client, resource).flatMap(head -> otherThan(lease, head.view()));
      if (other.isPresent()) {
        reason = LossReason.TAKEN;
        holder = ": " + other.get().party();
      }
    }
    return new LockLostException(
        LeaseRelease.title(resource)
            + ": the lease was lost: "
            + words(reason, holder)
            + ". Work since then was not protected, unless a guard fenced it; check it"
            + (known != LossReason.EXPIRED ? "" : lease.bounded() ? LONGER : STEADIER)
            + ".",
        resource.name(),
        client.store(),
        reason);
  }

  /** Describes a loss. {@code holder} is a suffix naming the new holder, or empty. */
  static String words(LossReason reason, String holder) {
    return switch (reason) {
      case TAKEN -> "the lock has another holder" + holder;
      case EXPIRED -> "it expired, and no other holder is known";
      case STORE_SAID -> "the store has no record of it";
      case REVOKED -> "an operator revoked it";
      case REVOKED_BY_FORCE -> "an operator revoked it by force";
    };
  }

  /** A store may end a lease a little later than its client, and show it as held until then. */
  private static Optional<LockView.Holder> otherThan(EngineLease lease, LockView view) {
    long own = Token.sequence(lease.token());
    return view.holders().stream()
        .filter(holder -> Token.sequence(holder.fencingToken()) != own)
        .findFirst();
  }

  /** The failure of a call that needs a hold which was lost. */
  public static LockLostException ofHold(
      LeaseServices client, ResourceId resource, LossReason reason) {
    return new LockLostException(
        "Lock '"
            + resource.name()
            + "' was held by this thread and has been lost ("
            + reason
            + "). The enclosing block is no longer protected; the next attempt acquires a new lease.",
        resource.name(),
        client.store(),
        reason);
  }
}
