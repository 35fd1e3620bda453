package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.HoldPlain;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.Serial;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Ends a minimum hold. The format cannot notify a holder, so a live lease ends only by force. */
final class HoldRevocation {

  private final RedlockParts parts;
  private final String lockName;

  HoldRevocation(RedlockParts parts, String lockName) {
    this.parts = parts;
    this.lockName = lockName;
  }

  CompletionStage<RevokeAnswer> run(long sequence, boolean force) {
    return new Looking(parts, lockName).begin().thenCompose(found -> end(found, sequence, force));
  }

  private CompletionStage<RevokeAnswer> end(
      Optional<Looking.Found> holder, long sequence, boolean force) {
    Looking.Found found = holder.orElse(null);
    if (found == null || (found.hasHold() && found.number() != sequence)) {
      return CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
    }
    if (!found.hasHold() || !(found.leaseEnded() || force)) {
      throw RedlockParts.unsupported(
          "notifying a holder"
              + (found.hasHold() ? " (revoke by force, or after its lease has ended)" : ""),
          lockName,
          parts.options().toString());
    }
    HoldPlain.Target target = parts.target(parts.key(lockName), found.value(), sequence);
    Node.Release release = link -> HoldPlain.release(link, target, HoldPlain.Hold.REVOKED);
    BitSet all = new BitSet();
    all.set(0, parts.nodes().size());
    Serial serial = new Serial();
    return CompletableFuture.completedFuture(all)
        .thenComposeAsync(
            nodes ->
                new Freeing(parts, serial, lockName, node -> false)
                    .begin(nodes, node -> node.free(release, target.value())),
            serial::run)
        .thenApply(answer -> RevokeAnswer.HOLD_ENDED);
  }
}
