package dev.holdfast.etcd.latch;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.CompletableFuture;

/**
 * Completes a round (one countdown of a latch) once its count has reached zero. One transaction
 * stores the result and deletes the round's keys; waiters observe that through their watches.
 */
final class RoundCompletion {

  private final Cluster cluster;
  private final RetentionLease retention;
  private final ResourceId latch;
  private final LatchKeys keys;
  private final long deadlineNanos;

  RoundCompletion(Cluster cluster, RetentionLease retention, ResourceId latch, long deadlineNanos) {
    this.cluster = cluster;
    this.retention = retention;
    this.latch = latch;
    this.keys = cluster.keys().latch(latch);
    this.deadlineNanos = deadlineNanos;
  }

  /**
   * Writes the completion. Returns false if another client completed the round first, or the latch
   * was deleted.
   */
  CompletableFuture<Boolean> write(LatchSnapshot snapshot) {
    return write(snapshot, true);
  }

  private CompletableFuture<Boolean> write(LatchSnapshot snapshot, boolean mayRetry) {
    return retention.lease(deadlineNanos).thenCompose(lease -> write(snapshot, lease, mayRetry));
  }

  private CompletableFuture<Boolean> write(LatchSnapshot snapshot, long lease, boolean mayRetry) {
    Rpc<TxnResult> txn =
        Rpcs.onlyIf(
            Compare.createdAt(keys.stateKey(), snapshot.openRound()),
            Op.put(keys.endedKey(), snapshot.completedRoundValue().format(), lease),
            Op.delete(keys.stateKey()),
            Op.delete(keys.waiterKeys()),
            Op.delete(keys.countDownKeys()));
    return cluster
        .rpcClient()
        .callWithRetry(txn, deadlineNanos)
        .thenApply(TxnResult::succeeded)
        .exceptionallyCompose(failure -> {
          if (!CallFailedException.isLeaseNotFound(failure)) {
            return failedFuture(failure);
          }
          // The missing lease is the one that retains latch results, so the session is not
          // affected.
          retention.invalidate(lease);
          String message = "lost the lease for the result of latch '" + latch.name() + "'; retry";
          return mayRetry
              ? write(snapshot, false)
              : failedFuture(cluster.errors().unavailable(message, latch.name(), failure));
        });
  }
}
