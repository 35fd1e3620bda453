package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.entry.SessionEpoch;
import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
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
import dev.holdfast.store.codec.LatchText;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * One call about a latch. Each transaction compares the create revision of the round's key, so a
 * delayed one cannot affect another round.
 *
 * <p>Each countdown has its own key, so clients do not conflict. The client that observes zero
 * completes the round; if it crashes first, the next reader does.
 */
public final class LatchOperation {

  private static final int TRIES = 50;

  private final Cluster cluster;
  private final Latches latches;
  private final EtcdEntryStore store;
  private final SessionEventDispatcher events;
  private final ResourceId latch;
  private final LatchKeys keys;
  private final String record;
  private final long deadlineNanos;

  /** Prepares one call. */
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
    this.record = cluster.keys().session(store.session());
    this.deadlineNanos = cluster.calls().deadline();
  }

  /** Executes a request. */
  public CompletableFuture<LatchAnswer> run(LatchRequest request) {
    return request instanceof CountDown countDown ? countDown(countDown) : run(request, TRIES);
  }

  private CompletableFuture<LatchAnswer> run(LatchRequest request, int tries) {
    String await = keys.await(request.id());
    return cluster
        .calls()
        .repeat(
            Rpcs.read(LatchSnapshot.steps(keys, Op.look(record), Op.look(await))), deadlineNanos)
        .thenCompose(
            answer -> {
              SessionEpoch.requireAlive(answer.steps().get(0));
              LatchSnapshot snapshot = LatchSnapshot.of(answer.steps(), 2);
              if (snapshot.isDone()) {
                return finish(snapshot).thenCompose(done -> retry(request, tries));
              }
              if (request instanceof SetCount set) {
                return setCount(set, snapshot, tries);
              }
              if (request instanceof Delete delete) {
                return delete(delete, snapshot, tries);
              }
              if (request instanceof Await && snapshot.open() > 0) {
                boolean there =
                    answer.steps().get(1).keys().stream()
                        .anyMatch(key -> key.lease() == store.session());
                return await(request, snapshot, answer.revision(), there, tries);
              }
              return applied(snapshot.state());
            });
  }

  private CompletableFuture<LatchAnswer> retry(LatchRequest request, int tries) {
    return tries > 1 && cluster.calls().leavesTime(deadlineNanos)
        ? run(request, tries - 1)
        : CompletableFuture.failedFuture(cluster.errors().contended(latch.name()));
  }

  private CompletableFuture<LatchAnswer> setCount(SetCount set, LatchSnapshot snapshot, int tries) {
    LatchState state = snapshot.state();
    if (snapshot.round() > 0 && snapshot.text().setter().equals(set.id())) {
      return applied(state);
    }
    if (state.round() != set.round() || state.count() > 0) {
      return other(state);
    }
    LatchText text = new LatchText(0, state.unbrokenFrom(), set.count(), set.id());
    return fenced(
            epoch ->
                Rpcs.txn(
                    List.of(
                        Compare.writtenAt(record, epoch),
                        Compare.absent(keys.record()),
                        Compare.writtenAt(keys.ended(), snapshot.endedAt())),
                    List.of(
                        Op.put(keys.record(), text.format()),
                        Op.delete(keys.ended()),
                        Op.delete(keys.awaits()),
                        Op.delete(keys.tallies())),
                    List.of()))
        .thenCompose(
            answer -> {
              if (!answer.held()) {
                return retry(set, tries);
              }
              return finishIfDone(new LatchSnapshot(answer.revision(), 0, text, 0));
            });
  }

  private CompletableFuture<LatchAnswer> countDown(CountDown countDown) {
    String tally = keys.tally(countDown.id());
    return cluster
        .calls()
        .repeat(
            Rpcs.txn(
                List.of(
                    Compare.present(record),
                    Compare.createdAt(keys.record(), countDown.round()),
                    Compare.absent(tally)),
                LatchSnapshot.steps(keys, Op.put(tally, ""), Op.look(record)),
                LatchSnapshot.steps(keys, Op.look(record))),
            deadlineNanos)
        .thenCompose(
            answer -> {
              int at = answer.held() ? 1 : 0;
              SessionEpoch.requireAlive(answer.steps().get(at));
              LatchSnapshot snapshot = LatchSnapshot.of(answer.steps(), at + 1);
              if (snapshot.round() != countDown.round()) {
                return other(snapshot.state());
              }
              return finishIfDone(snapshot);
            });
  }

  private CompletableFuture<LatchAnswer> delete(Delete delete, LatchSnapshot snapshot, int tries) {
    if (snapshot.round() != delete.round()) {
      return other(snapshot.state());
    }
    return cluster
        .calls()
        .once(
            Rpcs.txn(
                List.of(
                    Compare.present(record),
                    Compare.createdAt(keys.record(), snapshot.open()),
                    Compare.writtenAt(keys.ended(), snapshot.endedAt())),
                List.of(Op.delete(keys.all())),
                List.of()),
            deadlineNanos)
        .thenCompose(answer -> answer.held() ? applied(LatchState.NONE) : retry(delete, tries));
  }

  /** Registers a waiter for the open round, unless its key is already {@code there}. */
  private CompletableFuture<LatchAnswer> await(
      LatchRequest request, LatchSnapshot snapshot, long seen, boolean there, int tries) {
    // Watch first, so that the end of the round cannot be missed.
    latches.enter(
        latch, new LatchWatch.Await(store.session(), events, request.id(), snapshot.open(), seen));
    if (there) {
      return applied(snapshot.state());
    }
    return fenced(
            epoch ->
                Rpcs.txn(
                    List.of(
                        Compare.writtenAt(record, epoch),
                        Compare.createdAt(keys.record(), snapshot.open())),
                    LatchSnapshot.steps(
                        keys, Op.put(keys.await(request.id()), "", store.session())),
                    List.of()))
        .thenCompose(
            answer -> {
              if (!answer.held()) {
                latches.leave(latch, request.id());
                return retry(request, tries);
              }
              return finishIfDone(LatchSnapshot.of(answer.steps(), 1));
            });
  }

  /** Cancels a wait. */
  public CompletableFuture<ReleaseAnswer> leave(RequestId id) {
    latches.leave(latch, id);
    String await = keys.await(id);
    // Fence first: a delayed write would recreate the key.
    return store
        .epoch()
        .current(deadlineNanos)
        .thenCompose(
            epoch ->
                cluster
                    .calls()
                    .repeat(
                        Rpcs.txn(
                            List.of(Compare.present(record), Compare.present(await)),
                            List.of(Op.delete(await)),
                            List.of(Op.look(record))),
                        deadlineNanos))
        .thenApply(
            answer -> {
              if (!answer.held()) {
                SessionEpoch.requireAlive(answer.steps().get(0));
              }
              return new ReleaseAnswer(
                  answer.held() ? Outcome.RELEASED : Outcome.NOT_HOLDING, false);
            });
  }

  private CompletableFuture<TxnAnswer> fenced(LongFunction<Rpc<TxnAnswer>> txn) {
    return store.epoch().write(txn, 1, deadlineNanos);
  }

  private CompletableFuture<LatchAnswer> finishIfDone(LatchSnapshot seen) {
    return seen.isDone()
        ? finish(seen).thenCompose(done -> applied(seen.state()))
        : applied(seen.state());
  }

  private CompletableFuture<Boolean> finish(LatchSnapshot snapshot) {
    return latches.completeRound(latch, snapshot, deadlineNanos);
  }

  private static CompletableFuture<LatchAnswer> applied(LatchState state) {
    return CompletableFuture.completedFuture(new LatchAnswer.Applied(state));
  }

  private static CompletableFuture<LatchAnswer> other(LatchState state) {
    return CompletableFuture.completedFuture(new LatchAnswer.Other(state));
  }
}
