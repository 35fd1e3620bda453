package dev.holdfast.store.ordered;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.Futures;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Assigns a sequence to each of a session's holders, once, although both a watch and a poll may
 * grant it. The offset is stored in the entry first, so that other clients can inspect and revoke
 * the grant. Thread-safe: the map changes only through its atomic methods.
 */
final class GrantSequences {

  private record Assignment(QueueEntry entry, CompletableFuture<Long> sequence) {}

  private final OrderedSession session;
  private final CallLimiter backgroundCalls;
  private final Map<RequestId, Assignment> assignments = new ConcurrentHashMap<>();

  GrantSequences(OrderedSession session, CallLimiter backgroundCalls) {
    this.session = session;
    this.backgroundCalls = backgroundCalls;
  }

  /**
   * Returns a holder's sequence. A failed assignment starts over at the next call.
   *
   * @param floor the floor, if it was read atomically with a queue in which the entry holds
   * @param heldAt a revision at which the entry held; 0 if unknown
   */
  CompletableFuture<Long> of(
      ResourceId resource, QueueEntry holder, Optional<FloorValue> floor, long heldAt) {
    Assignment fresh = new Assignment(holder, new CompletableFuture<>());
    Assignment current =
        assignments.compute(
            holder.id(),
            (id, known) ->
                known != null
                        && known.entry().isSame(holder)
                        && !known.sequence().isCompletedExceptionally()
                    ? known
                    : fresh);
    if (current.equals(fresh)) {
      Futures.forward(() -> assign(resource, holder, floor, heldAt), fresh.sequence());
    }
    if (session.table.entry(holder.id()).isEmpty()) {
      // A concurrent release has already called forget().
      assignments.remove(holder.id(), current);
    }
    return current.sequence().copy();
  }

  private CompletableFuture<Long> assign(
      ResourceId resource, QueueEntry holder, Optional<FloorValue> known, long heldAt) {
    SequenceFloor floor = session.store.floor();
    boolean exclusive = resource.kind() == ResourceKind.LOCK && holder.units() == Request.ALL;
    return known
        .map(CompletableFuture::completedFuture)
        .orElseGet(() -> floor.readFor(heldAt))
        .thenCompose(seen -> floor.offsetFor(holder, exclusive, seen))
        .thenCompose(offset ->
            offset == holder.value().offset()
                ? completedFuture(offset)
                : backgroundCalls.submit(() -> store(resource, holder, offset)))
        .thenApply(offset -> holder.sequence() + offset);
  }

  /** Fails if the entry is gone, because its successor may then have used a lower offset. */
  private CompletableFuture<Long> store(ResourceId resource, QueueEntry holder, long offset) {
    return session
        .updateHolderValue(resource, holder.id(), value -> value.withOffset(offset))
        .thenApply(entry ->
            entry
                .filter(holder::isSame)
                .map(stored -> offset)
                .orElseThrow(() -> session.store.tooManyConflicts(resource)));
  }

  void forget(RequestId id) {
    assignments.remove(id);
  }

  void clear() {
    assignments.clear();
  }
}
