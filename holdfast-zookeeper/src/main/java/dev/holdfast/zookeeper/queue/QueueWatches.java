package dev.holdfast.zookeeper.queue;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.EntryStore.Observer;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.Calls;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.jspecify.annotations.Nullable;

/**
 * Watches the nodes that block a session's waiters. Grants are FIFO, so only its oldest waiter in
 * each queue needs watches.
 *
 * <p>Any thread may call. All state is confined to tasks of the serial. One watcher object serves
 * all nodes, so that abandoned waits do not accumulate in the client.
 */
final class QueueWatches implements Watcher {
  private static final long RETRY_NANOS = Duration.ofMillis(200).toNanos();

  private final Calls calls;
  private final Serial serial = new Serial();
  // Several per path: in Curator's layout, "a" and "/a" are the same lock.
  private final Map<String, Map<ResourceId, Watch>> byPath = new HashMap<>();

  QueueWatches(Calls calls) {
    this.calls = calls;
  }

  void add(ResourceId resource, QueueEntry waiter, QueueSnapshot seen, Observer observer) {
    serial.run(
        () -> {
          Watch watch =
              byPath
                  .computeIfAbsent(NodePaths.parent(waiter.key()), path -> new HashMap<>())
                  .computeIfAbsent(resource, same -> new Watch(resource, observer));
          watch.waiters.put(waiter.id(), waiter);
          watch.follow(seen);
        });
  }

  void remove(ResourceId resource, QueueEntry waiter) {
    serial.run(
        () ->
            byPath.computeIfPresent(
                NodePaths.parent(waiter.key()),
                (path, watches) -> {
                  watches.computeIfPresent(
                      resource, (same, watch) -> watch.remove(waiter) ? null : watch);
                  return watches.isEmpty() ? null : watches;
                }));
  }

  @Override
  public void process(WatchedEvent event) {
    if (event.getType() != EventType.None) {
      String path = event.getPath();
      serial.run(
          () ->
              byPath
                  .getOrDefault(NodePaths.parent(path), Map.of())
                  .values()
                  .forEach(watch -> watch.changed(path, event.getType())));
    }
  }

  /**
   * The entries of which one must change before a waiter can hold: a writer's predecessor, or the
   * last writer ahead of a reader. Permits can come from any holder, or from the first waiter
   * giving up.
   */
  private static List<QueueEntry> blockers(ResourceId resource, QueueSnapshot queue, int index) {
    List<QueueEntry> ahead = new ArrayList<>(queue.holders());
    ahead.addAll(queue.waiters().subList(0, index));
    boolean exclusive = QueueReader.isExclusive(resource, queue.waiters().get(index));
    for (int i = ahead.size() - 1; i >= 0; i--) {
      if (exclusive || QueueReader.isExclusive(resource, ahead.get(i))) {
        // Next in line, it must see the lease times of all holders.
        return index == 0 ? ahead : List.of(ahead.get(i));
      }
    }
    ahead.add(queue.waiters().get(index));
    return ahead.subList(0, queue.holders().size() + 1);
  }

  /** The waiters for one resource. Discarded with the last of them. */
  private final class Watch {
    final Map<RequestId, QueueEntry> waiters = new HashMap<>();
    private final ResourceId resource;
    private final Observer observer;
    // The reads that have set a watch. Each result is current until that watch fires.
    private final Map<String, CompletableFuture<Optional<Node>>> armed = new HashMap<>();
    private @Nullable ReleaseSignal signal;
    private boolean listing;
    private boolean outdated;
    private Scheduler.Timer holdTimer = () -> {};
    private Scheduler.Timer retryTimer = () -> {};

    Watch(ResourceId resource, Observer observer) {
      this.resource = resource;
      this.observer = observer;
    }

    /** Returns whether that was the last waiter. */
    boolean remove(QueueEntry waiter) {
      waiters.remove(waiter.id());
      if (signal != null && signal.waiter().id().equals(waiter.id())) {
        cancelSignal();
      }
      if (waiters.isEmpty()) {
        holdTimer.cancel();
        retryTimer.cancel();
      }
      relist();
      return waiters.isEmpty();
    }

    void changed(String path, EventType type) {
      ReleaseSignal expected = signal;
      if (type == EventType.NodeCreated && expected != null && expected.marker().equals(path)) {
        signal = null;
        armed.remove(expected.predecessor());
        // Not current: the signal does not show that the waiter's own node still exists.
        observer.onQueue(expected.queue(), false);
      } else if (armed.remove(path) != null) {
        relist();
      }
    }

    /**
     * Reports a queue and watches its blockers. If it is outdated, setting the watches shows that.
     */
    void follow(QueueSnapshot queue) {
      observer.onQueue(queue, true);
      for (int i = 0; i < queue.waiters().size(); i++) {
        QueueEntry own = waiters.get(queue.waiters().get(i).id());
        if (own != null) {
          // Only a request that had to wait signals its release.
          if (i > 0 && !queue.partial() && own.isSame(queue.waiters().get(i))) {
            awaitSignal(queue.waiters().get(i - 1), own);
          }
          blockers(resource, queue, i)
              .forEach(entry -> arm(entry.key(), node -> matches(entry, node)));
          queue
              .permits()
              .ifPresent(
                  permits ->
                      arm(
                          calls.paths().permits(resource),
                          node -> QueueListing.permitsOf(node).equals(permits)));
          awaitHolds(queue);
          return;
        }
      }
    }

    private void awaitSignal(QueueEntry predecessor, QueueEntry waiter) {
      ReleaseSignal next = new ReleaseSignal(predecessor.key(), waiter);
      if (!calls.paths().curator()
          && QueueReader.isExclusive(resource, predecessor)
          && QueueReader.isExclusive(resource, waiter)
          && !next.equals(signal)) {
        cancelSignal();
        signal = next;
        calls.watchCreation(next.marker(), QueueWatches.this);
      }
    }

    private void cancelSignal() {
      if (signal != null) {
        calls.unwatchCreation(signal.marker());
        signal = null;
      }
    }

    private void awaitHolds(QueueSnapshot queue) {
      long end = Long.MAX_VALUE;
      for (QueueEntry holder : queue.holders()) {
        if (holder.owner() == 0) {
          end = Math.min(end, MinimumHolds.end(holder.text()));
        }
      }
      if (end != Long.MAX_VALUE) {
        holdTimer.cancel();
        holdTimer = relistIn(calls.clock().nanosUntil(end));
      }
    }

    /** Whether a node's data adds nothing to what the queue was derived from. */
    private boolean matches(QueueEntry entry, Node node) {
      return entry.isLoaded()
          ? entry.version() == node.version()
          : node.version() == 0 && resource.kind() == ResourceKind.LOCK;
    }

    private void arm(String path, Predicate<Node> expected) {
      CompletableFuture<Optional<Node>> read =
          armed.computeIfAbsent(path, same -> calls.get(path, QueueWatches.this, calls.deadline()));
      var unused =
          read.whenComplete(
              (node, failure) ->
                  serial.run(
                      () -> {
                        if (failure != null || node.isEmpty()) {
                          armed.remove(path, read);
                        }
                        if (failure != null) {
                          retry();
                        } else if (node.filter(expected).isEmpty()) {
                          relist();
                        }
                      }));
    }

    private void relist() {
      outdated = listing;
      if (listing || waiters.isEmpty()) {
        return;
      }
      listing = true;
      Map<String, Node> known = new HashMap<>();
      armed.forEach(
          (path, read) ->
              read.exceptionally(failure -> Optional.empty())
                  .getNow(Optional.empty())
                  .ifPresent(node -> known.put(path, node)));
      List<QueueEntry> expected = List.copyOf(waiters.values());
      QueueReader reader = new QueueReader(calls, resource, calls.deadline());
      var unused =
          reader
              .list()
              .thenCompose(names -> reader.resolve(names, known, null))
              .whenComplete((queue, failure) -> serial.run(() -> listed(queue, expected)));
    }

    private void listed(@Nullable QueueSnapshot queue, List<QueueEntry> expected) {
      listing = false;
      if (queue == null) {
        retry();
        return;
      }
      follow(queue);
      Set<String> viable = new HashSet<>();
      queue.holders().forEach(entry -> viable.add(entry.key()));
      for (QueueEntry entry : queue.waiters()) {
        if (!queue.isUnsatisfiable(entry.units())) {
          viable.add(entry.key());
        }
      }
      for (QueueEntry waiter : expected) {
        if (!viable.contains(waiter.key())) {
          observer.onDeleted(waiter, queue);
        }
      }
      if (outdated) {
        relist();
      }
    }

    private void retry() {
      retryTimer.cancel();
      if (!waiters.isEmpty()) {
        retryTimer = relistIn(RETRY_NANOS);
      }
    }

    private Scheduler.Timer relistIn(long nanos) {
      return calls.context().scheduler().schedule(() -> serial.run(this::relist), nanos);
    }
  }
}
