package dev.holdfast.etcd.entry;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.FloorKey;
import dev.holdfast.etcd.connection.RpcClient;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a session's delayed transactions from taking effect. Every transaction that enqueues a
 * request compares the <i>epoch</i>: the revision at which the session's key was last written. A
 * transaction with an unknown outcome leaves the epoch <i>in doubt</i>. Before it sends anything
 * else, the session then <i>raises</i> the epoch by rewriting its key. Any transaction that is
 * still in transit now fails its comparison. Thread-safe.
 */
public final class SessionEpoch {

  /** The epoch of a session that has ended. */
  private static final long SESSION_ENDED = -1;

  private record State(
      long epoch, boolean inDoubt, @Nullable CompletableFuture<Long> pendingRaise) {}

  private final Cluster cluster;
  private final long lease;
  private final AtomicReference<State> state;
  private final AtomicLong highestRevision;
  private volatile boolean restored;

  SessionEpoch(Cluster cluster, long lease, long epoch) {
    this.cluster = cluster;
    this.lease = lease;
    this.state = new AtomicReference<>(new State(epoch, false, null));
    this.highestRevision = new AtomicLong(epoch);
  }

  /**
   * Sends a linearizable transaction, and ends the session if etcd's revision has fallen. A
   * restored snapshot can contain the session, with entries that were released since.
   */
  public CompletableFuture<TxnResult> unlessRestored(Supplier<CompletableFuture<TxnResult>> send) {
    long seen = highestRevision.get();
    return send.get()
        .thenApply(response -> {
          if (response.revision() < seen) {
            throw onRestored();
          }
          highestRevision.accumulateAndGet(response.revision(), Math::max);
          return response;
        });
  }

  SessionGoneException onRestored() {
    restored = true;
    return new SessionGoneException();
  }

  /** Whether the session has ended because etcd went back to an earlier state of it. */
  public boolean wasRestored() {
    return restored;
  }

  /** Returns the value to store in a session's key: the current time and the client's identity. */
  public static String sessionRecord(StoreContext context) {
    return new EntryValue(context.time().wallMillis(), EntryValue.clientIdentity(context)).format()
        + SequenceFloor.SESSION_MARKER
        + FloorKey.LIFT_MARKER;
  }

  /** Fails unless a read has found the session's key. */
  public static void requireAlive(OpResult sessionKey) {
    if (sessionKey.keys().isEmpty()) {
      throw new SessionGoneException();
    }
  }

  /**
   * Sends a transaction that compares the epoch. After an unknown outcome, each further attempt
   * raises the epoch first.
   */
  public CompletableFuture<TxnResult> write(
      LongFunction<Rpc<TxnResult>> txn, int attempts, long deadlineNanos) {
    RpcClient rpcClient = cluster.rpcClient();
    return current(deadlineNanos)
        .thenCompose(epoch ->
            unlessRestored(() -> rpcClient.callOnce(txn.apply(epoch), deadlineNanos))
                .exceptionallyCompose(failure -> {
                  if (CallFailedException.isTransient(failure)) {
                    markInDoubt(epoch);
                    if (attempts > 1 && rpcClient.hasTimeForRetry(deadlineNanos)) {
                      return write(txn, attempts - 1, deadlineNanos);
                    }
                  }
                  return failedFuture(failure);
                }));
  }

  /**
   * Returns the epoch. If it is in doubt, raises it first, which fences off any delayed
   * transactions. Fails if the session has ended.
   */
  public CompletableFuture<Long> current(long deadlineNanos) {
    return raiseIfInDoubt(deadlineNanos)
        .thenCompose(epoch ->
            epoch == SESSION_ENDED
                ? failedFuture(new SessionGoneException())
                : completedFuture(epoch));
  }

  private CompletableFuture<Long> raiseIfInDoubt(long deadlineNanos) {
    while (true) {
      State snapshot = Objects.requireNonNull(state.get());
      CompletableFuture<Long> pendingRaise = snapshot.pendingRaise();
      if (pendingRaise != null) {
        return pendingRaise.copy();
      }
      if (!snapshot.inDoubt()) {
        return CompletableFuture.completedFuture(snapshot.epoch());
      }
      CompletableFuture<Long> raised = new CompletableFuture<>();
      if (state.compareAndSet(snapshot, new State(snapshot.epoch(), true, raised))) {
        raise(snapshot.epoch(), raised, deadlineNanos);
        return raised.copy();
      }
    }
  }

  private void raise(long epoch, CompletableFuture<Long> raised, long deadlineNanos) {
    String key = cluster.keys().session(lease);
    var _ =
        cluster
            .rpcClient()
            .callWithRetry(
                Rpcs.txn(
                    List.of(Compare.modifiedAt(key, epoch)),
                    List.of(Op.put(key, sessionRecord(cluster.context()), lease)),
                    List.of(Op.getMetadata(key))),
                deadlineNanos)
            .whenComplete((response, failure) -> {
              if (failure == null) {
                // If an earlier attempt has written the key, its revision is the new epoch.
                long found =
                    response.succeeded()
                        ? response.revision()
                        : response.results().get(0).modRevision();
                completeRaise(found == 0 ? SESSION_ENDED : found, raised);
              } else if (CallFailedException.isLeaseNotFound(failure)) {
                completeRaise(SESSION_ENDED, raised);
              } else {
                state.set(new State(epoch, true, null));
                raised.completeExceptionally(Futures.cause(failure));
              }
            });
  }

  private void completeRaise(long epoch, CompletableFuture<Long> raised) {
    state.set(new State(epoch, false, null));
    raised.complete(epoch);
  }

  /** Records that a transaction sent with this epoch may still arrive. */
  public void markInDoubt(long epoch) {
    state.updateAndGet(snapshot ->
        snapshot.epoch() == epoch && !snapshot.inDoubt() ? new State(epoch, true, null) : snapshot);
  }
}
