package dev.holdfast.store.ordered;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.FloorValue;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One session's access to a store that keeps an ordered queue per resource, such as etcd or
 * ZooKeeper. Each request is one entry in the queue, and the oldest entries that fit into the
 * resource's capacity are its holders.
 *
 * <p>No method blocks. Futures complete on any thread, by their deadline, and fail with {@link
 * SessionGoneException} if the session has ended. If the outcome of an {@link #enqueue} is unknown,
 * the store must ensure that it cannot take effect once a later enqueue, read or delete has
 * completed.
 *
 * <p>Snapshots may contain {@linkplain QueueEntry#unloaded unloaded} entries (whose key is known
 * but whose value was not read), provided that keys are never reused and the missing values do not
 * delay any grant.
 */
public interface EntryStore {
  /** The {@link #enqueue} condition that always appends, for a request that may wait. */
  long ALWAYS = -1;

  /** The {@link #enqueue} condition that appends only if the resource has no entries. */
  long IF_EMPTY = 0;

  /**
   * A request's entry and its queue.
   *
   * @param own the request's loaded entry, if it exists
   * @param queue the queue, which may be partial
   * @param holds whether the entry is known to be a holder
   * @param floor the floor, if it was read atomically with the entry's creation and the queue
   */
  record Position(
      Optional<QueueEntry> own, QueueSnapshot queue, boolean holds, Optional<FloorValue> floor) {
    /** Derives from the queue whether the entry is a holder. */
    public Position(Optional<QueueEntry> own, QueueSnapshot queue) {
      this(own, queue, own.isPresent() && queue.holds(own.get().id()), Optional.empty());
    }
  }

  /** Receives the changes of one resource's queue, on any thread. */
  interface Observer {
    /**
     * Reports a current or past state of the queue. The observer grants each watched entry that the
     * snapshot shows as a holder, and enforces the lease time of each holder whose value is loaded.
     *
     * @param upToDate true for the result of a read; false for a cache that may lag without bound
     */
    void onQueue(QueueSnapshot queue, boolean upToDate);

    /** Reports that a watched entry no longer exists. */
    void onDeleted(QueueEntry waiter, QueueSnapshot queue);
  }

  /** The {@link QueueEntry#session} of this session's entries. */
  long session();

  /** The floor of the store's sequences. */
  SequenceFloor floor();

  /** The deadline of an operation that starts now. */
  long deadline();

  /**
   * Appends an entry and reads the queue. Appends nothing if the request already has an entry, or
   * if the semaphore's permits are not set.
   *
   * @param condition {@link #ALWAYS}, {@link #IF_EMPTY}, or a {@link QueueSnapshot#revision} to
   *     append only if the queue has not changed since. A store may ignore the condition; the
   *     caller then deletes the entry if it is not a holder and may not wait.
   */
  CompletableFuture<Position> enqueue(
      ResourceId resource, EntryValue value, long condition, long deadlineNanos);

  /** Reads the whole queue. The entry of the given request, if there is one, must be loaded. */
  CompletableFuture<QueueSnapshot> read(ResourceId resource, RequestId id, long deadlineNanos);

  /**
   * Rereads an existing entry. Called periodically for one of the session's waiters in each queue.
   * If the result omits the queue, the next call of {@link #watch} must check the session's other
   * waiters.
   */
  default CompletableFuture<Position> refresh(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    return read(resource, entry.id(), deadlineNanos)
        .thenApply(queue -> new Position(queue.find(entry.id()), queue));
  }

  /** Checks up to 100 entries, and returns those that no longer exist. */
  CompletableFuture<List<QueueEntry>> missing(List<QueueEntry> entries, long deadlineNanos);

  /**
   * Replaces an entry's value in place. Returns the entry with its new value and version; empty if
   * it has changed or is gone.
   */
  CompletableFuture<Optional<QueueEntry>> update(
      QueueEntry entry, EntryValue value, long deadlineNanos);

  /**
   * Updates several entries without minimum holds in one transaction. Each has its new value, and
   * the version that it must still have. Returns them in order with their new versions, or an empty
   * list if one has changed or is gone, or if they do not fit in a transaction.
   */
  default CompletableFuture<List<QueueEntry>> updateAll(
      List<QueueEntry> changed, long deadlineNanos) {
    return CompletableFuture.completedFuture(List.of());
  }

  /**
   * Deletes an entry of any session, even if its value has changed. Never deletes a newer entry
   * that reuses the key.
   */
  CompletableFuture<ReleaseAnswer> delete(
      ResourceId resource, QueueEntry entry, long deadlineNanos);

  /** As {@link #delete}, for an entry of this session that was granted. */
  default CompletableFuture<ReleaseAnswer> release(
      ResourceId resource, QueueEntry holder, long deadlineNanos) {
    return delete(resource, holder, deadlineNanos);
  }

  /**
   * Searches the queue for a request's entry and deletes it, if there is one. Used when the entry
   * is not known locally: its enqueue had no response, or it belongs to another session and is
   * being revoked.
   */
  default CompletableFuture<ReleaseAnswer> findAndDelete(
      ResourceId resource, RequestId id, long deadlineNanos) {
    return read(resource, id, deadlineNanos)
        .thenCompose(queue -> {
          Optional<QueueEntry> entry = queue.find(id);
          return entry.isPresent()
              ? delete(resource, entry.get(), deadlineNanos)
              : CompletableFuture.completedFuture(
                  new ReleaseAnswer(ReleaseAnswer.Outcome.NOT_HOLDING, !queue.holders().isEmpty()));
        });
  }

  /** Deletes an entry of any session; false if it has changed or is gone. */
  CompletableFuture<Boolean> deleteIfUnchanged(QueueEntry entry, long deadlineNanos);

  /**
   * Watches a queue until {@link #unwatch}. Reports every change since {@code snapshot} that may
   * make the waiter a holder. Also reports the lease times of the holders that block the waiter.
   * Called again after each refresh. Calls of this method and {@code unwatch} never overlap.
   */
  void watch(ResourceId resource, QueueEntry waiter, QueueSnapshot snapshot, Observer observer);

  /** Stops watching for an entry that no longer waits. */
  void unwatch(ResourceId resource, QueueEntry waiter);

  /** Whether holders are notified of new waiters. If not, every grant is reported as contended. */
  boolean notifiesHolders();

  /**
   * Tells a holder that it has a waiter; the holder's session then calls {@link
   * OrderedSession#reportContention}. Best effort.
   */
  void notifyHolder(ResourceId resource, QueueEntry holder);

  /** Drops local state of a request that has no entry and will not get one. */
  default void discardLocalState(RequestId id) {}

  /** The error for an operation that has conflicted with concurrent changes too often. */
  RuntimeException tooManyConflicts(ResourceId resource);
}
