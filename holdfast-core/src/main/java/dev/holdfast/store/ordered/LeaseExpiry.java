package dev.holdfast.store.ordered;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.CallLimiter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Deletes a holder's queue entry once its lease time has passed, which etcd and ZooKeeper cannot do
 * themselves. The holder's client deletes its own entry, and waiting clients also delete it in case
 * the holder is paused. Both timers start later than the holder's own countdown, so the holder
 * treats its lease as expired before the entry disappears. Thread-safe.
 */
final class LeaseExpiry {
  private static final Duration LEASE_TIME_MAX = Duration.ofDays(36_500);
  private static final long SLACK_NANOS = Duration.ofMillis(50).toNanos();
  private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  private record Deletion(QueueEntry entry, Scheduler.Timer timer) {}

  private final EntryStore store;
  private final Scheduler scheduler;
  private final CallLimiter backgroundCalls;
  private final Map<RequestId, Deletion> deletions = new ConcurrentHashMap<>();

  LeaseExpiry(EntryStore store, Scheduler scheduler, CallLimiter backgroundCalls) {
    this.store = store;
    this.scheduler = scheduler;
    this.backgroundCalls = backgroundCalls;
  }

  /** Schedules the deletion of an entry of this session, once. */
  void expireOwn(ResourceId resource, QueueEntry entry, Duration leaseTime) {
    deletions.computeIfAbsent(entry.id(), id -> scheduleOwn(resource, entry, leaseTime));
  }

  /** Replaces the deletion of an entry of this session, whose lease time was extended. */
  void postponeOwn(ResourceId resource, QueueEntry entry, Duration leaseTime) {
    Deletion replaced = deletions.put(entry.id(), scheduleOwn(resource, entry, leaseTime));
    if (replaced != null) {
      replaced.timer().cancel();
    }
  }

  private Deletion scheduleOwn(ResourceId resource, QueueEntry entry, Duration leaseTime) {
    return schedule(
        entry, cappedNanos(leaseTime), () -> store.delete(resource, entry, store.deadline()));
  }

  /**
   * Schedules a deletion for each holder that has a lease time. Cancels the deletions of entries
   * that are no longer holders.
   */
  void expireHolders(List<QueueEntry> holders) {
    Set<RequestId> stale = new HashSet<>(deletions.keySet());
    for (QueueEntry holder : holders) {
      stale.remove(holder.id());
      Deletion scheduled = deletions.get(holder.id());
      if (holder.isLoaded() && (scheduled == null || !scheduled.entry().equals(holder))) {
        cancel(holder.id());
        holder
            .value()
            .leaseTime()
            .ifPresent(leaseTime -> expireObservedHolder(holder, cappedNanos(leaseTime)));
      }
    }
    stale.forEach(this::cancel);
  }

  private void expireObservedHolder(QueueEntry holder, long leaseNanos) {
    // The margin covers a local clock that runs faster than the holder's.
    long delayNanos = leaseNanos + leaseNanos / 50 + SLACK_NANOS;
    deletions.put(
        holder.id(),
        schedule(holder, delayNanos, () -> store.deleteIfUnchanged(holder, store.deadline())));
  }

  private Deletion schedule(QueueEntry entry, long nanos, Supplier<CompletableFuture<?>> delete) {
    return new Deletion(entry, scheduler.schedule(() -> runDeletion(entry, delete), nanos));
  }

  private void runDeletion(QueueEntry entry, Supplier<CompletableFuture<?>> delete) {
    backgroundCalls
        .submit(() ->
            deletions.containsKey(entry.id())
                ? delete.get().thenRun(() -> {})
                : CompletableFuture.<Void>completedFuture(null))
        .exceptionally(failure -> {
          deletions.computeIfPresent(
              entry.id(),
              (id, scheduled) ->
                  scheduled.entry().equals(entry) && !SessionGoneException.isCauseOf(failure)
                      ? schedule(entry, RETRY_NANOS, delete)
                      : scheduled);
          return null;
        });
  }

  private static long cappedNanos(Duration leaseTime) {
    return (leaseTime.compareTo(LEASE_TIME_MAX) > 0 ? LEASE_TIME_MAX : leaseTime).toNanos();
  }

  void cancel(RequestId id) {
    Deletion deletion = deletions.remove(id);
    if (deletion != null) {
      deletion.timer().cancel();
    }
  }

  void cancelAll() {
    deletions.keySet().forEach(this::cancel);
  }
}
