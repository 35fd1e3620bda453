package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.PlainLockScripts.ExtendReply;
import dev.holdfast.spi.Serial;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Extends a lease on the nodes that still have its key. Finishes as soon as a quorum has confirmed,
 * or no longer can.
 *
 * <p>Confined to its request's serial executor.
 */
final class QuorumExtend extends QuorumCall {

  /** The outcome of an extension. */
  sealed interface Result {

    /** A quorum holds the key for the full time, counted from the start of the extension. */
    record Extended() implements Result {}

    /**
     * Too few nodes still have the key, so another client may have held the lock in the meantime.
     */
    record Lost() implements Result {}

    /**
     * The extension was neither confirmed nor denied by enough nodes.
     *
     * @param cause describes the failures of the nodes
     * @param quorumReplied whether a quorum replied at all
     */
    record Failed(HoldfastException cause, boolean quorumReplied) implements Result {}
  }

  /** A renewal gives up after a sixth of the TTL without a reply, as in the other stores. */
  private static final int TIMEOUTS_PER_TTL = 6;

  private final IntPredicate isUnverified;
  private final BiConsumer<RedlockNode, ShardConnection> restore;
  private final Consumer<Result> onResult;
  private final CompletableFuture<Void> succeeded = new CompletableFuture<>();
  private int confirmations;
  // The nodes whose key is missing, unverified, or another client's.
  private int denials;
  private long stallDeadlineNanos;

  /**
   * Creates the call; {@link #start} sends it.
   *
   * @param isUnverified whether a node's key was restored after a loss and not yet verified, and so
   *     does not count towards the quorum
   * @param restore called once the extension has succeeded, for each node whose key is missing or
   *     unverified, including nodes that reply late
   */
  QuorumExtend(
      RedlockContext redlock,
      Serial serial,
      String lockName,
      IntPredicate isUnverified,
      BiConsumer<RedlockNode, ShardConnection> restore,
      Consumer<Result> onResult) {
    super(redlock, serial, lockName);
    this.isUnverified = isUnverified;
    this.restore = restore;
    this.onResult = onResult;
  }

  /** Sends the extension to all nodes. */
  void start(KeyCommands commands, long millis) {
    stallDeadlineNanos = redlock.now() + TimeUnit.MILLISECONDS.toNanos(millis) / TIMEOUTS_PER_TTL;
    fanOut(node -> {
      ShardConnection connection = node.connectionForExtension();
      expectReply(
          node,
          node.track(commands.extend(connection, millis, /* restore= */ false)),
          (reply, failure) -> onReply(node, connection, reply, failure));
    });
    decide();
  }

  private void onReply(
      RedlockNode node,
      ShardConnection connection,
      @Nullable ExtendReply reply,
      @Nullable Throwable failure) {
    boolean missing = isMissing(node, reply);
    if (missing) {
      var _ =
          succeeded.thenRun(() -> {
            // The key may have been verified in the meantime.
            if (isMissing(node, reply)) {
              restore.accept(node, connection);
            }
          });
    }
    if (isFinished()) {
      return;
    }
    if (failure != null) {
      addFailure(node, failure);
    } else if (reply == null) {
      addFailure(node.name() + " did not answer");
    } else if (missing || reply == ExtendReply.OTHER) {
      denials++;
    } else if (node.hasVote(connection)) {
      confirmations++;
    } else {
      addFailure(node.noVoteReason(connection));
    }
  }

  private boolean isMissing(RedlockNode node, @Nullable ExtendReply reply) {
    return reply == ExtendReply.NONE
        || (reply == ExtendReply.EXTENDED && isUnverified.test(node.index()));
  }

  @Override
  void onTimeout() {
    // Failing this extension would fail the session's renewal, which covers all its leases, so wait
    // out a backlog or a short stall.
    boolean quorumStillResponsive =
        confirmations + redlock.countResponsive(pending.stream()) >= redlock.quorum();
    boolean beforeStallDeadline =
        confirmations + denials < redlock.quorum() && redlock.now() - stallDeadlineNanos < 0;
    if (quorumStillResponsive || beforeStallDeadline) {
      restartTimeout();
      return;
    }
    pending.clear();
    addFailure("Some nodes did not answer in time");
    decide();
  }

  @Override
  void decide() {
    int quorum = redlock.quorum();
    int replies = confirmations + denials;
    if (confirmations >= quorum) {
      finish(new Result.Extended());
      succeeded.complete(null);
    } else if (redlock.nodes().size() - denials < quorum) {
      finish(new Result.Lost());
    } else if (confirmations + pending.cardinality() < quorum
        && (replies >= quorum || replies + pending.cardinality() < quorum)) {
      // The caller needs to know whether a quorum replied: if so, only this lease is at risk;
      // otherwise the whole session is.
      finish(new Result.Failed(noQuorum(replies), replies >= redlock.quorum()));
    }
  }

  private void finish(Result result) {
    markFinished();
    onResult.accept(result);
  }
}
