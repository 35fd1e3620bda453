package dev.holdfast.etcd.admin;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.latch.LatchInspector;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists the resources in use: first locks, then semaphores, then latches. Keys are read in key
 * order, which keeps each resource's keys together. The cursor is the first key of the next page.
 */
public final class LockLister {

  private static final int KEYS_PER_PAGE = 500;

  private final Cluster cluster;
  private final NamePattern pattern;
  private final long deadlineNanos;

  public LockLister(Cluster cluster, NamePattern pattern) {
    this.cluster = cluster;
    this.pattern = pattern;
    this.deadlineNanos = cluster.rpcClient().deadline();
  }

  /** Reads the page that starts at a cursor. */
  public CompletableFuture<ListPage> page(String cursor) {
    if (cluster.keys().isOfKind(ResourceKind.LATCH, cursor)) {
      return new LatchInspector(cluster).page(pattern, cursor);
    }
    ResourceKind kind =
        cluster.keys().isOfKind(ResourceKind.SEMAPHORE, cursor)
            ? ResourceKind.SEMAPHORE
            : ResourceKind.LOCK;
    KeyRange kindRange = cluster.keys().rangeOf(kind);
    KeyRange remainingRange =
        new KeyRange(cursor.isEmpty() ? kindRange.first() : cursor, kindRange.end());
    return cluster
        .rpcClient()
        .callWithRetry(Rpcs.read(Op.getRange(remainingRange, KEYS_PER_PAGE)), deadlineNanos)
        .thenCompose(response -> page(kind, response.results().get(0)));
  }

  private CompletableFuture<ListPage> page(ResourceKind kind, OpResult rangeResult) {
    Map<ResourceId, List<KeyValue>> resources = new LinkedHashMap<>();
    ResourceId lastResource = null;
    for (KeyValue stored : rangeResult.keys()) {
      lastResource = cluster.keys().resourceOf(kind, stored.key());
      resources.computeIfAbsent(lastResource, first -> new ArrayList<>()).add(stored);
    }
    if (lastResource == null || rangeResult.count() <= rangeResult.keys().size()) {
      return summarize(resources, cursorOfNextKind(kind));
    }
    if (resources.size() == 1) {
      return longQueuePage(lastResource);
    }
    // The last resource may continue on the next page.
    resources.remove(lastResource);
    return summarize(resources, Optional.of(cluster.keys().rangeOf(lastResource).first()));
  }

  private Optional<String> cursorOfNextKind(ResourceKind kind) {
    ResourceKind next = kind == ResourceKind.LOCK ? ResourceKind.SEMAPHORE : ResourceKind.LATCH;
    return Optional.of(cluster.keys().rangeOf(next).first());
  }

  /** Lists a single resource that has too many keys for one range read. */
  private CompletableFuture<ListPage> longQueuePage(ResourceId resource) {
    Optional<String> next = Optional.of(cluster.keys().rangeOf(resource).end());
    return pattern.matches(resource.name())
        ? new QueueInspector(cluster, deadlineNanos)
            .inspect(resource)
            .thenApply(view -> LockViews.page(List.of(view), next))
        : CompletableFuture.completedFuture(new ListPage(List.of(), next));
  }

  private CompletableFuture<ListPage> summarize(
      Map<ResourceId, List<KeyValue>> resources, Optional<String> next) {
    Map<ResourceId, QueueSnapshot> queues = new LinkedHashMap<>();
    resources.forEach((resource, stored) -> {
      if (pattern.matches(resource.name())) {
        queues.put(resource, new QueueLayout(cluster.keys(), resource).snapshot(stored));
      }
    });
    return new QueueInspector(cluster, deadlineNanos).page(queues, next);
  }
}
