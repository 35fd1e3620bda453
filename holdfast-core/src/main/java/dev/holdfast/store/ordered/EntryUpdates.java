package dev.holdfast.store.ordered;

import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.support.CallBurst;
import dev.holdfast.store.support.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Combines the updates that a session starts in one {@link CallBurst} into transactions. If a
 * transaction fails, each update is repeated alone, and gets its own result. That is safe even if
 * the transaction took effect, because an update requires its entry's version.
 *
 * <p>Thread-safe: any thread may add to the queue and drain it.
 */
final class EntryUpdates {

  /** Well below etcd's default limit of 128 operations in a transaction. */
  private static final int BATCH_MAX = 32;

  private record Update(
      QueueEntry entry,
      EntryValue value,
      long deadlineNanos,
      CompletableFuture<Optional<QueueEntry>> written) {}

  private final EntryStore store;
  private final Queue<Update> queue = new ConcurrentLinkedQueue<>();
  // One instance, so that a burst runs it once.
  private final Runnable flush = this::drain;

  EntryUpdates(EntryStore store) {
    this.store = store;
  }

  /** Like {@link EntryStore#update}. */
  CompletableFuture<Optional<QueueEntry>> update(
      QueueEntry entry, EntryValue value, long deadlineNanos) {
    if (entry.value().minimumHold().isPresent()) {
      return store.update(entry, value, deadlineNanos);
    }
    Update update = new Update(entry, value, deadlineNanos, new CompletableFuture<>());
    queue.add(update);
    CallBurst.flush(flush);
    return update.written();
  }

  private void drain() {
    while (!queue.isEmpty()) {
      List<Update> batch = new ArrayList<>();
      for (Update next; batch.size() < BATCH_MAX && (next = queue.poll()) != null; ) {
        batch.add(next);
      }
      if (batch.size() > 1) {
        sendTogether(batch);
      } else {
        batch.forEach(this::sendAlone);
      }
    }
  }

  private void sendTogether(List<Update> batch) {
    List<QueueEntry> changed =
        batch.stream().map(update -> update.entry().withValue(update.value())).toList();
    CompletableFuture<List<QueueEntry>> result = new CompletableFuture<>();
    Futures.forward(() -> store.updateAll(changed, batch.getFirst().deadlineNanos()), result);
    // The responses let the client start the calls that wait for a slot, which form the next batch.
    var _ =
        result
            .exceptionally(_ -> List.of())
            .thenAccept(written -> CallBurst.run(() -> completeOrResend(batch, written)));
  }

  private void completeOrResend(List<Update> batch, List<QueueEntry> written) {
    if (written.isEmpty()) {
      batch.forEach(this::sendAlone);
    }
    for (int i = 0; i < written.size(); i++) {
      batch.get(i).written().complete(Optional.of(written.get(i)));
    }
  }

  private void sendAlone(Update update) {
    Futures.forward(
        () -> store.update(update.entry(), update.value(), update.deadlineNanos()),
        update.written());
  }
}
