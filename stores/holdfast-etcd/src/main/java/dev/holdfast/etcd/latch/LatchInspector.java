package dev.holdfast.etcd.latch;

import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.LatchValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Inspects and lists open latches: count-down latches whose count is above zero. */
public final class LatchInspector {

  /**
   * Stays below etcd's default limit of 128 operations per transaction. Each key on a page may
   * belong to a different latch, and each latch needs one operation to read its count.
   */
  private static final int KEYS_PER_PAGE = 100;

  private final Cluster cluster;
  private final long deadlineNanos;

  public LatchInspector(Cluster cluster) {
    this.cluster = cluster;
    this.deadlineNanos = cluster.rpcClient().deadline();
  }

  /** Inspects one latch. */
  public CompletableFuture<LockView> view(ResourceId latch) {
    return cluster
        .rpcClient()
        .callWithRetry(Rpcs.read(LatchSnapshot.reads(cluster.keys().latch(latch))), deadlineNanos)
        .thenApply(
            response -> view(latch, LatchSnapshot.of(response.results(), 0).state().count()));
  }

  private static LockView view(ResourceId latch, long count) {
    return new LockView(latch.name(), LockKind.LATCH, count, List.of(), List.of());
  }

  /** Lists a page of open latches, starting at the cursor's key. */
  public CompletableFuture<ListPage> page(NamePattern pattern, String cursor) {
    KeyRange all = cluster.keys().rangeOf(ResourceKind.LATCH);
    return cluster
        .rpcClient()
        .callWithRetry(
            Rpcs.read(Op.getRange(new KeyRange(cursor, all.end()), KEYS_PER_PAGE)), deadlineNanos)
        .thenCompose(response -> page(pattern, response.results().get(0)));
  }

  private CompletableFuture<ListPage> page(NamePattern pattern, OpResult found) {
    Map<ResourceId, LatchValue> openLatches = new LinkedHashMap<>();
    ResourceId lastLatch = null;
    for (KeyValue stored : found.keys()) {
      lastLatch = cluster.keys().resourceOf(ResourceKind.LATCH, stored.key());
      // A latch's state key sorts first among its keys, so it is on the first page that contains
      // the latch.
      if (stored.key().equals(cluster.keys().latch(lastLatch).stateKey())
          && pattern.matches(lastLatch.name())) {
        openLatches.put(lastLatch, LatchValue.parse(stored.value()));
      }
    }
    Optional<String> next =
        lastLatch == null || found.count() <= found.keys().size()
            ? Optional.empty()
            : Optional.of(cluster.keys().rangeOf(lastLatch).end());
    if (openLatches.isEmpty()) {
      return CompletableFuture.completedFuture(new ListPage(List.of(), next));
    }
    List<Op> counts = new ArrayList<>();
    openLatches
        .keySet()
        .forEach(latch -> counts.add(Op.count(cluster.keys().latch(latch).countDownKeys())));
    return cluster
        .rpcClient()
        .readEach(counts, deadlineNanos)
        .thenApply(response -> new ListPage(summaries(openLatches, response), next));
  }

  private static List<LockSummary> summaries(
      Map<ResourceId, LatchValue> openLatches, List<OpResult> countDowns) {
    List<LockSummary> summaries = new ArrayList<>();
    int index = 0;
    for (Map.Entry<ResourceId, LatchValue> latch : openLatches.entrySet()) {
      LockView view =
          view(latch.getKey(), latch.getValue().count() - countDowns.get(index).count());
      if (view.inUse()) {
        summaries.add(LockSummary.of(view));
      }
      index++;
    }
    return summaries;
  }
}
