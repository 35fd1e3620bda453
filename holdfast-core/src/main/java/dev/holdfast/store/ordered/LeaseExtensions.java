package dev.holdfast.store.ordered;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Extends the lease times of one session's holders by rewriting their entries. A waiter deletes an
 * entry only if it is unchanged, and restarts its countdown otherwise: see {@link LeaseExpiry}.
 * Thread-safe.
 */
final class LeaseExtensions {

  private record Extension(Duration leaseTime, long startMillis, long endNanos) {}

  private final OrderedSession session;
  private final LeaseExpiry expiry;
  // The extension of each request that ends last. Every attempt applies this one, so that a slow
  // attempt cannot undo a later one.
  private final Map<RequestId, Extension> longest = new ConcurrentHashMap<>();

  LeaseExtensions(OrderedSession session, LeaseExpiry expiry) {
    this.session = session;
    this.expiry = expiry;
  }

  CompletableFuture<HoldAnswer> extend(ResourceId resource, RequestId id, Duration leaseTime) {
    TimeSource time = session.context.time();
    Extension own = new Extension(leaseTime, time.wallMillis(), time.nanos() + leaseTime.toNanos());
    longest.merge(id, own, (one, other) -> one.endNanos() - other.endNanos() > 0 ? one : other);
    return session
        .updateHolderValue(
            resource,
            id,
            value -> {
              Extension extension = longest.getOrDefault(id, own);
              return value.withLeaseTime(extension.leaseTime(), extension.startMillis());
            })
        .thenApply(entry -> {
          entry.ifPresent(holder -> postponeDeletion(resource, holder));
          return entry.isPresent() ? HoldAnswer.STORED : HoldAnswer.NOT_HOLDING;
        })
        .whenComplete((answer, failure) -> {
          if (session.grantedEntry(id).isEmpty()) {
            forget(id);
            expiry.cancel(id);
          }
        });
  }

  /**
   * The earlier deletion may have started by now. In that case the holder's own deadline has passed
   * too, and it ignores the result.
   */
  private void postponeDeletion(ResourceId resource, QueueEntry holder) {
    longest.computeIfPresent(
        holder.id(),
        (id, extension) -> {
          expiry.postponeOwn(resource, holder, extension.leaseTime());
          return extension;
        });
  }

  void forget(RequestId id) {
    longest.remove(id);
  }

  void clear() {
    longest.clear();
  }
}
