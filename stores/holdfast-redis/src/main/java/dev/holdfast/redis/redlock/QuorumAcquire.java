package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.redis.script.PlainLockScripts.AcquireReply;
import dev.holdfast.redis.script.PlainLockScripts.RaiseReply;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One <i>round</i>: an attempt to acquire a lock. Sends the request to all nodes in parallel, and
 * finishes as soon as the replies decide the outcome or the node timeout expires. Later replies
 * change nothing; any key that they set is deleted afterwards on the same connection.
 *
 * <p>Confined to its request's serial executor.
 */
final class QuorumAcquire extends QuorumCall {

  /** The outcome of a round. */
  sealed interface Result {

    /** A quorum granted the lock. */
    record Won() implements Result {}

    /**
     * Other clients hold the lock or are competing for it.
     *
     * @param millisLeft the time until enough of their keys have expired
     * @param publishesRelease whether those clients publish their releases
     * @param split whether the vote may be split, because no client was seen to hold a quorum
     */
    record Contended(long millisLeft, boolean publishesRelease, boolean split) implements Result {}

    /**
     * Too few nodes replied.
     *
     * @param cause describes the failures of the other nodes
     */
    record NoQuorum(HoldfastException cause) implements Result {}
  }

  private final String key;
  private final String value;
  private final long ttlMillis;
  private final long startNanos;
  private final Consumer<Result> onResult;
  private final QuorumVotes votes;
  private final List<PlainLockScripts.Held> refusals = new ArrayList<>();
  private final Map<RedlockNode, CompletionStage<AcquireReply>> inFlight = new HashMap<>();
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
  private final @Nullable ShardConnection[] connections;
  private int voters;
  private boolean sawOtherHolder;

  QuorumAcquire(
      RedlockContext redlock,
      Serial serial,
      String lockName,
      String value,
      long ttlMillis,
      Consumer<Result> onResult) {
    super(redlock, serial, lockName);
    this.key = redlock.key(lockName);
    this.value = value;
    this.ttlMillis = ttlMillis;
    this.onResult = onResult;
    this.startNanos = redlock.now();
    this.votes = new QuorumVotes(redlock.nodes().size());
    this.connections = new @Nullable ShardConnection[redlock.nodes().size()];
  }

  String value() {
    return value;
  }

  /**
   * The highest sequence that a node granted. The sequence is the counter value from which the
   * fencing token is derived; nodes with a lower counter are <i>raised</i> to it.
   */
  long sequence() {
    return votes.sequence();
  }

  /** The start of the round. Its keys last for at least {@link #ttlMillis} from this time. */
  long startNanos() {
    return startNanos;
  }

  /** The TTL of the keys. */
  long ttlMillis() {
    return ttlMillis;
  }

  void start() {
    fanOut(this::selectConnection);
    if (voters < redlock.quorum()) {
      // The round cannot win, so set no keys.
      finish(new Result.NoQuorum(noQuorum(voters)));
      return;
    }
    for (RedlockNode node : redlock.nodes()) {
      ShardConnection connection = connections[node.index()];
      if (connection != null) {
        votes.onSent(node.index(), node.hasVote(connection));
        CompletionStage<AcquireReply> request =
            node.track(
                PlainLockScripts.acquire(
                    connection, key, redlock.counterKey(key), value, ttlMillis));
        inFlight.put(node, request);
        expectReply(node, request, (reply, failure) -> onReply(node, reply, failure));
      }
    }
    decide();
  }

  private void selectConnection(RedlockNode node) {
    ShardConnection connection = node.connectionWithCapacity();
    connections[node.index()] = connection;
    if (node.hasVote(connection)) {
      voters++;
    } else {
      addFailure(node.noVoteReason(connection));
    }
  }

  private void onReply(
      RedlockNode node, @Nullable AcquireReply reply, @Nullable Throwable failure) {
    inFlight.remove(node);
    sawOtherHolder |= reply instanceof PlainLockScripts.Held;
    if (isFinished()) {
      return;
    }
    if (reply instanceof PlainLockScripts.Granted granted) {
      votes.onGranted(node.index(), granted.sequence());
    } else if (reply instanceof PlainLockScripts.Held held) {
      refusals.add(held);
      votes.onHeldByOther(node.index());
    } else {
      votes.onFailed(node.index());
      failures.add(
          failure == null
              ? redlock.errors().forServer(node.index()).sequenceExhausted(lockName)
              : redlock.nodeFailure(node, failure, lockName));
    }
  }

  @Override
  void decide() {
    switch (votes.verdict()) {
      case WON -> {
        // Also raises the counters of nodes that are behind, for example after data loss, without
        // waiting for their replies.
        sendCounterRaises();
        finish(new Result.Won());
      }
      case LOST -> {
        // The backoff depends on whether another client has won, so wait until that is known.
        if (votes.isComplete() || otherHolderHasQuorum() || votes.reachable() < redlock.quorum()) {
          finish(failureResult());
        }
      }
      case RAISE -> raiseCounters();
      case UNDECIDED -> {}
    }
  }

  private void raiseCounters() {
    sendCounterRaises();
    restartTimeout();
    decide();
  }

  private void sendCounterRaises() {
    for (int index : votes.startRaise()) {
      RedlockNode node = redlock.nodes().get(index);
      ShardConnection connection = connections[index];
      if (connection == null) {
        throw new IllegalStateException("Node " + node + " was sent no request");
      }
      long sequence = votes.sequence();
      expectReply(
          node,
          node.track(
              PlainLockScripts.raiseCounter(
                  connection, key, redlock.counterKey(key), value, sequence)),
          (reply, failure) -> onRaiseReply(node, sequence, reply, failure));
    }
  }

  private void onRaiseReply(
      RedlockNode node, long sequence, @Nullable RaiseReply reply, @Nullable Throwable failure) {
    if (isFinished()) {
      return;
    }
    if (reply == RaiseReply.RAISED) {
      votes.onRaised(node.index(), sequence);
    } else {
      votes.onFailed(node.index());
      if (failure != null) {
        addFailure(node, failure);
      }
    }
  }

  @Override
  void onTimeout() {
    if (isWaitingForBacklog()) {
      restartTimeout();
      return;
    }
    for (int index : votes.timeOutPending()) {
      addFailure(redlock.nodes().get(index).name() + " did not answer in time");
    }
    decide();
    if (!isFinished()) {
      // No pending reply can change the outcome.
      finish(failureResult());
    }
  }

  /**
   * Whether the round lacks a quorum only because some nodes are still busy with earlier commands.
   */
  private boolean isWaitingForBacklog() {
    QuorumVotes ifTimedOut = votes.copy();
    int responsivePending =
        redlock.countResponsive(ifTimedOut.timeOutPending().stream().mapToInt(Integer::intValue));
    return ifTimedOut.reachable() < redlock.quorum()
        && ifTimedOut.reachable() + responsivePending >= redlock.quorum()
        && redlock.now() - startNanos < TimeUnit.MILLISECONDS.toNanos(ttlMillis);
  }

  private Result failureResult() {
    if (votes.reachable() < redlock.quorum()) {
      return new Result.NoQuorum(noQuorum(votes.reachable()));
    }
    List<Long> expiries =
        refusals.stream()
            .map(held -> held.millisLeft() < 0 ? Long.MAX_VALUE : held.millisLeft())
            .sorted()
            .toList();
    // Wait until enough of the other clients' keys have expired to complete a quorum.
    int needed = Math.max(1, redlock.quorum() - votes.grants());
    long waitMillis = expiries.isEmpty() ? 0 : expiries.get(Math.min(needed, expiries.size()) - 1);
    long publishingHolders =
        refusals.stream().filter(PlainLockScripts.Held::publishesRelease).count();
    return new Result.Contended(
        waitMillis, 2 * publishingHolders > refusals.size(), !otherHolderHasQuorum());
  }

  private boolean otherHolderHasQuorum() {
    return refusals.stream().anyMatch(held -> countNodesHeldBy(held.value()) >= redlock.quorum());
  }

  private long countNodesHeldBy(String holder) {
    return refusals.stream().filter(held -> held.value().equals(holder)).count();
  }

  private void finish(Result result) {
    stop();
    onResult.accept(result);
  }

  private void stop() {
    markFinished();
    stopped.complete(true);
  }

  /** Completes when the round has finished or was abandoned. */
  CompletionStage<Boolean> stopped() {
    return stopped;
  }

  /** Stops the round without reporting a result. */
  void abandon() {
    stop();
  }

  /**
   * Whether any node reported another client's key, even in a late reply, or has not replied yet.
   */
  boolean wasContested() {
    return sawOtherHolder || !inFlight.isEmpty();
  }

  /** The request to a node, if it is still in flight. */
  @Nullable CompletionStage<AcquireReply> inFlight(RedlockNode node) {
    return inFlight.get(node);
  }

  /** Whether the value may be set on a node, now or by a command in flight. */
  boolean mayHaveKey(int node) {
    return votes.mayHaveKey(node);
  }
}
