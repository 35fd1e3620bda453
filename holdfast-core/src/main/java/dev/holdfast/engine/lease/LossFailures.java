package dev.holdfast.engine.lease;

import dev.holdfast.LockLostException;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import java.util.Optional;

/** Words a loss, and finds out whether somebody else holds the lock by now. */
public final class LossFailures {

  private static final String LONGER =
      ", and choose a longer lease time or leave it to the session";

  private static final String STEADIER =
      ", and see that the store can be reached, or choose a longer sessionTtl";

  private LossFailures() {}

  /** The failure of a release: asks the store once, shortly, who holds the lock. */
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
    // Where several may hold it, others who do have taken nothing.
    if (known != LossReason.TAKEN && !revoked && lease.exclusive()) {
      Optional<LockView.Holder> other =
          StoreQueries.tryInspect(client, resource).flatMap(view -> otherThan(lease, view));
      if (other.isPresent()) {
        reason = LossReason.TAKEN;
        holder = ": " + other.get().party();
      }
    }
    return new LockLostException(
        LeaseRelease.title(resource)
            + ": it was lost before, "
            + words(reason, holder)
            + ". Work since then was not protected, unless a guard fenced it; check it"
            + (known != LossReason.EXPIRED ? "" : lease.bounded() ? LONGER : STEADIER)
            + ".",
        resource.name(),
        client.store(),
        reason);
  }

  /**
   * What has become of a lost lease, as half a sentence.
   *
   * @param holder who has it by now, behind a colon; may be empty
   */
  static String words(LossReason reason, String holder) {
    return switch (reason) {
      case TAKEN -> "somebody else holds it by now" + holder;
      case EXPIRED -> "its lease had expired; nobody is known to have taken it";
      case STORE_SAID -> "the store has no record of its lease any more";
      case REVOKED -> "an operator has taken it away";
      case REVOKED_BY_FORCE -> "an operator has taken it away by force";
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
