package dev.holdfast.zookeeper.queue;

import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.EntryName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A cached listing of a long lock or semaphore queue. Instead of listing the queue again, it is
 * updated by <i>probes</i>: requests that check whether a few nodes still exist.
 *
 * <p>New entries join at the tail, so the cache contains every entry that is ahead of a cached
 * waiter. If the cache shows a waiter as granted, it is therefore also granted in the real queue.
 * There are two exceptions, and each probe checks for both: a deleted holder has left a minimum
 * hold (a node that keeps the lock reserved after its release), or the permits have changed.
 *
 * <p>Confined to the serial executor of {@link QueueWatches}.
 */
final class CachedListing {
  private static final int PROBE_DEPTH_MIN = 1;
  // If more entries than this were deleted without a watch event, a new listing is faster than
  // probing.
  private static final int PROBE_DEPTH_MAX = 128;
  private static final int POSSIBLY_DELETED_PER_PROBE_MAX = 128;
  private static final int OP_OVERHEAD_BYTES = 20;

  private final QueueListing listing;
  private final Optional<PermitsValue> permits;
  // The remaining entries: their paths by index in the listing, and their indexes by path.
  private final NavigableMap<Integer, String> paths = new TreeMap<>();
  private final Map<String, Integer> indexes = new HashMap<>();
  // Entries that may have been deleted since their last probe.
  private final Set<String> possiblyDeleted = new LinkedHashSet<>();
  // How many unwatched entries a probe checks in each of two places: at the head of the queue, and
  // just ahead of the last possibly deleted entry.
  private int probeDepth = PROBE_DEPTH_MIN;

  /**
   * The nodes that one probe checks.
   *
   * @param entries the paths of the queue entries
   * @param notifiedCount how many of the first {@code entries} were marked as possibly deleted,
   *     usually by a watch event
   */
  record Probe(List<String> entries, int notifiedCount) {
    /** The paths of the entries and of their minimum-hold nodes. */
    List<String> nodes() {
      List<String> nodes = new ArrayList<>(entries);
      entries.forEach(path -> nodes.add(EntryName.minimumHoldPath(path)));
      return nodes;
    }
  }

  private CachedListing(QueueListing listing) {
    this.listing = listing;
    this.permits = listing.permits().map(QueueListing::permitsOf);
    for (int i = 0; i < listing.names().size(); i++) {
      EntryName name = listing.names().get(i);
      if (!name.isMinimumHold()) {
        String path = listing.path(name);
        paths.put(i, path);
        indexes.put(path, i);
      }
    }
  }

  /**
   * Creates a cache; empty if the node names alone do not determine the holders and their order.
   */
  static Optional<CachedListing> of(QueueListing listing) {
    boolean permitsUnset =
        listing.resource().kind() == ResourceKind.SEMAPHORE && listing.permits().isEmpty();
    return permitsUnset
            || listing.overflowed()
            || listing.names().stream().anyMatch(listing::isOrphanedMinimumHold)
        ? Optional.empty()
        : Optional.of(new CachedListing(listing));
  }

  /** Whether probes can detect a waiter's grant, at less cost than a listing. */
  boolean covers(QueueEntry waiter) {
    return probeDepth <= PROBE_DEPTH_MAX && indexes.containsKey(waiter.key());
  }

  void markPossiblyDeleted(String path) {
    if (indexes.containsKey(path)) {
      possiblyDeleted.add(path);
    }
  }

  /** Chooses what to check next, so that the request stays well below {@code maxBytes}. */
  Probe nextProbe(Predicate<String> watched, int maxBytes) {
    Set<String> entries = new LinkedHashSet<>();
    possiblyDeleted.stream().limit(POSSIBLY_DELETED_PER_PROBE_MAX).forEach(entries::add);
    int notifiedCount = entries.size();
    int last = entries.stream().mapToInt(path -> indexes.getOrDefault(path, 0)).max().orElse(0);
    for (Collection<String> candidates :
        List.of(paths.values(), paths.headMap(last, false).descendingMap().values())) {
      int remainingDepth = probeDepth;
      for (String path : candidates) {
        if (!watched.test(path) && entries.add(path) && --remainingDepth == 0) {
          break;
        }
      }
    }
    if (entries.isEmpty()) {
      entries.add(paths.firstEntry().getValue());
    }
    List<String> fitting = new ArrayList<>();
    long bytes = 0;
    for (String path : entries) {
      bytes += 2L * (path.length() + OP_OVERHEAD_BYTES);
      if (bytes > maxBytes && !fitting.isEmpty()) {
        break;
      }
      fitting.add(path);
      possiblyDeleted.remove(path);
    }
    return new Probe(fitting, Math.min(notifiedCount, fitting.size()));
  }

  /** Removes the entries that a probe did not find; false if the queue must be listed again. */
  boolean apply(Probe probe, SessionCalls.NodeList found) {
    if (!lastWriteZxid(found.node()).equals(lastWriteZxid(listing.permits()))) {
      return false;
    }
    Set<String> existing = new HashSet<>(found.names());
    int unnotifiedDeletions = 0;
    for (int i = 0; i < probe.entries().size(); i++) {
      String path = probe.entries().get(i);
      if (!existing.contains(path)) {
        if (existing.contains(EntryName.minimumHoldPath(path))) {
          return false;
        }
        paths.remove(indexes.remove(path));
        possiblyDeleted.remove(path);
        unnotifiedDeletions += i < probe.notifiedCount() ? 0 : 1;
      }
    }
    // Deletions that no watch reported suggest that there are more, so probe deeper next time.
    probeDepth = Math.max(PROBE_DEPTH_MIN, 2 * unnotifiedDeletions);
    return true;
  }

  private static Optional<Long> lastWriteZxid(Optional<Node> node) {
    return node.map(read -> read.stat().getMzxid());
  }

  /** Whether another probe is likely to find more deletions. */
  boolean needsAnotherProbe() {
    return probeDepth > PROBE_DEPTH_MIN || !possiblyDeleted.isEmpty();
  }

  /**
   * Returns the head of the queue. For a lock, the result includes at least one of this session's
   * waiters, however far back it is, so that the entry that blocks it can be found.
   *
   * @param loadedNodes nodes that were read before the last probe
   */
  QueueSnapshot snapshot(Map<String, Node> loadedNodes, Predicate<QueueEntry> isOwn) {
    QueueSnapshot head = QueueSnapshot.prefix(listing.resource(), permits, entries(loadedNodes));
    boolean suffices = permits.isPresent() || head.waiters().stream().anyMatch(isOwn);
    return (suffices ? head : QueueSnapshot.of(listing.resource(), permits, entries(loadedNodes)))
        .asPartial();
  }

  private Iterable<QueueEntry> entries(Map<String, Node> loadedNodes) {
    return () ->
        paths.entrySet().stream()
            .map(indexed ->
                QueueListing.entry(
                    listing.names().get(indexed.getKey()),
                    indexed.getValue(),
                    loadedNodes.get(indexed.getValue())))
            .iterator();
  }
}
