package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.EntryText;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The minimum holds of a session in the shared layout. A key there is named after its lease and
 * cannot move to another, so a hold is a second entry that queues behind its holder. It cannot
 * overtake earlier waiters; if there are any, the engine has to delay the release too.
 *
 * <p>Calls about one request come one at a time, and only they touch its list.
 */
final class QueuedHolds {

  private final Parts parts;
  private final EtcdSession session;
  // The leases under which a request may have a hold, also where the write had no answer.
  private final Map<RequestId, List<Long>> written = new ConcurrentHashMap<>();

  QueuedHolds(Parts parts, EtcdSession session) {
    this.parts = parts;
    this.session = session;
  }

  CompletableFuture<HoldAnswer> set(ResourceId resource, RequestId id, Duration minimum) {
    HoldLeases leases = new HoldLeases(parts, parts.calls().deadline());
    List<Long> own = written.computeIfAbsent(id, first -> new ArrayList<>());
    List<Long> replaced = List.copyOf(own);
    CompletableFuture<HoldAnswer> stored =
        minimum.isZero()
            ? CompletableFuture.completedFuture(HoldAnswer.STORED)
            : new HeldEntry(parts, session, resource, id)
                .read()
                .thenCompose(
                    holder ->
                        holder.isEmpty()
                            ? CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING)
                            : leases.withLease(
                                minimum,
                                lease -> {
                                  own.add(lease);
                                  return enqueue(leases, resource, holder.get(), lease, minimum);
                                }));
    for (Long lease : replaced) {
      stored =
          stored.thenCompose(
              answer -> leases.revoke(lease).thenAccept(own::remove).thenApply(revoked -> answer));
    }
    return stored;
  }

  private CompletableFuture<HoldAnswer> enqueue(
      HoldLeases leases, ResourceId resource, Entry holder, long lease, Duration minimum) {
    leases.after(minimum, later -> later.revoke(lease));
    Look look = new Look(parts, resource);
    EntryText text =
        holder
            .text()
            .holdOnly(
                holder.createRevision(), parts.context.time().wallMillis() + minimum.toMillis());
    Op put = Op.put(parts.keys.request(resource, lease, 0), text.format(), lease);
    return leases
        .call(
            Rpcs.txn(
                List.of(Compare.createdAt(holder.key(), holder.createRevision())),
                look.whole(put),
                List.of()))
        .thenApply(
            answer -> {
              if (!answer.held()) {
                return HoldAnswer.NOT_HOLDING;
              }
              boolean next =
                  look.line(answer.steps(), 1).waiters().stream()
                      .allMatch(entry -> entry.owner() == 0);
              return next ? HoldAnswer.STORED : HoldAnswer.UNSUPPORTED;
            });
  }

  void forget(RequestId id) {
    written.remove(id);
  }
}
