package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.entry.SessionEpoch;
import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchRequest.Await;
import dev.holdfast.spi.LatchRequest.CountDown;
import dev.holdfast.spi.LatchRequest.Delete;
import dev.holdfast.spi.LatchRequest.SetCount;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.LatchValue;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * One operation on a latch. A <i>round</i> lasts from setting the count until it reaches zero. Each
 * transaction compares the create revision of the round's key, so a delayed transaction cannot
 * affect another round.
 *
 * <p>Each countdown has its own key, so clients do not conflict. The client that observes zero
 * completes the round; if it crashes first, the next reader does.
 */
public final class LatchOperation {

  private static final int MAX_ATTEMPTS = 50;

  private final Cluster cluster;
  private final Latches latches;
  private final EtcdEntryStore store;
  private final SessionEventDispatcher events;
  private final ResourceId latch;
  private final LatchKeys keys;
  private final String sessionKey;
  private final long deadlineNanos;

  public LatchOperation(
      Cluster cluster,
      Latches latches,
      EtcdEntryStore store,
      SessionEventDispatcher events,
      ResourceId latch) {
    this.cluster = cluster;
    this.latches = latches;
    this.store = store;
    this.events = events;
    this.latch = latch;
    this.keys = cluster.keys().latch(latch);
    this.sessionKey = cluster.keys().session(store.session());
    this.deadlineNanos = cluster.rpcClient().deadline();
  }

  /** Executes a request. */
  public CompletableFuture<LatchAnswer> run(LatchRequest request) {
    return request instanceof CountDown countDown
        ? countDown(countDown)
        : run(request, MAX_ATTEMPTS);
  }

  private CompletableFuture<LatchAnswer> run(LatchRequest request, int attemptsLeft) {
    String waiterKey = keys.waiterKey(request.id());
    return cluster
        .rpcClient()
        .callWithRetry(
            Rpcs.read(
                LatchSnapshot.reads(keys, Op.getMetadata(sessionKey), Op.getMetadata(waiterKey))),
            deadlineNanos)
        .thenCompose(response -> {
          SessionEpoch.requireAlive(response.results().get(0));
          LatchSnapshot snapshot = LatchSnapshot.of(response.results(), 2);
          if (snapshot.needsCompletion()) {
            return completeRound(snapshot).thenCompose(done -> retry(request, attemptsLeft));
          }
          if (request instanceof SetCount set) {
            return setCount(set, snapshot, attemptsLeft);
          }
          if (request instanceof Delete delete) {
            return delete(delete, snapshot, attemptsLeft);
          }
          if (request instanceof Await && snapshot.openRound() > 0) {
            boolean registered =
                response.results().get(1).keys().stream()
                    .anyMatch(key -> key.lease() == store.session());
            return await(request, snapshot, response.revision(), registered, attemptsLeft);
          }
          return applied(snapshot.state());
        });
  }

  private CompletableFuture<LatchAnswer> retry(LatchRequest request, int attemptsLeft) {
    return attemptsLeft > 1 && cluster.rpcClient().hasTimeForRetry(deadlineNanos)
        ? run(request, attemptsLeft - 1)
        : CompletableFuture.failedFuture(cluster.errors().tooManyConflicts(latch.name()));
  }

  private CompletableFuture<LatchAnswer> setCount(
      SetCount set, LatchSnapshot snapshot, int attemptsLeft) {
    LatchState state = snapshot.state();
    if (snapshot.round() > 0 && snapshot.value().startedBy().equals(set.id())) {
      return applied(state);
    }
    if (state.round() != set.round() || state.count() > 0) {
      return roundMismatch(state);
    }
    long earliestKnownRound = state.unbrokenFrom();
    LatchValue value = new LatchValue(0, earliestKnownRound, set.count(), set.id());
    return writeWithEpoch(epoch ->
            Rpcs.txn(
                List.of(
                    Compare.modifiedAt(sessionKey, epoch),
                    Compare.absent(keys.stateKey()),
                    Compare.modifiedAt(keys.endedKey(), snapshot.endedRevision())),
                List.of(
                    Op.put(keys.stateKey(), value.format()),
                    Op.delete(keys.endedKey()),
                    Op.delete(keys.waiterKeys()),
                    Op.delete(keys.countDownKeys())),
                List.of()))
        .thenCompose(response -> {
          if (!response.succeeded()) {
            return retry(set, attemptsLeft);
          }
          return completeRoundIfZero(new LatchSnapshot(response.revision(), 0, value, 0));
        });
  }

  private CompletableFuture<LatchAnswer> countDown(CountDown countDown) {
    String countDownKey = keys.countDownKey(countDown.id());
    return cluster
        .rpcClient()
        .callWithRetry(
            Rpcs.txn(
                List.of(
                    Compare.present(sessionKey),
                    Compare.createdAt(keys.stateKey(), countDown.round()),
                    Compare.absent(countDownKey)),
                LatchSnapshot.reads(keys, Op.put(countDownKey, ""), Op.getMetadata(sessionKey)),
                LatchSnapshot.reads(keys, Op.getMetadata(sessionKey))),
            deadlineNanos)
        .thenCompose(response -> {
          int index = response.succeeded() ? 1 : 0;
          SessionEpoch.requireAlive(response.results().get(index));
          LatchSnapshot snapshot = LatchSnapshot.of(response.results(), index + 1);
          if (snapshot.round() != countDown.round()) {
            return roundMismatch(snapshot.state());
          }
          return completeRoundIfZero(snapshot);
        });
  }

  private CompletableFuture<LatchAnswer> delete(
      Delete delete, LatchSnapshot snapshot, int attemptsLeft) {
    if (snapshot.round() != delete.round()) {
      return roundMismatch(snapshot.state());
    }
    return cluster
        .rpcClient()
        .callOnce(
            Rpcs.txn(
                List.of(
                    Compare.present(sessionKey),
                    Compare.createdAt(keys.stateKey(), snapshot.openRound()),
                    Compare.modifiedAt(keys.endedKey(), snapshot.endedRevision())),
                List.of(Op.delete(keys.all())),
                List.of()),
            deadlineNanos)
        .thenCompose(response ->
            response.succeeded() ? applied(LatchState.NONE) : retry(delete, attemptsLeft));
  }

  /** Registers a waiter for the open round, and writes the waiter's key unless it exists. */
  private CompletableFuture<LatchAnswer> await(
      LatchRequest request,
      LatchSnapshot snapshot,
      long seenRevision,
      boolean registered,
      int attemptsLeft) {
    // Watch first, so that the end of the round cannot be missed.
    latches.addWaiter(
        latch,
        new LatchWatch.Waiter(
            store.session(), events, request.id(), snapshot.openRound(), seenRevision));
    if (registered) {
      return applied(snapshot.state());
    }
    return writeWithEpoch(epoch ->
            Rpcs.txn(
                List.of(
                    Compare.modifiedAt(sessionKey, epoch),
                    Compare.createdAt(keys.stateKey(), snapshot.openRound())),
                LatchSnapshot.reads(
                    keys, Op.put(keys.waiterKey(request.id()), "", store.session())),
                List.of()))
        .thenCompose(response -> {
          if (!response.succeeded()) {
            latches.removeWaiter(latch, request.id());
            return retry(request, attemptsLeft);
          }
          return completeRoundIfZero(LatchSnapshot.of(response.results(), 1));
        });
  }

  /** Cancels a wait. */
  public CompletableFuture<ReleaseAnswer> cancelAwait(RequestId id) {
    latches.removeWaiter(latch, id);
    String waiterKey = keys.waiterKey(id);
    // Invalidate the session's delayed transactions first (see SessionEpoch), because one of them
    // could recreate the key.
    return store
        .epoch()
        .current(deadlineNanos)
        .thenCompose(epoch ->
            cluster
                .rpcClient()
                .callWithRetry(
                    Rpcs.txn(
                        List.of(Compare.present(sessionKey), Compare.present(waiterKey)),
                        List.of(Op.delete(waiterKey)),
                        List.of(Op.getMetadata(sessionKey))),
                    deadlineNanos))
        .thenApply(response -> {
          if (!response.succeeded()) {
            SessionEpoch.requireAlive(response.results().get(0));
          }
          return new ReleaseAnswer(
              response.succeeded() ? Outcome.RELEASED : Outcome.NOT_HOLDING, false);
        });
  }

  private CompletableFuture<TxnResult> writeWithEpoch(LongFunction<Rpc<TxnResult>> txn) {
    return store.epoch().write(txn, 1, deadlineNanos);
  }

  private CompletableFuture<LatchAnswer> completeRoundIfZero(LatchSnapshot snapshot) {
    return snapshot.needsCompletion()
        ? completeRound(snapshot).thenCompose(done -> applied(snapshot.state()))
        : applied(snapshot.state());
  }

  private CompletableFuture<Boolean> completeRound(LatchSnapshot snapshot) {
    return latches.completeRound(latch, snapshot, deadlineNanos);
  }

  private static CompletableFuture<LatchAnswer> applied(LatchState state) {
    return CompletableFuture.completedFuture(new LatchAnswer.Applied(state));
  }

  private static CompletableFuture<LatchAnswer> roundMismatch(LatchState state) {
    return CompletableFuture.completedFuture(new LatchAnswer.Other(state));
  }
}
