package dev.holdfast.etcd.admin;

import dev.holdfast.LockView;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.ordered.LockViews;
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

/** Reads queues and builds their views, with one TTL query per holding session. */
public final class QueueInspector {
  private final Cluster cluster;
  private final long deadlineNanos;

  /** For an operation with this deadline. */
  public QueueInspector(Cluster cluster, long deadlineNanos) {
    this.cluster = cluster;
    this.deadlineNanos = deadlineNanos;
  }

  /** Reads a whole queue. */
  public CompletableFuture<QueueSnapshot> read(ResourceId resource) {
    QueueLayout layout = new QueueLayout(cluster.keys(), resource);
    return cluster
        .calls()
        .repeat(Rpcs.read(layout.whole()), deadlineNanos)
        .thenApply(answer -> layout.snapshot(answer.steps(), 0));
  }

  /** Inspects a lock or semaphore. */
  public CompletableFuture<LockView> inspect(ResourceId resource) {
    return read(resource)
        .thenCompose(queue -> views(Map.of(resource, queue)))
        .thenApply(views -> views.get(0));
  }

  CompletableFuture<ListPage> page(Map<ResourceId, QueueSnapshot> queues, Optional<String> next) {
    return views(queues).thenApply(views -> LockViews.page(views, next));
  }

  private CompletableFuture<List<LockView>> views(Map<ResourceId, QueueSnapshot> queues) {
    List<Long> leases =
        queues.values().stream()
            .flatMap(queue -> queue.holders().stream())
            .flatMap(entry -> Stream.of(entry.session(), entry.owner()))
            .filter(lease -> lease != 0)
            .distinct()
            .toList();
    Map<Long, Long> seconds = new ConcurrentHashMap<>();
    LongFunction<Optional<Duration>> ttl =
        lease ->
            Optional.ofNullable(seconds.get(lease)).filter(s -> s >= 0).map(Duration::ofSeconds);
    return Futures.forEach(
            leases,
            lease ->
                cluster
                    .calls()
                    .repeat(Rpcs.timeToLive(lease), deadlineNanos)
                    .thenAccept(left -> seconds.put(lease, left)))
        .thenApply(
            done -> {
              long now = cluster.context().time().wallMillis();
              return queues.entrySet().stream()
                  .map(each -> LockViews.of(each.getKey(), each.getValue(), ttl, now))
                  .toList();
            });
  }
}
