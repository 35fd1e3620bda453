package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.EntryName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the queue of one lock or semaphore, loading as few nodes as the caller needs. Also deletes
 * the expired minimum holds that it finds: persistent nodes that kept the lock reserved after its
 * holder was gone.
 */
public final class QueueReader {
  private static final int WAITERS_TO_LOAD_MAX = 8;
  private static final int READ_ALL_ATTEMPTS = 5;

  private final SessionCalls calls;
  private final ResourceId resource;
  private final String parent;
  private final long deadlineNanos;

  /** Creates a reader for one resource. */
  public QueueReader(SessionCalls calls, ResourceId resource, long deadlineNanos) {
    this.calls = calls;
    this.resource = resource;
    this.parent = calls.paths().of(resource);
    this.deadlineNanos = deadlineNanos;
  }

  CompletableFuture<QueueListing> list() {
    return resource.kind() == ResourceKind.SEMAPHORE
        ? calls
            .getWithSiblings(calls.paths().permits(resource), deadlineNanos)
            .thenApply(read -> QueueListing.of(resource, parent, read.names(), read.node()))
        : calls
            .children(parent, deadlineNanos)
            .thenApply(names -> QueueListing.of(resource, parent, names, Optional.empty()));
  }

  /** Reads only a semaphore's permits. */
  CompletableFuture<QueueSnapshot> readCapacity() {
    return resource.kind() == ResourceKind.SEMAPHORE
        ? calls
            .get(calls.paths().permits(resource), deadlineNanos)
            .thenApply(node -> QueueSnapshot.unread(resource, node.map(QueueListing::permitsOf)))
        : completedFuture(QueueSnapshot.unread(resource, Optional.empty()));
  }

  /** Deletes the minimum holds that have ended. */
  public CompletableFuture<Void> deleteExpiredMinimumHolds() {
    return list()
        .thenCompose(listing -> loadSnapshot(listing, Map.of(), null))
        .thenAccept(queue -> {});
  }

  /**
   * Loads every entry. The reads are not atomic, so the result must not be used to grant a request.
   */
  public CompletableFuture<QueueSnapshot> readAll() {
    return readAll(READ_ALL_ATTEMPTS);
  }

  private CompletableFuture<QueueSnapshot> readAll(int attempts) {
    return list()
        .thenCompose(listing ->
            loadAll(listing)
                .thenCompose(queue -> {
                  // If all listed nodes were deleted before they were loaded, newer ones
                  // may exist, so the queue is listed again.
                  boolean outdated =
                      queue.holders().isEmpty()
                          && queue.waiters().isEmpty()
                          && !listing.names().isEmpty();
                  return outdated && attempts > 1 ? readAll(attempts - 1) : completedFuture(queue);
                }));
  }

  CompletableFuture<QueueSnapshot> loadAll(QueueListing listing) {
    return calls
        .getAll(listing.names().stream().map(listing::path).toList(), deadlineNanos)
        .thenCompose(nodes -> {
          List<Node> expired = expiredMinimumHolds(listing, nodes);
          expired.forEach(hold -> nodes.remove(hold.path()));
          return delete(expired)
              .thenApply(done -> listing.retain(nodes::containsKey).snapshot(nodes));
        });
  }

  /**
   * Builds a snapshot that is safe for granting requests. Whenever nodes are loaded, the queue is
   * listed again afterwards. Node data may safely be older than the listing, because an entry's
   * units only shrink. It must not be newer, because the capacity that was read with the listing
   * might no longer apply.
   *
   * @param loadedNodes nodes that were read before the listing
   * @param request the request whose state must be exact, if any
   */
  CompletableFuture<QueueSnapshot> loadSnapshot(
      QueueListing listing, Map<String, Node> loadedNodes, @Nullable RequestId request) {
    return loadSnapshot(listing, listing, loadedNodes, request);
  }

  private CompletableFuture<QueueSnapshot> loadSnapshot(
      QueueListing firstListing,
      QueueListing listing,
      Map<String, Node> loadedNodes,
      @Nullable RequestId request) {
    QueueSnapshot queue = listing.snapshot(loadedNodes);
    Set<String> pathsToLoad = new HashSet<>();
    if (listing.overflowed()) {
      listing.names().stream()
          .filter(name -> !name.isMinimumHold())
          .forEach(name -> pathsToLoad.add(listing.path(name)));
    } else if (request != null) {
      addRelevantPaths(queue, request, pathsToLoad);
    }
    if (!pathsToLoad.isEmpty()) {
      // Skip entries that were created after the first listing. They cannot affect the result, and
      // in a busy queue, loading them could go on forever.
      pathsToLoad.retainAll(
          firstListing.names().stream().map(firstListing::path).collect(Collectors.toSet()));
    }
    for (EntryName name : listing.names()) {
      if (listing.isOrphanedMinimumHold(name)) {
        pathsToLoad.add(listing.path(name));
      }
    }
    pathsToLoad.removeAll(loadedNodes.keySet());
    List<Node> expired = expiredMinimumHolds(listing, loadedNodes);
    if (pathsToLoad.isEmpty() && expired.isEmpty()) {
      return completedFuture(queue);
    }
    Map<String, Node> loaded = new HashMap<>(loadedNodes);
    expired.forEach(hold -> loaded.remove(hold.path()));
    return delete(expired)
        .thenCompose(done -> calls.getAll(pathsToLoad, deadlineNanos))
        .thenAccept(loaded::putAll)
        .thenCompose(done -> list())
        .thenCompose(next -> loadSnapshot(firstListing, next, loaded, request));
  }

  /**
   * Adds the paths of the nodes whose data determines whether the request is granted. A node's name
   * is enough unless the entry may have released some of its units, or may have been granted before
   * the permits were reduced.
   */
  private void addRelevantPaths(QueueSnapshot queue, RequestId request, Set<String> pathsToLoad) {
    Optional<QueueEntry> own = queue.find(request);
    own.filter(entry -> !entry.isLoaded()).ifPresent(entry -> pathsToLoad.add(entry.key()));
    if (queue.holds(request) || own.filter(entry -> isExclusive(resource, entry)).isPresent()) {
      return;
    }
    boolean permitsChanged =
        queue.permits().filter(permits -> permits.grantedUpTo() > 0).isPresent();
    Stream.concat(
            queue.holders().stream(),
            queue.waiters().stream().limit(permitsChanged ? WAITERS_TO_LOAD_MAX : 1))
        .filter(entry -> permitsChanged || entry.units() > 1)
        .forEach(entry -> pathsToLoad.add(entry.key()));
  }

  static boolean isExclusive(ResourceId resource, QueueEntry entry) {
    return resource.kind() == ResourceKind.LOCK && entry.units() == Request.ALL;
  }

  /**
   * Returns the expired minimum holds whose holder is gone. While the holder exists, it can still
   * extend its minimum hold.
   */
  private List<Node> expiredMinimumHolds(QueueListing listing, Map<String, Node> nodes) {
    List<Node> expired = new ArrayList<>();
    for (EntryName name : listing.names()) {
      Node hold = listing.isOrphanedMinimumHold(name) ? nodes.get(listing.path(name)) : null;
      if (hold != null
          && calls.clock().hasPassed(MinimumHolds.endMillis(EntryValue.parse(hold.text())))) {
        expired.add(hold);
      }
    }
    return expired;
  }

  private CompletableFuture<Void> delete(List<Node> holds) {
    return Futures.forEach(holds, hold -> calls.delete(hold.path(), hold.version(), deadlineNanos));
  }
}
