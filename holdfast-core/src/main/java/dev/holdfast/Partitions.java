package dev.holdfast;

import java.util.concurrent.CompletableFuture;

/**
 * One running member of a {@link PartitionGroup}. It recovers by itself from lost leases and from
 * outages of the store, until it is closed. The client's {@linkplain LockClient#shutdown shutdown}
 * closes it too. Thread-safe.
 */
public interface Partitions extends AutoCloseable {

  /**
   * Returns this member's partitions. Never blocks or contacts the store.
   *
   * @return a snapshot
   */
  PartitionStatus status();

  /**
   * Leaves the group: asks all workers to stop, and hands over each partition as soon as its worker
   * has returned. Idempotent.
   *
   * <p>Waits uninterruptibly, for at most the {@linkplain PartitionGroup#stopTimeout stop timeout}
   * plus 5 seconds. A worker that is still running then keeps its partition until it returns. If
   * one of this member's workers calls this method, it does not wait.
   */
  @Override
  void close();

  /**
   * Like {@link #close()}, but never blocks.
   *
   * @return completes on the callback executor, when all workers have returned and the member has
   *     left, or when the client is closed. Cancelling it has no effect on the member
   */
  CompletableFuture<Void> closeAsync();
}
