package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.latch.LatchWatch.Waiter;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A client's state for count-down latches: one watch per awaited latch, and the etcd lease that
 * retains the results of completed latches. Thread-safe.
 */
public final class Latches {

  private final Cluster cluster;
  private final RetentionLease retention;
  private final Map<ResourceId, LatchWatch> watches = new ConcurrentHashMap<>();

  public Latches(Cluster cluster) {
    this.cluster = cluster;
    this.retention = new RetentionLease(cluster);
  }

  CompletableFuture<Boolean> completeRound(
      ResourceId latch, LatchSnapshot snapshot, long deadlineNanos) {
    return new RoundCompletion(cluster, retention, latch, deadlineNanos).write(snapshot);
  }

  /** Adds a waiter; idempotent. */
  void addWaiter(ResourceId latch, Waiter waiter) {
    watches.computeIfAbsent(latch, key -> new LatchWatch(cluster, this, key)).addWaiter(waiter);
  }

  void removeWaiter(ResourceId latch, RequestId id) {
    LatchWatch watch = watches.get(latch);
    if (watch != null) {
      watch.removeWaiters(waiter -> waiter.id().equals(id));
    }
  }

  /** Removes the waiters of a session. */
  public void removeWaiters(long session) {
    watches.values().forEach(watch -> watch.removeWaiters(waiter -> waiter.session() == session));
  }

  void remove(ResourceId latch, LatchWatch watch) {
    watches.remove(latch, watch);
  }
}
