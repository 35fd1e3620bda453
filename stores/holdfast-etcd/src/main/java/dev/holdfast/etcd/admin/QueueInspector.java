package dev.holdfast.etcd.admin;

import dev.holdfast.LockView;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.ordered.QueuePrefix;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Reads the queues of locks and semaphores, and converts them to {@link LockView}s. A queue has one
 * entry (etcd key) for each holder or waiter. The remaining TTL is queried once per etcd lease that
 * a holder uses.
 */
public final class QueueInspector {
  private final Cluster cluster;
  private final long deadlineNanos;

  /** Creates an inspector for one operation. */
  public QueueInspector(Cluster cluster, long deadlineNanos) {
    this.cluster = cluster;
    this.deadlineNanos = deadlineNanos;
  }

  /** Reads a whole queue. */
  public CompletableFuture<QueueSnapshot> read(ResourceId resource) {
    QueueLayout layout = new QueueLayout(cluster.keys(), resource);
    return cluster
        .rpcClient()
        .callWithRetry(Rpcs.read(layout.fullRead()), deadlineNanos)
        .thenApply(response -> layout.snapshot(response.results(), 0));
  }

  /** Inspects a lock or semaphore. */
  public CompletableFuture<LockView> inspect(ResourceId resource) {
    return read(resource)
        .thenCompose(queue -> views(Map.of(resource, queue)))
        .thenApply(views -> views.get(0));
  }

  /** Reads the first holders and waiters, and counts the others. */
  public CompletableFuture<QueueHead> inspectHead(ResourceId resource) {
    return QueuePrefix.read(
            maxEntries -> readOldest(resource, maxEntries), QueuePrefix.HEAD_ENTRIES_MAX)
        .thenCompose(queuePrefix ->
            views(Map.of(resource, queuePrefix.withTruncatedHolders()))
                .thenApply(views -> queuePrefix.toQueueHead(views.get(0))));
  }

  /** Reads a semaphore's permits from its holders. */
  public CompletableFuture<Optional<Permits>> permits(ResourceId semaphore) {
    return QueuePrefix.read(maxEntries -> readOldest(semaphore, maxEntries), Integer.MAX_VALUE)
        .thenApply(queuePrefix -> LockViews.permits(queuePrefix.queue()));
  }

  /**
   * Reads the oldest entries of a queue. etcd sorts the whole range, but returns only those
   * entries.
   */
  private CompletableFuture<QueuePrefix> readOldest(ResourceId resource, int maxEntries) {
    QueueLayout layout = new QueueLayout(cluster.keys(), resource);
    KeyRange range = layout.range();
    // A semaphore's number of permits is stored in a key of its own. That key is read separately,
    // because it may be newer than the entries and so not be among the oldest keys.
    List<Op> reads =
        layout.isSemaphore()
            ? List.of(
                Op.getOldest(new KeyRange(range.first() + '\0', range.end()), maxEntries),
                Op.get(layout.permitsKey()))
            : List.of(Op.getOldest(range, maxEntries));
    return cluster
        .rpcClient()
        .callWithRetry(Rpcs.read(reads), deadlineNanos)
        .thenApply(response -> {
          OpResult found = response.results().get(0);
          return new QueuePrefix(
              layout.snapshot(
                  response.results().stream().flatMap(result -> result.keys().stream()).toList()),
              Math.toIntExact(found.count() - found.keys().size()));
        });
  }

  CompletableFuture<ListPage> page(Map<ResourceId, QueueSnapshot> queues, Optional<String> next) {
    return views(queues).thenApply(views -> LockViews.page(views, next));
  }

  private CompletableFuture<List<LockView>> views(Map<ResourceId, QueueSnapshot> queues) {
    // An entry with a minimum hold may be attached to a separate lease, so query both that lease
    // and the owner's session lease.
    List<Long> leases =
        queues.values().stream()
            .flatMap(queue -> queue.holders().stream())
            .flatMap(entry -> Stream.of(entry.session(), entry.owner()))
            .filter(lease -> lease != 0)
            .distinct()
            .toList();
    Map<Long, Long> ttlSecondsByLease = new ConcurrentHashMap<>();
    LongFunction<Optional<Duration>> ttl =
        lease ->
            Optional.ofNullable(ttlSecondsByLease.get(lease))
                .filter(s -> s >= 0)
                .map(Duration::ofSeconds);
    return Futures.forEach(
            leases,
            lease ->
                cluster
                    .rpcClient()
                    .callWithRetry(Rpcs.timeToLive(lease), deadlineNanos)
                    .thenAccept(remainingSeconds -> ttlSecondsByLease.put(lease, remainingSeconds)))
        .thenApply(done -> {
          long now = cluster.context().time().wallMillis();
          return queues.entrySet().stream()
              .map(each -> LockViews.of(each.getKey(), each.getValue(), ttl, now))
              .toList();
        });
  }
}
