package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.EntryName;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;

/**
 * Stores minimum holds, which keep a lock unavailable until a given time even if its holder
 * releases it or crashes. Each is a persistent node (the hold node) next to the holder's ephemeral
 * node. The end time refers to the ZooKeeper leader's clock. Both nodes are always written
 * together. Once the holder is gone and the end time has passed, any {@link QueueReader} deletes
 * the hold node. Thread-safe.
 */
public final class MinimumHolds {
  private final SessionCalls calls;
  private final Map<RequestId, Scheduler.Timer> cleanups = new ConcurrentHashMap<>();
  // The end time of each request's minimum hold, until the request is released.
  private final Map<RequestId, Long> endMillisByRequest = new ConcurrentHashMap<>();

  /** Manages the minimum holds of one session. */
  public MinimumHolds(SessionCalls calls) {
    this.calls = calls;
  }

  /** Sets or replaces the minimum hold of a granted entry. A zero duration removes it. */
  public CompletableFuture<HoldAnswer> set(QueueEntry entry, Duration minimum) {
    long deadlineNanos = calls.deadline();
    if (minimum.isZero()) {
      return store(entry, Optional.empty(), deadlineNanos);
    }
    return calls
        // This empty write reads the leader's clock: its result has the modification time.
        .multi(List.of(SessionCalls.touch(NodePaths.parent(entry.key()))), deadlineNanos)
        .thenCompose(touchResult -> {
          if (!touchResult.ok()) {
            return completedFuture(HoldAnswer.NOT_HOLDING);
          }
          long end = touchResult.lastStat().getMtime() + minimum.toMillis() + 1;
          endMillisByRequest.put(entry.id(), end);
          return store(
              entry,
              Optional.of(new EntryValue.StoredMinimumHold(entry.sequence(), entry.session(), end)),
              deadlineNanos);
        });
  }

  private CompletableFuture<HoldAnswer> store(
      QueueEntry entry, Optional<EntryValue.StoredMinimumHold> minimum, long deadlineNanos) {
    return calls
        .get(entry.key(), deadlineNanos)
        .thenCompose(node -> {
          if (node.isEmpty()) {
            return completedFuture(HoldAnswer.NOT_HOLDING);
          }
          EntryValue value = EntryValue.parse(node.get().text());
          QueueEntry current =
              new QueueEntry(
                  entry.id(),
                  entry.key(),
                  entry.session(),
                  entry.sequence(),
                  node.get().version(),
                  value);
          return rewrite(calls, current, value.withMinimumHold(minimum), deadlineNanos)
              .thenCompose(written ->
                  written
                      ? completedFuture(HoldAnswer.STORED)
                      : store(entry, minimum, deadlineNanos));
        });
  }

  /**
   * Replaces a holder's data and updates its hold node to match; false if the entry has changed.
   */
  public static CompletableFuture<Boolean> rewrite(
      SessionCalls calls, QueueEntry entry, EntryValue value, long deadlineNanos) {
    String holdPath = EntryName.minimumHoldPath(entry.key());
    List<Op> ops = new ArrayList<>();
    ops.add(SessionCalls.set(entry.key(), value.format(), (int) entry.version()));
    return calls
        .get(holdPath, deadlineNanos)
        .thenCompose(existing -> {
          existing.ifPresent(node -> ops.add(Op.delete(holdPath, SessionCalls.ANY_VERSION)));
          value
              .minimumHold()
              .ifPresent(hold ->
                  ops.add(
                      calls.create(
                          holdPath,
                          value.minimumHoldOnly(hold.sequence(), hold.endsMillis()).format(),
                          CreateMode.PERSISTENT)));
          return calls.multi(ops, deadlineNanos);
        })
        .thenApply(MultiResult::ok);
  }

  /**
   * The end time of a minimum hold on the leader's clock; {@code Long.MAX_VALUE} if the data has
   * none.
   */
  public static long endMillis(EntryValue value) {
    return value.minimumHold().map(EntryValue.StoredMinimumHold::endsMillis).orElse(Long.MAX_VALUE);
  }

  /**
   * Schedules the deletion of a released request's hold node, in case the lock is never requested
   * again.
   */
  public void onReleased(ResourceId resource, RequestId id) {
    Long end = endMillisByRequest.remove(id);
    if (end != null) {
      cleanUpAt(resource, id, end);
    }
  }

  private void cleanUpAt(ResourceId resource, RequestId id, long end) {
    cleanups.compute(
        id,
        (same, before) ->
            calls
                .context()
                .scheduler()
                .schedule(
                    () -> {
                      cleanups.remove(id);
                      if (calls.clock().hasPassed(end)) {
                        var _ =
                            calls.runInBackground(deadlineNanos ->
                                new QueueReader(calls, resource, deadlineNanos)
                                    .deleteExpiredMinimumHolds());
                      } else {
                        cleanUpAt(resource, id, end);
                      }
                    },
                    calls.clock().nanosUntil(end)));
  }

  /** Cancels the cleanup timers. The hold nodes remain in the store. */
  public void close() {
    cleanups.values().forEach(Scheduler.Timer::cancel);
  }
}
