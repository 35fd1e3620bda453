package dev.holdfast.etcd.permits;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.permits.PermitsWrite.Result;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.store.codec.PermitsValue;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Changes a semaphore's permits: reads the queue, writes if it is unchanged, and otherwise retries.
 */
public final class PermitsOperation {
  private static final int MAX_ATTEMPTS = 50;

  private final Cluster cluster;
  private final EtcdEntryStore store;
  private final PermitsChange change;
  private final QueueLayout layout;
  private final long deadlineNanos;

  public PermitsOperation(Cluster cluster, EtcdEntryStore store, PermitsChange change) {
    this.cluster = cluster;
    this.store = store;
    this.change = change;
    this.layout = new QueueLayout(cluster.keys(), change.semaphore());
    this.deadlineNanos = store.deadline();
  }

  /** Applies the change. */
  public CompletableFuture<PermitsAnswer> run() {
    return attempt(MAX_ATTEMPTS);
  }

  private CompletableFuture<PermitsWrite> read() {
    return store
        .readWithSession(layout, deadlineNanos)
        .thenApply(response ->
            new PermitsWrite(cluster, store.session(), change, response, deadlineNanos));
  }

  private CompletableFuture<PermitsAnswer> attempt(int attemptsLeft) {
    return read().thenCompose(write -> apply(write, attemptsLeft));
  }

  private CompletableFuture<PermitsAnswer> apply(PermitsWrite write, int attemptsLeft) {
    Optional<PermitsAnswer> resultWithoutWrite = write.update.answerWithoutWrite();
    if (resultWithoutWrite.isPresent()) {
      return completedFuture(resultWithoutWrite.get());
    }
    var changed = new PermitsAnswer(PermitsAnswer.Outcome.CHANGED, write.update.permits());
    return write
        .run()
        .thenCompose(result ->
            switch (result) {
              case WRITTEN -> completedFuture(changed);
              case TOMBSTONE -> removeTombstone(MAX_ATTEMPTS).thenApply(removed -> changed);
              case CONFLICT ->
                  mayRetry(attemptsLeft)
                      ? attempt(attemptsLeft - 1)
                      : failedFuture(store.tooManyConflicts(change.semaphore()));
            });
  }

  /**
   * Deletes the tombstone: the permits key of a deleted semaphore, which is kept until the
   * semaphore's waiters are removed. Best effort, because a remaining tombstone is treated as
   * "permits not set".
   */
  private CompletableFuture<Void> removeTombstone(int attemptsLeft) {
    return read()
        .thenCompose(write ->
            write.update.queue().permits().filter(PermitsValue::deleted).isPresent()
                ? write.run()
                : completedFuture(Result.WRITTEN))
        .thenCompose(result ->
            result != Result.WRITTEN && mayRetry(attemptsLeft)
                ? removeTombstone(attemptsLeft - 1)
                : completedFuture(null))
        .exceptionally(failure -> null);
  }

  private boolean mayRetry(int attemptsLeft) {
    return attemptsLeft > 1 && cluster.rpcClient().hasTimeForRetry(deadlineNanos);
  }
}
