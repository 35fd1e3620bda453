package dev.holdfast.etcd.hold;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.QueueEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Implements a session's minimum holds in the concurrency layout (the key layout of {@code etcdctl
 * lock}). A minimum hold keeps a lock held for a minimum time, even after its release. A key in
 * that layout is named after its lease and cannot move to another lease, so a minimum hold is a
 * second key that queues behind its holder. That key cannot overtake earlier waiters; if there are
 * any, {@link #set} returns {@code UNSUPPORTED}, and the client's lock engine must also delay the
 * release.
 *
 * <p>Calls for one request never overlap, so its list of leases needs no synchronization.
 */
public final class QueuedMinimumHolds {

  private final Cluster cluster;
  private final OrderedSession session;
  // For each request, the etcd leases to which its minimum-hold key may be attached. A lease is
  // listed even if the outcome of its write is unknown.
  private final Map<RequestId, List<Long>> holdLeases = new ConcurrentHashMap<>();

  public QueuedMinimumHolds(Cluster cluster, OrderedSession session) {
    this.cluster = cluster;
    this.session = session;
  }

  /** Sets or replaces the minimum hold time of a granted request. */
  public CompletableFuture<HoldAnswer> set(ResourceId resource, RequestId id, Duration minimum) {
    MinimumHoldLeases leases = new MinimumHoldLeases(cluster, cluster.rpcClient().deadline());
    List<Long> requestLeases = holdLeases.computeIfAbsent(id, first -> new ArrayList<>());
    List<Long> replaced = List.copyOf(requestLeases);
    CompletableFuture<HoldAnswer> stored =
        minimum.isZero()
            ? CompletableFuture.completedFuture(HoldAnswer.STORED)
            : session
                .readHolderEntry(resource, id, cluster.rpcClient().deadline())
                .thenCompose(holder ->
                    holder.isEmpty()
                        ? CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING)
                        : leases.withNewLease(
                            minimum,
                            lease -> {
                              requestLeases.add(lease);
                              return enqueue(leases, resource, holder.get(), lease, minimum);
                            }));
    for (Long lease : replaced) {
      stored =
          stored.thenCompose(answer ->
              leases.revoke(lease).thenAccept(requestLeases::remove).thenApply(revoked -> answer));
    }
    return stored;
  }

  private CompletableFuture<HoldAnswer> enqueue(
      MinimumHoldLeases leases,
      ResourceId resource,
      QueueEntry holder,
      long lease,
      Duration minimum) {
    leases.scheduleCleanup(minimum, cleanupLeases -> cleanupLeases.revoke(lease));
    QueueLayout layout = new QueueLayout(cluster.keys(), resource);
    EntryValue value =
        holder
            .value()
            .minimumHoldOnly(
                holder.sequence(), cluster.context().time().wallMillis() + minimum.toMillis());
    Op put = Op.put(cluster.keys().requestKey(resource, lease, 0), value.format(), lease);
    return leases
        .call(
            Rpcs.txn(
                List.of(Compare.createdAt(holder.key(), holder.sequence())),
                layout.fullRead(put),
                List.of()))
        .thenApply(response -> {
          if (!response.succeeded()) {
            return HoldAnswer.NOT_HOLDING;
          }
          // Entries without an owner are minimum holds; any other entry is a real waiter.
          boolean isNextInQueue =
              layout.snapshot(response.results(), 1).waiters().stream()
                  .allMatch(entry -> entry.owner() == 0);
          return isNextInQueue ? HoldAnswer.STORED : HoldAnswer.UNSUPPORTED;
        });
  }

  /** Stops tracking a finished request; its minimum hold remains in etcd. */
  public void forget(RequestId id) {
    holdLeases.remove(id);
  }
}
