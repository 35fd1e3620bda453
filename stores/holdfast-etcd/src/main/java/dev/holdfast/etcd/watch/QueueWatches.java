package dev.holdfast.etcd.watch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.EntryStore;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The etcd watches of one session, one for each lock or semaphore that it waits for. An idle watch
 * stays open for a few seconds, so that the next waiter can reuse it. Thread-safe: state changes
 * only on the serial executor.
 */
public final class QueueWatches {
  private static final long SWEEP_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  private final Cluster cluster;
  private final Serial serial = new Serial();
  private final Map<ResourceId, QueueWatch> watches = new ConcurrentHashMap<>();

  public QueueWatches(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Adds a waiter; idempotent. */
  public void add(
      QueueLayout layout, QueueEntry waiter, QueueSnapshot snapshot, EntryStore.Observer observer) {
    serial.run(() -> {
      QueueWatch watch = watches.get(layout.resource());
      if (watch == null) {
        watch = new QueueWatch(cluster, layout, serial, observer);
        watches.put(layout.resource(), watch);
        closeWhenIdle(layout.resource(), watch);
      }
      watch.add(waiter, snapshot, observer);
    });
  }

  /** Removes a waiter. */
  public void remove(ResourceId resource, RequestId id) {
    serial.run(
        () -> Optional.ofNullable(watches.get(resource)).ifPresent(watch -> watch.remove(id)));
  }

  /** Whether a queue is known to be too long to read each time a waiter polls its position. */
  public boolean isLongQueue(ResourceId resource) {
    QueueWatch watch = watches.get(resource);
    return watch != null && watch.isLongQueue();
  }

  private void closeWhenIdle(ResourceId resource, QueueWatch watch) {
    Runnable check =
        () -> {
          if (watch.cancelUnusedWatches()) {
            watches.remove(resource);
          } else {
            closeWhenIdle(resource, watch);
          }
        };
    cluster.schedule(() -> serial.run(check), SWEEP_INTERVAL_NANOS);
  }
}
