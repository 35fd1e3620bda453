package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.Serial;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Ends a minimum hold. The plain key format has no way to notify a holder, so a live lease can be
 * revoked only by force.
 */
final class HoldRevocation {

  private final RedlockContext redlock;
  private final String lockName;

  HoldRevocation(RedlockContext redlock, String lockName) {
    this.redlock = redlock;
    this.lockName = lockName;
  }

  CompletionStage<RevokeAnswer> run(long sequence, boolean force) {
    return new QuorumInspect(redlock, lockName)
        .start()
        .thenCompose(found -> end(found, sequence, force));
  }

  private CompletionStage<RevokeAnswer> end(
      Optional<QuorumInspect.HeldLock> holder, long sequence, boolean force) {
    QuorumInspect.HeldLock found = holder.orElse(null);
    if (found == null || (found.hasHold() && found.sequence() != sequence)) {
      return CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
    }
    if (!found.hasHold() || !(found.leaseEnded() || force)) {
      throw RedlockContext.unsupported(
          "notifying a holder"
              + (found.hasHold() ? " (revoke by force, or after its lease has ended)" : ""),
          lockName,
          redlock.options().toString());
    }
    PlainLockScripts.Target target = redlock.target(redlock.key(lockName), found.value(), sequence);
    RedlockNode.Release release =
        connection ->
            PlainLockScripts.releaseWithHold(connection, target, PlainLockScripts.Hold.REVOKED);
    BitSet all = new BitSet();
    all.set(0, redlock.nodes().size());
    Serial serial = new Serial();
    return CompletableFuture.completedFuture(all)
        .thenComposeAsync(
            nodes ->
                new QuorumRelease(redlock, serial, lockName, node -> false)
                    .start(nodes, node -> node.release(release, target.value())),
            serial::run)
        .thenApply(response -> RevokeAnswer.HOLD_ENDED);
  }
}
