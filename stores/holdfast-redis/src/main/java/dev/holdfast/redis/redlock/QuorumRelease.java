package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.PlainLockScripts.ReleaseReply;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Serial;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Releases a lock by deleting its key from every node that may have the lease's value. The release
 * is confirmed once a quorum certainly no longer has the value, so that the next acquirer finds the
 * lock free. If no more replies are expected, nodes that never had the value also count towards
 * that quorum. {@link RedlockNode} retries the failed deletions later.
 *
 * <p>Confined to its request's serial executor.
 */
final class QuorumRelease extends QuorumCall {

  private final IntPredicate isUnverified;
  private final CompletableFuture<ReleaseAnswer> done = new CompletableFuture<>();
  private int releasesSent;
  private int deleted;
  private int heldByOther;
  private int missing;
  private boolean timedOut;

  QuorumRelease(RedlockContext redlock, Serial serial, String lockName, IntPredicate isUnverified) {
    super(redlock, serial, lockName);
    this.isUnverified = isUnverified;
  }

  /** Sends the releases. The result fails if the release cannot be confirmed in time. */
  CompletableFuture<ReleaseAnswer> start(
      BitSet nodes, Function<RedlockNode, CompletionStage<ReleaseReply>> release) {
    fanOut(node -> {
      if (nodes.get(node.index())) {
        releasesSent++;
        expectReply(node, release.apply(node), (reply, failure) -> onReply(node, reply, failure));
      }
    });
    decide();
    return done;
  }

  private void onReply(
      RedlockNode node, @Nullable ReleaseReply reply, @Nullable Throwable failure) {
    if (reply == ReleaseReply.FREED && !isUnverified.test(node.index())) {
      deleted++;
    } else if (reply == ReleaseReply.OTHER) {
      heldByOther++;
    } else if (reply != null) {
      missing++;
    } else if (failure != null) {
      addFailure(node, failure);
    }
  }

  private int confirmedAbsent() {
    return deleted + heldByOther + missing;
  }

  @Override
  void decide() {
    int nodes = redlock.nodes().size();
    boolean noMoreReplies = timedOut || confirmedAbsent() + failures.size() == releasesSent;
    if (confirmedAbsent() >= redlock.quorum()
        || (noMoreReplies && nodes - releasesSent + confirmedAbsent() >= redlock.quorum())) {
      // If the value was no longer on a quorum, another client could have acquired the lock.
      boolean lost = releasesSent - heldByOther - missing < redlock.quorum();
      if (!lost && deleted < redlock.quorum() && !noMoreReplies) {
        // The remaining replies decide whether the lease was lost.
        return;
      }
      markFinished();
      done.complete(
          lost
              ? new ReleaseAnswer(ReleaseAnswer.Outcome.NOT_HOLDING, heldByOther > 0)
              : new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, /* heldByOther= */ false));
    } else if (noMoreReplies || nodes - failures.size() < redlock.quorum()) {
      markFinished();
      done.completeExceptionally(noQuorum(confirmedAbsent()));
    }
  }

  @Override
  void onTimeout() {
    int missingReplies =
        redlock.quorum() - (redlock.nodes().size() - releasesSent + confirmedAbsent());
    if (missingReplies > 0 && redlock.countResponsive(pending.stream()) >= missingReplies) {
      // The nodes are busy but responsive, so keep waiting. On failure the caller would resend the
      // release, which only lengthens their backlog.
      restartTimeout();
      return;
    }
    addFailure("Some nodes did not answer in time");
    timedOut = true;
    decide();
  }
}
