package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.EntryStore.Observer;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.jspecify.annotations.Nullable;

/**
 * Watches the nodes that block a session's waiters in one queue. Grants are FIFO, so only the
 * oldest waiter needs watches. When one fires, a short queue is listed again, and a long one is
 * probed: see {@link CachedListing}.
 *
 * <p>Confined to the serial executor of {@link QueueWatches}, and discarded with the last waiter.
 */
final class QueueWatch {
  private static final int SHORT_QUEUE_MAX = 32;
  private static final long RETRY_NANOS = Duration.ofMillis(200).toNanos();
  // A waiter's poll triggers a new listing only if the last one is at least this old.
  private static final long MIN_RELIST_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

  private record ListingResult(QueueListing listing, QueueSnapshot queue) {}

  private final SessionCalls calls;
  private final Serial serial;
  private final CallLimiter longListings;
  private final Watcher watcher;
  private final ResourceId resource;
  private final Observer observer;
  private final Map<RequestId, QueueEntry> waiters = new HashMap<>();
  private final NavigableMap<Long, QueueEntry> bySequence = new TreeMap<>();
  // The reads that have set a watch, by path. Each result stays valid until its watch fires.
  private final Map<String, CompletableFuture<Optional<Node>>> watchedReads = new HashMap<>();
  private @Nullable CachedListing cache;
  private @Nullable ReleaseSignal signal;
  // The waiter whose blockers are watched.
  private @Nullable QueueEntry watchedWaiter;
  private long listedNanos;
  private boolean readInFlight;
  private boolean updateRequested;
  private boolean mustRelist;
  private Scheduler.Timer minimumHoldTimer = () -> {};
  private Scheduler.Timer retryTimer = () -> {};

  // Read by any thread. A stale value only changes the cost of a call.
  private volatile boolean isLong;
  private volatile boolean ended;

  QueueWatch(
      SessionCalls calls,
      Serial serial,
      CallLimiter longListings,
      Watcher watcher,
      ResourceId resource,
      Observer observer) {
    this.calls = calls;
    this.serial = serial;
    this.longListings = longListings;
    this.watcher = watcher;
    this.resource = resource;
    this.observer = observer;
    this.listedNanos = now() - MIN_RELIST_INTERVAL_NANOS;
  }

  boolean isLong() {
    return isLong;
  }

  /**
   * Adds a waiter. If the waiter is already registered, the call is a poll and may trigger a new
   * listing.
   */
  void add(QueueEntry waiter, QueueSnapshot snapshot) {
    QueueEntry before = waiters.put(waiter.id(), waiter);
    if (before != null) {
      bySequence.remove(before.sequence());
    }
    bySequence.put(waiter.sequence(), waiter);
    if (!snapshot.isUnread()) {
      updateIsLong(snapshot);
      reportAndWatch(snapshot, true, !snapshot.partial());
    } else if (before != null && now() - listedNanos >= MIN_RELIST_INTERVAL_NANOS) {
      listedNanos = now();
      relist();
    } else if (watchedWaiter == null || waiter.sequence() < watchedWaiter.sequence()) {
      update();
    }
  }

  /** Removes a waiter, and returns whether it was the last one. */
  boolean remove(QueueEntry waiter) {
    QueueEntry removed = waiters.remove(waiter.id());
    if (removed != null) {
      bySequence.remove(removed.sequence());
    }
    if (signal != null && signal.waiter().id().equals(waiter.id())) {
      cancelSignal();
    }
    if (waiters.isEmpty()) {
      ended = true;
      minimumHoldTimer.cancel();
      retryTimer.cancel();
    } else if (watchedWaiter == null || waiter.sequence() <= watchedWaiter.sequence()) {
      update();
    }
    return ended;
  }

  void onNodeEvent(String path, EventType type) {
    ReleaseSignal expected = signal;
    if (type == EventType.NodeCreated && expected != null && expected.markerPath().equals(path)) {
      signal = null;
      watchedReads.remove(expected.predecessor());
      markPossiblyDeleted(expected.predecessor());
      // The snapshot is flagged as possibly outdated, because the release signal does not prove
      // that the waiter's own node still exists.
      observer.onQueue(expected.queueAfterRelease(), false);
    } else if (watchedReads.remove(path) != null) {
      markPossiblyDeleted(path);
      update();
    }
  }

  private void markPossiblyDeleted(String path) {
    if (cache != null) {
      cache.markPossiblyDeleted(path);
    }
  }

  private void updateIsLong(QueueSnapshot queue) {

    isLong = queue.holders().size() + queue.waiters().size() > SHORT_QUEUE_MAX;
  }

  /**
   * Reports a snapshot to the observer, and watches the entries that block the oldest waiter. If
   * the snapshot is outdated, the reads that set the watches detect this and trigger an update.
   *
   * @param contiguous whether no entry is missing between the entries of the snapshot
   */
  private void reportAndWatch(QueueSnapshot queue, boolean upToDate, boolean contiguous) {
    observer.onQueue(queue, upToDate);
    watchedWaiter = null;
    int index = 0;
    while (index < queue.waiters().size() && !isOwn(queue.waiters().get(index))) {
      index++;
    }
    if (index < queue.waiters().size()) {
      QueueEntry listed = queue.waiters().get(index);
      QueueEntry own = waiters.getOrDefault(listed.id(), listed);
      watchedWaiter = own;
      // Only a holder that had to wait sends a release signal, so the predecessor must be a waiter.
      if (index > 0 && contiguous && own.isSame(listed)) {
        watchReleaseSignal(queue.waiters().get(index - 1), own);
      }
    } else if (!upToDate && queue.permits().isPresent() && !queue.waiters().isEmpty()) {
      // This session's waiters are beyond the loaded head of a semaphore's queue. All waiters of a
      // semaphore have the same blockers, so watch the blockers of the first waiter.
      watchedWaiter = bySequence.firstEntry().getValue();
      index = 0;
    } else {
      return;
    }
    blockers(queue, index).forEach(entry -> watchNode(entry.key(), node -> matches(entry, node)));
    queue
        .permits()
        .ifPresent(permits ->
            watchNode(
                calls.paths().permits(resource),
                node -> QueueListing.permitsOf(node).equals(permits)));
    scheduleMinimumHoldExpiry(queue);
  }

  private boolean isOwn(QueueEntry entry) {
    return waiters.containsKey(entry.id());
  }

  /**
   * Returns the entries that block a waiter; at least one must change before the waiter can
   * acquire. A writer is blocked by its predecessor, and a reader by the last writer ahead of it. A
   * semaphore's waiter may be unblocked by any holder, or by the cancellation of the first waiter.
   */
  private List<QueueEntry> blockers(QueueSnapshot queue, int index) {
    List<QueueEntry> ahead = new ArrayList<>(queue.holders());
    ahead.addAll(queue.waiters().subList(0, index));
    boolean exclusive = QueueReader.isExclusive(resource, queue.waiters().get(index));
    for (int i = ahead.size() - 1; i >= 0; i--) {
      if (exclusive || QueueReader.isExclusive(resource, ahead.get(i))) {
        // The first waiter watches all holders, because it needs their lease times.
        return index == 0 ? ahead : List.of(ahead.get(i));
      }
    }
    // No exclusive request is involved: return all holders and the first waiter.
    ahead.add(queue.waiters().get(index));
    return ahead.subList(0, queue.holders().size() + 1);
  }

  private void watchReleaseSignal(QueueEntry predecessor, QueueEntry waiter) {
    ReleaseSignal next = new ReleaseSignal(predecessor.key(), waiter);
    if (!calls.paths().curatorLayout()
        && QueueReader.isExclusive(resource, predecessor)
        && QueueReader.isExclusive(resource, waiter)
        && !next.equals(signal)) {
      cancelSignal();
      signal = next;
      calls.watchCreation(next.markerPath(), watcher);
    }
  }

  private void cancelSignal() {
    if (signal != null) {
      calls.unwatchCreation(signal.markerPath());
      signal = null;
    }
  }

  private void scheduleMinimumHoldExpiry(QueueSnapshot queue) {
    long end = Long.MAX_VALUE;
    for (QueueEntry holder : queue.holders()) {
      // An entry without an owner is a minimum hold that has outlived its holder.
      if (holder.owner() == 0) {
        end = Math.min(end, MinimumHolds.endMillis(holder.value()));
      }
    }
    if (end != Long.MAX_VALUE) {
      minimumHoldTimer.cancel();
      minimumHoldTimer = schedule(this::relist, calls.clock().nanosUntil(end));
    }
  }

  /**
   * Whether a node's data is consistent with the entry in the snapshot, so that no update is
   * needed.
   */
  private boolean matches(QueueEntry entry, Node node) {
    return entry.isLoaded()
        ? entry.version() == node.version()
        : node.version() == 0 && resource.kind() == ResourceKind.LOCK;
  }

  /**
   * Watches a node, and reads the queue again if the node is missing or not as {@code expected}.
   */
  private void watchNode(String path, Predicate<Node> expected) {
    CompletableFuture<Optional<Node>> pending = watchedReads.get(path);
    CompletableFuture<Optional<Node>> read =
        pending != null
            ? pending
            : calls.runInBackground(deadlineNanos ->
                ended
                    ? completedFuture(Optional.empty())
                    : calls.get(path, watcher, deadlineNanos));
    watchedReads.put(path, read);
    var _ =
        read.whenComplete((node, failure) ->
            serial.run(() -> {
              if (failure != null) {
                watchedReads.remove(path, read);
                retry();
              } else if (node.isEmpty()) {
                watchedReads.remove(path, read);
                markPossiblyDeleted(path);
                update();
              } else if (!expected.test(node.get())) {
                update();
              }
            }));
  }

  private void relist() {
    mustRelist = true;
    update();
  }

  /** Reads the queue again. If a read is in flight, the next one starts when it completes. */
  private void update() {
    updateRequested = readInFlight;
    if (readInFlight || ended) {
      return;
    }
    readInFlight = true;
    Map<String, Node> loadedNodes = new HashMap<>();
    watchedReads.forEach((path, read) ->
        read.exceptionally(failure -> Optional.empty())
            .getNow(Optional.empty())
            .ifPresent(node -> loadedNodes.put(path, node)));
    // If a lock has only one waiter in this session, a single listing is faster than repeated
    // probes.
    boolean readsRepeatedly = waiters.size() > 1 || resource.kind() == ResourceKind.SEMAPHORE;
    if (cache != null
        && !mustRelist
        && readsRepeatedly
        && cache.covers(bySequence.firstEntry().getValue())) {
      probe(cache, loadedNodes);
    } else {
      list(loadedNodes);
    }
  }

  private void probe(CachedListing cached, Map<String, Node> loadedNodes) {
    CachedListing.Probe probe =
        cached.nextProbe(watchedReads::containsKey, calls.options().maxBuffer() / 4);
    Optional<String> permits =
        resource.kind() == ResourceKind.SEMAPHORE
            ? Optional.of(calls.paths().permits(resource))
            : Optional.empty();
    var _ =
        calls
            .runInBackground(
                deadlineNanos -> calls.findExisting(probe.nodes(), permits, deadlineNanos))
            .whenComplete(
                (found, failure) -> serial.run(() -> onProbed(cached, probe, found, loadedNodes)));
  }

  private void onProbed(
      CachedListing cached,
      CachedListing.Probe probe,
      SessionCalls.@Nullable NodeList found,
      Map<String, Node> loadedNodes) {
    readInFlight = false;
    if (found == null) {
      probe.entries().forEach(cached::markPossiblyDeleted);
      retry();
    } else if (!cached.apply(probe, found)) {
      relist();
    } else if (!ended) {
      boolean needsUpdate = updateRequested || cached.needsAnotherProbe();
      if (cached.covers(bySequence.firstEntry().getValue())) {
        reportAndWatch(cached.snapshot(loadedNodes, this::isOwn), false, true);
      } else {
        needsUpdate = true;
      }
      if (needsUpdate) {
        update();
      }
    }
  }

  private void list(Map<String, Node> loadedNodes) {
    mustRelist = false;
    cache = null;
    List<QueueEntry> expected = List.copyOf(bySequence.values());
    // On a slow link, a long listing may need more than the timeout of a request.
    long extraTimeoutNanos = calls.handle().sessionTimeout().toNanos();
    CompletableFuture<Optional<ListingResult>> read =
        isLong
            ? longListings.submit(() -> read(loadedNodes, calls.deadline() + extraTimeoutNanos))
            : calls.runInBackground(deadlineNanos -> read(loadedNodes, deadlineNanos));
    var _ =
        read.exceptionally(failure -> Optional.empty())
            .thenAccept(result -> serial.run(() -> onListed(result, expected)));
  }

  /** Runs on any thread. */
  private CompletableFuture<Optional<ListingResult>> read(
      Map<String, Node> loadedNodes, long deadlineNanos) {
    if (ended) {
      return completedFuture(Optional.empty());
    }
    QueueReader reader = new QueueReader(calls, resource, deadlineNanos);
    return reader
        .list()
        .thenCompose(names ->
            reader
                .loadSnapshot(names, loadedNodes, null)
                .thenApply(queue -> Optional.of(new ListingResult(names, queue))));
  }

  private void onListed(Optional<ListingResult> result, List<QueueEntry> expected) {
    readInFlight = false;
    if (result.isEmpty() || ended) {
      retry();
      return;
    }
    QueueSnapshot queue = result.get().queue();
    listedNanos = now();
    updateIsLong(queue);
    cache = isLong ? CachedListing.of(result.get().listing()).orElse(null) : null;
    reportAndWatch(queue, true, !queue.partial());
    Set<String> stillQueuedPaths = new HashSet<>();
    queue.holders().forEach(entry -> stillQueuedPaths.add(entry.key()));
    for (QueueEntry entry : queue.waiters()) {
      if (!queue.isUnsatisfiable(entry.units())) {
        stillQueuedPaths.add(entry.key());
      }
    }
    for (QueueEntry waiter : expected) {
      if (!stillQueuedPaths.contains(waiter.key())) {
        observer.onDeleted(waiter, queue);
      }
    }
    if (updateRequested) {
      update();
    }
  }

  private void retry() {
    retryTimer.cancel();
    if (!ended) {
      retryTimer = schedule(this::update, RETRY_NANOS);
    }
  }

  private Scheduler.Timer schedule(Runnable task, long nanos) {
    return calls.context().scheduler().schedule(() -> serial.run(task), nanos);
  }

  private long now() {
    return calls.context().time().nanos();
  }
}
