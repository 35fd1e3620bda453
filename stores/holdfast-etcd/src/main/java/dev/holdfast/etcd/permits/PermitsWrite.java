package dev.holdfast.etcd.permits;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.PermitsUpdate;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One attempt to write a semaphore's number of permits, and to remove the waiters whose requests
 * can no longer be satisfied.
 *
 * <p>If a holder releases after the queue was read, a waiter may become a holder, and must then not
 * be removed. etcd's range comparisons do not detect deletions, so a transaction that reduces the
 * permits checks that each holder's key still exists.
 *
 * <p>If those comparisons do not fit into one transaction, the write takes two steps: the first
 * atomically writes the number and reads the queue, and the second records the holders at that
 * revision. In between, a new holder may appear to be waiting. This is safe because no request
 * overtakes it, and its key is not removed: {@link PermitsValue#uncertainUpTo} marks the requests
 * that may already hold permits.
 */
final class PermitsWrite {

  enum Result {
    WRITTEN,
    /**
     * The semaphore is deleted, but its permits key remains for now, because otherwise every
     * remaining entry would count as a holder.
     */
    TOMBSTONE,
    /** Nothing was written, because the queue or the session has changed. */
    CONFLICT
  }

  /** The most waiters that one transaction removes; the server's limit may be lower. */
  private static final int REMOVALS_PER_TXN_MAX = 100;

  private final Cluster cluster;
  private final PermitsChange change;
  private final long deadlineNanos;
  private final QueueLayout layout;
  private final long revision;
  private final QueueSnapshot queue;
  final PermitsUpdate update;
  private final List<Compare> unchangedConditions;
  private final boolean deletesSemaphore;

  /** Starts from the response of {@link EtcdEntryStore#readWithSession}. */
  PermitsWrite(
      Cluster cluster,
      long session,
      PermitsChange change,
      TxnResult readResponse,
      long deadlineNanos) {
    this.cluster = cluster;
    this.change = change;
    this.deadlineNanos = deadlineNanos;
    this.layout = new QueueLayout(cluster.keys(), change.semaphore());
    this.revision = readResponse.revision();
    this.queue = layout.snapshot(readResponse.results(), 1);
    this.update = new PermitsUpdate(change, queue);
    this.deletesSemaphore = change.action() == Action.DELETE;
    this.unchangedConditions =
        List.of(
            Compare.modifiedAt(
                cluster.keys().session(session), readResponse.results().get(0).modRevision()),
            Compare.unchangedSince(layout.range(), revision),
            queue.permits().isPresent()
                ? Compare.present(layout.permitsKey())
                : Compare.absent(layout.permitsKey()));
  }

  CompletableFuture<Result> run() {
    List<Compare> conditions = new ArrayList<>(unchangedConditions);
    if (update.permits() < queue.capacity() && !queue.waiters().isEmpty()) {
      queue.holders().forEach(holder -> conditions.add(exists(holder)));
    }
    return cluster
        .rpcClient()
        .txnLimit()
        .runWithinLimit(limit ->
            conditions.size() <= limit ? writeInOneStep(conditions, limit) : writeInTwoSteps());
  }

  private CompletableFuture<Result> writeInOneStep(List<Compare> conditions, int limit) {
    List<QueueEntry> refused = update.refusedWaiters();
    int batchSize = batchSize(refused, limit);
    boolean deletesPermitsKey = deletesSemaphore && batchSize == queue.waiters().size();
    List<Op> ops = new ArrayList<>();
    ops.add(deletesPermitsKey ? Op.delete(layout.permitsKey()) : put(update.newValue()));
    refused.subList(0, batchSize).forEach(waiter -> ops.add(Op.delete(waiter.key())));
    return commit(
        conditions,
        ops,
        deletesSemaphore && !deletesPermitsKey,
        response -> removeWaiters(refused.subList(batchSize, refused.size()), response.revision()));
  }

  private CompletableFuture<Result> writeInTwoSteps() {
    List<Op> ops = new ArrayList<>(layout.fullRead());
    ops.add(put(update.newValue().withUncertainUpTo(revision)));
    return commit(unchangedConditions, ops, deletesSemaphore, this::recordHolders);
  }

  private CompletableFuture<Result> commit(
      List<Compare> conditions,
      List<Op> ops,
      boolean leavesTombstone,
      Function<TxnResult, CompletableFuture<Void>> followUp) {
    return cluster
        .rpcClient()
        .callOnce(Rpcs.txn(conditions, ops, List.of()), deadlineNanos)
        .thenCompose(response ->
            response.succeeded()
                ? followUp
                    .apply(response)
                    .thenApply(done -> leavesTombstone ? Result.TOMBSTONE : Result.WRITTEN)
                : CompletableFuture.completedFuture(Result.CONFLICT));
  }

  /**
   * The second step of a two-step write. If the permits have changed again in between, this step is
   * skipped, and waiters that need too many permits remove themselves at their next poll.
   */
  private CompletableFuture<Void> recordHolders(TxnResult firstStepResponse) {
    PermitsUpdate exactUpdate =
        new PermitsUpdate(change, layout.snapshot(firstStepResponse.results(), 0));
    return applyIfUnchanged(firstStepResponse.revision(), List.of(put(exactUpdate.newValue())))
        .thenCompose(response ->
            removeWaiters(
                response.succeeded() ? exactUpdate.refusedWaiters() : List.of(),
                response.revision()));
  }

  /**
   * Deletes waiters in batches. Each deletion compares the create revision, because the waiter may
   * have been cancelled and a newer request may have reused its key.
   */
  private CompletableFuture<Void> removeWaiters(List<QueueEntry> waiters, long permitsRevision) {
    if (waiters.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return cluster
        .rpcClient()
        .txnLimit()
        .runWithinLimit(limit -> {
          int batchSize = batchSize(waiters, limit);
          List<Op> deletions =
              waiters.stream()
                  .limit(batchSize)
                  .map(waiter -> Op.onlyIf(exists(waiter), Op.delete(waiter.key())))
                  .toList();
          return applyIfUnchanged(permitsRevision, deletions)
              .thenCompose(response ->
                  removeWaiters(waiters.subList(batchSize, waiters.size()), permitsRevision));
        });
  }

  /** Applies operations unless the permits were changed again. */
  private CompletableFuture<TxnResult> applyIfUnchanged(long permitsRevision, List<Op> ops) {
    List<Compare> conditions = List.of(Compare.modifiedAt(layout.permitsKey(), permitsRevision));
    return cluster.rpcClient().callWithRetry(Rpcs.txn(conditions, ops, List.of()), deadlineNanos);
  }

  private Op put(PermitsValue value) {
    return Op.put(layout.permitsKey(), value.format());
  }

  /**
   * Returns how many waiters one transaction can remove. One operation is reserved for the write of
   * the permits key, or for the nested transaction around each deletion.
   */
  private static int batchSize(List<QueueEntry> waiters, int limit) {
    return Math.min(waiters.size(), Math.min(REMOVALS_PER_TXN_MAX, limit - 1));
  }

  private static Compare exists(QueueEntry entry) {
    return Compare.createdAt(entry.key(), entry.sequence());
  }
}
