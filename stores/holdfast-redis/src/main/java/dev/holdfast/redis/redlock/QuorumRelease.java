package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.script.PlainLockScripts.ReleaseReply;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a value from every node that may have it. The release is confirmed once a quorum
 * certainly no longer has the value, so that the next acquirer finds the lock free. If fewer nodes
 * reply, it suffices that the remaining ones cannot block a quorum; {@link RedlockNode} retries
 * those later.
 *
 * <p>Confined to its request's serial executor.
 */
final class QuorumRelease {

  private final RedlockContext redlock;
  private final Serial serial;
  private final String lockName;
  private final IntPredicate unverified;
  private final CompletableFuture<ReleaseAnswer> done = new CompletableFuture<>();
  private final List<HoldfastException> failures = new ArrayList<>();
  private int sent;
  private int deleted;
  private int heldByOther;
  private int missing;
  private final BitSet pending = new BitSet();
  private NodeTimeouts.Timeout timeout;

  QuorumRelease(RedlockContext redlock, Serial serial, String lockName, IntPredicate unverified) {
    this.redlock = redlock;
    this.serial = serial;
    this.timeout = redlock.nodeTimeouts().start(serial, this::onTimeout);
    this.lockName = lockName;
    this.unverified = unverified;
  }

  /** Sends the releases. The result fails if the release cannot be confirmed in time. */
  CompletableFuture<ReleaseAnswer> start(
      BitSet nodes, Function<RedlockNode, CompletionStage<ReleaseReply>> release) {
    for (RedlockNode node : redlock.nodes()) {
      if (nodes.get(node.index())) {
        sent++;
        pending.set(node.index());
        release
            .apply(node)
            .whenComplete((reply, failure) -> serial.run(() -> onReply(node, reply, failure)));
      }
    }
    decide(false);
    return done;
  }

  private void onReply(
      RedlockNode node, @Nullable ReleaseReply reply, @Nullable Throwable failure) {
    pending.clear(node.index());
    if (reply == ReleaseReply.FREED && !unverified.test(node.index())) {
      deleted++;
    } else if (reply == ReleaseReply.OTHER) {
      heldByOther++;
    } else if (reply != null) {
      missing++;
    } else if (failure != null) {
      failures.add(redlock.nodeFailure(node, failure, lockName));
    }
    decide(false);
  }

  private int confirmedAbsent() {
    return deleted + heldByOther + missing;
  }

  private void decide(boolean timedOut) {
    int nodes = redlock.nodes().size();
    boolean finished = timedOut || confirmedAbsent() + failures.size() == sent;
    if (confirmedAbsent() >= redlock.quorum()
        || (finished && nodes - sent + confirmedAbsent() >= redlock.quorum())) {
      // If the value was no longer on a quorum, another client could have acquired the lock.
      boolean lost = sent - heldByOther - missing < redlock.quorum();
      if (!lost && deleted < redlock.quorum() && !finished) {
        // The remaining replies decide whether the lease was lost.
        return;
      }
      timeout.cancel();
      done.complete(
          lost
              ? new ReleaseAnswer(ReleaseAnswer.Outcome.NOT_HOLDING, heldByOther > 0)
              : new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, false));
    } else if (finished || nodes - failures.size() < redlock.quorum()) {
      timeout.cancel();
      done.completeExceptionally(redlock.noQuorum(confirmedAbsent(), failures, lockName));
    }
  }

  private void onTimeout() {
    if (done.isDone()) {
      return;
    }
    int missingReplies = redlock.quorum() - (redlock.nodes().size() - sent + confirmedAbsent());
    if (missingReplies > 0 && redlock.countResponsive(pending.stream()) >= missingReplies) {
      // The engine would repeat a failed release, which only lengthens the nodes' backlog.
      timeout = redlock.nodeTimeouts().start(serial, this::onTimeout);
      return;
    }
    failures.add(redlock.unavailable("Some nodes did not answer in time"));
    decide(true);
  }
}
