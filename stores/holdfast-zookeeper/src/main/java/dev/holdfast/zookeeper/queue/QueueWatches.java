package dev.holdfast.zookeeper.queue;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.EntryStore.Observer;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;

/**
 * Keeps a {@link QueueWatch} for each lock or semaphore on which a session waits, and routes
 * ZooKeeper's watch events to it.
 *
 * <p>Thread-safe: state changes only in tasks of the serial executor. All nodes share one watcher
 * object, so that cancelled waits do not accumulate watchers in the Apache client.
 */
final class QueueWatches implements Watcher {
  private final SessionCalls calls;
  private final Serial serial = new Serial();
  // Long queues are listed one at a time, because each reply may be as large as jute.maxbuffer.
  private final CallLimiter longListings = new CallLimiter(1);
  // A path can have several watches: in Curator's layout, "a" and "/a" are the same lock.
  private final Map<String, Map<ResourceId, QueueWatch>> byPath = new ConcurrentHashMap<>();

  QueueWatches(SessionCalls calls) {
    this.calls = calls;
  }

  void add(ResourceId resource, QueueEntry waiter, QueueSnapshot snapshot, Observer observer) {
    serial.run(() ->
        byPath
            .computeIfAbsent(NodePaths.parent(waiter.key()), path -> new ConcurrentHashMap<>())
            .computeIfAbsent(
                resource,
                same -> new QueueWatch(calls, serial, longListings, this, resource, observer))
            .add(waiter, snapshot));
  }

  void remove(ResourceId resource, QueueEntry waiter) {
    serial.run(() -> {
      String parent = NodePaths.parent(waiter.key());
      Map<ResourceId, QueueWatch> watches = byPath.getOrDefault(parent, Map.of());
      QueueWatch watch = watches.get(resource);
      if (watch != null && watch.remove(waiter)) {
        watches.remove(resource);
        if (watches.isEmpty()) {
          byPath.remove(parent);
        }
      }
    });
  }

  /** Whether the session waits in a queue that is too long to list for each of its waiters. */
  boolean isLong(ResourceId resource) {
    QueueWatch watch =
        byPath.isEmpty()
            ? null
            : byPath.getOrDefault(calls.paths().of(resource), Map.of()).get(resource);
    return watch != null && watch.isLong();
  }

  @Override
  public void process(WatchedEvent event) {
    if (event.getType() != EventType.None) {
      calls.recordWatchEvent();
      String path = event.getPath();
      serial.run(() ->
          byPath
              .getOrDefault(NodePaths.parent(path), Map.of())
              .values()
              .forEach(watch -> watch.onNodeEvent(path, event.getType())));
    }
  }
}
