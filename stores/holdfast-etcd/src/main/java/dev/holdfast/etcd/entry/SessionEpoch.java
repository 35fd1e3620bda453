package dev.holdfast.etcd.entry;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Calls;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryText;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Fences off delayed transactions. Each one that creates an entry compares the <i>epoch</i>: the
 * revision at which the session's key was last written. After a transaction with an unknown
 * outcome, the key is rewritten before anything else is sent, so copies still in transit have no
 * effect. Thread-safe.
 */
public final class SessionEpoch {

  /** The epoch of a session that has ended. */
  private static final long GONE = -1;

  private record State(long epoch, boolean inDoubt, @Nullable CompletableFuture<Long> raising) {}

  private final Cluster cluster;
  private final long lease;
  private final AtomicReference<State> state;

  SessionEpoch(Cluster cluster, long lease, long epoch) {
    this.cluster = cluster;
    this.lease = lease;
    this.state = new AtomicReference<>(new State(epoch, false, null));
  }

  /** The value of a session's key. */
  public static String sessionRecord(StoreContext context) {
    return new EntryText(context.time().wallMillis(), EntryText.partyOf(context, "", "")).format();
  }

  /** Fails unless a read has found the session's key. */
  public static void requireAlive(Found sessionKey) {
    if (sessionKey.keys().isEmpty()) {
      throw new SessionGoneException();
    }
  }

  /**
   * Sends a transaction that compares the epoch. After an unknown outcome, each further attempt
   * raises the epoch first.
   */
  public CompletableFuture<TxnAnswer> write(
      LongFunction<Rpc<TxnAnswer>> txn, int attempts, long deadlineNanos) {
    Calls calls = cluster.calls();
    return current(deadlineNanos)
        .thenCompose(
            epoch ->
                calls
                    .once(txn.apply(epoch), deadlineNanos)
                    .exceptionallyCompose(
                        failure -> {
                          if (CallFailedException.passes(failure)) {
                            doubt(epoch);
                            if (attempts > 1 && calls.leavesTime(deadlineNanos)) {
                              return write(txn, attempts - 1, deadlineNanos);
                            }
                          }
                          return failedFuture(failure);
                        }));
  }

  /** The epoch, raised first if it is in doubt. Fails if the session has ended. */
  public CompletableFuture<Long> current(long deadlineNanos) {
    return resolve(deadlineNanos)
        .thenCompose(
            epoch ->
                epoch == GONE ? failedFuture(new SessionGoneException()) : completedFuture(epoch));
  }

  private CompletableFuture<Long> resolve(long deadlineNanos) {
    while (true) {
      State now = Objects.requireNonNull(state.get());
      CompletableFuture<Long> raising = now.raising();
      if (raising != null) {
        return raising.copy();
      }
      if (!now.inDoubt()) {
        return CompletableFuture.completedFuture(now.epoch());
      }
      CompletableFuture<Long> raised = new CompletableFuture<>();
      if (state.compareAndSet(now, new State(now.epoch(), true, raised))) {
        raise(now.epoch(), raised, deadlineNanos);
        return raised.copy();
      }
    }
  }

  private void raise(long epoch, CompletableFuture<Long> raised, long deadlineNanos) {
    String key = cluster.keys().session(lease);
    var unused =
        cluster
            .calls()
            .repeat(
                Rpcs.txn(
                    List.of(Compare.writtenAt(key, epoch)),
                    List.of(Op.put(key, sessionRecord(cluster.context()), lease)),
                    List.of(Op.look(key))),
                deadlineNanos)
            .whenComplete(
                (answer, failure) -> {
                  if (failure == null) {
                    // If an earlier attempt has written it, that one counts.
                    long found =
                        answer.held() ? answer.revision() : answer.steps().get(0).modRevision();
                    done(found == 0 ? GONE : found, raised);
                  } else if (CallFailedException.saysNoLease(failure)) {
                    done(GONE, raised);
                  } else {
                    state.set(new State(epoch, true, null));
                    raised.completeExceptionally(Futures.cause(failure));
                  }
                });
  }

  private void done(long epoch, CompletableFuture<Long> raised) {
    state.set(new State(epoch, false, null));
    raised.complete(epoch);
  }

  /** Records that a transaction sent with this epoch may still arrive. */
  public void doubt(long epoch) {
    state.updateAndGet(
        now -> now.epoch() == epoch && !now.inDoubt() ? new State(epoch, true, null) : now);
  }
}
