package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.Serial;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Revokes a lock's minimum hold, the time for which it stays locked even after its release. The
 * {@code SET NX PX} key format has no way to notify a holder, so a lease that is still held can be
 * revoked only by force. The {@code sequence}, the counter value behind the fencing token,
 * identifies the lease.
 */
final class MinimumHoldRevocation {

  private final RedlockContext redlock;
  private final String lockName;

  MinimumHoldRevocation(RedlockContext redlock, String lockName) {
    this.redlock = redlock;
    this.lockName = lockName;
  }

  CompletionStage<RevokeAnswer> run(long sequence, boolean force) {
    return new QuorumInspect(redlock, lockName)
        .start()
        .thenCompose(found -> endMinimumHold(found, sequence, force));
  }

  private CompletionStage<RevokeAnswer> endMinimumHold(
      Optional<QuorumInspect.HeldLock> holder, long sequence, boolean force) {
    QuorumInspect.HeldLock found = holder.orElse(null);
    if (found == null || (found.hasMinimumHold() && found.sequence() != sequence)) {
      return CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
    }
    if (!found.hasMinimumHold() || !(found.leaseEnded() || force)) {
      throw RedlockContext.unsupported(
          "notifying a holder"
              + (found.hasMinimumHold() ? " (revoke by force, or after its lease has ended)" : ""),
          lockName,
          redlock.options().toString());
    }
    PlainLockScripts.LeaseTarget target =
        redlock.leaseTarget(redlock.key(lockName), found.value(), sequence);
    RedlockNode.ReleaseCommand release =
        connection ->
            PlainLockScripts.releaseWithMinimumHold(
                connection, target, PlainLockScripts.MinimumHold.REVOKED);
    BitSet allNodes = new BitSet();
    allNodes.set(0, redlock.nodes().size());
    Serial serial = new Serial();
    return CompletableFuture.completedFuture(allNodes)
        .thenComposeAsync(
            nodes ->
                new QuorumRelease(redlock, serial, lockName, /* isUnverified= */ node -> false)
                    .start(nodes, node -> node.release(release, target.value())),
            serial::run)
        .thenApply(response -> new RevokeAnswer.HoldEnded());
  }
}
