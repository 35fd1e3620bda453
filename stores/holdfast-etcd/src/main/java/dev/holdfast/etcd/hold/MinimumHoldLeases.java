package dev.holdfast.etcd.hold;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.QueueEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Manages the etcd leases of minimum holds. A <i>minimum hold</i> keeps a lock held for a minimum
 * time, even after a release or crash. For that, the lock's queue entry (its etcd key) is attached
 * to a <i>hold lease</i> of that length, which is never renewed. One instance serves one operation.
 */
public final class MinimumHoldLeases {

  private final Cluster cluster;
  private final long deadlineNanos;

  /** Creates an instance for one operation. */
  public MinimumHoldLeases(Cluster cluster, long deadlineNanos) {
    this.cluster = cluster;
    this.deadlineNanos = deadlineNanos;
  }

  <T> CompletableFuture<T> call(Rpc<T> rpc) {
    return cluster.rpcClient().callWithRetry(rpc, deadlineNanos);
  }

  /** Grants a lease that lasts at least the given time, and runs a write with it. */
  <T> CompletableFuture<T> withNewLease(Duration time, Function<Long, CompletableFuture<T>> write) {
    long lease = Rpcs.newLeaseId();
    return cluster
        .rpcClient()
        .callOnce(Rpcs.grant(lease, time), deadlineNanos)
        .thenCompose(granted -> write.apply(lease))
        // A missing hold lease must not be mistaken for an expired session.
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                CallFailedException.isLeaseNotFound(failure)
                    ? cluster
                        .errors()
                        .unavailable(
                            "expired the lease of a minimum hold before it was stored; retry",
                            "",
                            null)
                    : failure));
  }

  /**
   * Rewrites an entry and attaches it to a lease, keeping its queue position. Returns false if the
   * entry has changed since it was read.
   */
  public CompletableFuture<Boolean> move(QueueEntry entry, EntryValue value, long lease) {
    return applyIfUnchanged(entry, Op.put(entry.key(), value.format(), lease));
  }

  /** Deletes an entry; false if it has changed since the read. */
  public CompletableFuture<Boolean> delete(QueueEntry entry) {
    return applyIfUnchanged(entry, Op.delete(entry.key()))
        .thenApply(deleted -> {
          if (deleted) {
            revokeVacatedLease(entry);
          }
          return deleted;
        });
  }

  private CompletableFuture<Boolean> applyIfUnchanged(QueueEntry entry, Op op) {
    return call(Rpcs.onlyIf(Compare.modifiedAt(entry.key(), entry.version()), op))
        .thenApply(TxnResult::succeeded);
  }

  /**
   * Revokes the hold lease that an entry no longer uses. Best effort, because the lease expires
   * anyway.
   */
  void revokeVacatedLease(QueueEntry previousEntry) {
    boolean wasOnHoldLease = previousEntry.session() != previousEntry.owner();
    if (wasOnHoldLease) {
      var _ = revoke(previousEntry.session());
    }
  }

  CompletableFuture<Long> revoke(long lease) {
    return call(Rpcs.revoke(lease))
        .exceptionallyCompose(failure ->
            CallFailedException.isLeaseNotFound(failure)
                ? CompletableFuture.completedFuture(lease)
                : CompletableFuture.failedFuture(failure));
  }

  /**
   * Schedules a cleanup for the end of a minimum hold. etcd rounds lease TTLs up to whole seconds,
   * so the lease alone would last too long. The extra 1% allows for clock drift.
   */
  void scheduleCleanup(
      Duration remaining, Function<MinimumHoldLeases, CompletableFuture<?>> cleanup) {
    cluster.schedule(
        () -> {
          if (!cluster.isClosed()) {
            var _ = cleanup.apply(new MinimumHoldLeases(cluster, cluster.rpcClient().deadline()));
          }
        },
        remaining.plus(remaining.dividedBy(100)).toNanos());
  }
}
