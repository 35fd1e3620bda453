package dev.holdfast.zookeeper.latch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.store.codec.LatchValue;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;

/**
 * Executes one latch request: reads the latest round, writes on condition that the round is
 * unchanged, and retries on a conflict. A round is one use of the latch, from setting its count
 * until the count reaches zero; it is open while the count is positive.
 */
public final class LatchOperation {
  private final SessionCalls calls;
  private final LatchWaiters waiters;
  private final LatchRequest request;
  private final long deadlineNanos;

  /** Prepares a request. */
  public LatchOperation(SessionCalls calls, LatchWaiters waiters, LatchRequest request) {
    this.calls = calls;
    this.waiters = waiters;
    this.request = request;
    this.deadlineNanos = calls.deadline();
  }

  /** Executes the request. */
  public CompletableFuture<LatchAnswer> run() {
    return calls
        .syncThenRead(deadlineNanos, () -> LatchRound.read(calls, request.latch(), deadlineNanos))
        .thenCompose(this::apply);
  }

  private CompletableFuture<LatchAnswer> apply(Optional<LatchRound> latestRound) {
    LatchState state = LatchRound.stateOf(latestRound);
    if (request instanceof LatchRequest.SetCount set) {
      return setCount(set, latestRound, state);
    }
    if (request instanceof LatchRequest.CountDown countDown) {
      return state.round() == countDown.round()
          ? countDown(latestRound.orElseThrow())
          : roundMismatch(state);
    }
    if (request instanceof LatchRequest.Delete delete) {
      return state.round() == delete.round()
          ? delete(latestRound.orElseThrow())
          : roundMismatch(state);
    }
    if (request instanceof LatchRequest.Await) {
      return waiters
          .await(request.id(), latestRound.filter(LatchRound::isOpen), deadlineNanos)
          .thenCompose(stillCurrent -> stillCurrent ? applied(state) : run());
    }
    return applied(state);
  }

  private CompletableFuture<LatchAnswer> setCount(
      LatchRequest.SetCount set, Optional<LatchRound> latestRound, LatchState state) {
    if (latestRound.filter(round -> round.value().startedBy().equals(set.id())).isPresent()) {
      return applied(state);
    }
    if (state.round() != set.round() || state.count() > 0) {
      return roundMismatch(state);
    }
    List<Op> ops = new ArrayList<>(latestRound.map(LatchRound::deleteOps).orElse(List.of()));
    long earliestKnownRound = state.unbrokenFrom();
    ops.addAll(
        LatchRound.createOps(
            calls, set.latch(), new LatchValue(0, earliestKnownRound, set.count(), set.id())));
    return (latestRound.isPresent()
            ? calls.multi(ops, deadlineNanos)
            : calls.multiWithParents(ops, deadlineNanos))
        .thenCompose(result -> {
          if (!result.ok()) {
            return run();
          }
          long round = result.lastStat().getMzxid();
          return applied(
              new LatchState(
                  round, latestRound.isPresent() ? earliestKnownRound : round, set.count()));
        });
  }

  private CompletableFuture<LatchAnswer> countDown(LatchRound round) {
    if (!round.isOpen()) {
      return afterCountDown(round);
    }
    Node node = round.node();
    List<Op> ops =
        List.of(
            calls.create(round.countDownPath(request.id()), "", CreateMode.PERSISTENT),
            Op.check(round.markerPath(), SessionCalls.ANY_VERSION),
            // Rewriting the same data increments the version, which counts the count-downs.
            SessionCalls.set(node.path(), node.text(), SessionCalls.ANY_VERSION));
    return calls
        .multiWithParents(ops, deadlineNanos)
        .thenCompose(result -> {
          if (result.ok()) {
            return afterCountDown(
                new LatchRound(new Node(node.path(), node.text(), result.lastStat())));
          }
          return result.code() == Code.NODEEXISTS ? afterCountDown(round) : run();
        });
  }

  private CompletableFuture<LatchAnswer> afterCountDown(LatchRound round) {
    return round.isOpen()
        ? applied(round.state())
        : calls
            .multi(List.of(SessionCalls.touch(round.markerPath())), deadlineNanos)
            .thenCompose(notified -> cleanUp(round, round.state()));
  }

  private CompletableFuture<LatchAnswer> delete(LatchRound round) {
    return calls
        .multi(round.deleteOps(), deadlineNanos)
        .thenCompose(result -> result.ok() ? cleanUp(round, LatchState.NONE) : run());
  }

  /**
   * Deletes a finished round's count-down nodes. If that is slow, the request completes and the
   * cleanup continues in the background. Any nodes left over are deleted after the next round.
   */
  private CompletableFuture<LatchAnswer> cleanUp(LatchRound round, LatchState state) {
    long waitNanos = (deadlineNanos - calls.context().time().nanos()) / 2;
    return Futures.within(
            round.deleteCountDowns(calls),
            calls.context().scheduler(),
            waitNanos,
            TimeoutException::new)
        .handle((done, failure) -> new LatchAnswer.Applied(state));
  }

  private static CompletableFuture<LatchAnswer> applied(LatchState state) {
    return completedFuture(new LatchAnswer.Applied(state));
  }

  private static CompletableFuture<LatchAnswer> roundMismatch(LatchState state) {
    return completedFuture(new LatchAnswer.Other(state));
  }
}
