package dev.holdfast.etcd.admin;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists locks in the concurrency layout (the key layout of {@code etcdctl lock}). A scan finds the
 * lock requests: keys that end with the id of their own lease. The queue of each lock is then read
 * separately, because the keys of different locks may be interleaved.
 */
public final class ConcurrencyLayoutLister {

  /** An etcd transaction has at most 128 operations by default. */
  private static final int KEYS_PER_PAGE = 128;

  private final Cluster cluster;
  private final NamePattern pattern;
  private final KeyRange prefixRange;

  public ConcurrencyLayoutLister(Cluster cluster, NamePattern pattern, String prefix) {
    this.cluster = cluster;
    this.pattern = pattern;
    this.prefixRange = KeyRange.startingWith(prefix);
  }

  /** Reads the page that starts at a cursor. */
  public CompletableFuture<ListPage> page(String cursor) {
    KeyRange remainingRange =
        new KeyRange(cursor.isEmpty() ? prefixRange.first() : cursor, prefixRange.end());
    return cluster
        .call(Rpcs.read(Op.getRange(remainingRange, KEYS_PER_PAGE)))
        .thenCompose(response -> page(response.results().get(0)));
  }

  private CompletableFuture<ListPage> page(OpResult rangeResult) {
    List<KeyValue> keys = rangeResult.keys();
    Optional<String> nextCursor =
        rangeResult.count() > keys.size()
            ? Optional.of(keys.get(keys.size() - 1).key() + "\0")
            : Optional.empty();
    List<QueueLayout> locks =
        keys.stream()
            .filter(ConcurrencyLayoutLister::isRequest)
            .map(cluster.keys()::lockOf)
            .distinct()
            .filter(lock -> !lock.name().isEmpty() && pattern.matches(lock.name()))
            .map(lock -> new QueueLayout(cluster.keys(), lock))
            .toList();
    return locks.isEmpty()
        ? CompletableFuture.completedFuture(new ListPage(List.of(), nextCursor))
        : summarize(locks, nextCursor);
  }

  private CompletableFuture<ListPage> summarize(
      List<QueueLayout> locks, Optional<String> nextCursor) {
    QueueInspector inspector = new QueueInspector(cluster, cluster.rpcClient().deadline());
    return cluster
        .rpcClient()
        .readEach(
            locks.stream().map(lock -> Op.getOldest(lock.range(), 0)).toList(),
            cluster.rpcClient().deadline())
        .thenCompose(response -> {
          Map<ResourceId, QueueSnapshot> queues = new LinkedHashMap<>();
          for (QueueLayout lock : locks) {
            queues.put(lock.resource(), lock.snapshot(response, queues.size()));
          }
          return inspector.page(queues, nextCursor);
        });
  }

  /**
   * Whether a key is a lock request. Session keys of the default layout also end with their lease
   * id, but have no request id.
   */
  private static boolean isRequest(KeyValue stored) {
    return stored.lease() != 0
        && stored.key().endsWith("/" + Long.toHexString(stored.lease()))
        && !(EntryValue.isHoldfastFormat(stored.value())
            && EntryValue.parse(stored.value()).request().isEmpty());
  }
}
