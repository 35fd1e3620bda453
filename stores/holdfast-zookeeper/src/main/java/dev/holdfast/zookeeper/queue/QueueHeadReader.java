package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.ordered.QueuePrefix;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.EntryName;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Lists a queue and loads only its oldest nodes. The reads are not atomic, so the result must not
 * be used to grant a request.
 */
public final class QueueHeadReader {
  private static final int ATTEMPTS = 5;

  private final QueueReader reader;

  /** Creates a reader for one resource. */
  public QueueHeadReader(SessionCalls calls, ResourceId resource, long deadlineNanos) {
    this.reader = new QueueReader(calls, resource, deadlineNanos);
  }

  /** Loads the holders and the first waiters, reading about {@code nodesMax} nodes at most. */
  public CompletableFuture<QueuePrefix> read(int nodesMax) {
    return read(nodesMax, ATTEMPTS);
  }

  private CompletableFuture<QueuePrefix> read(int nodesMax, int attempts) {
    return reader
        .list()
        .thenCompose(listing ->
            QueuePrefix.read(nodes -> load(listing, nodes), nodesMax)
                .thenCompose(head -> {
                  // If all listed nodes were deleted before they were loaded, newer ones
                  // may exist, so the queue is listed again.
                  boolean outdated =
                      head.queue().holders().isEmpty()
                          && head.queue().waiters().isEmpty()
                          && !listing.names().isEmpty();
                  return outdated && attempts > 1
                      ? read(nodesMax, attempts - 1)
                      : completedFuture(head);
                }));
  }

  private CompletableFuture<QueuePrefix> load(QueueListing listing, int nodes) {
    List<EntryName> names = listing.names();
    // After the sequence counter has overflowed, the node names do not give the order, so all nodes
    // are loaded.
    int end = listing.overflowed() ? names.size() : Math.min(nodes, names.size());
    // A minimum hold has the same counter as its holder. Both are loaded, or the hold would appear
    // to have outlived the holder.
    while (end < names.size() && names.get(end).counter() == names.get(end - 1).counter()) {
      end++;
    }
    int unread = names.size() - end;
    QueueListing oldest =
        new QueueListing(
            listing.resource(),
            listing.parent(),
            names.subList(0, end),
            listing.permits(),
            listing.markers());
    return reader.loadAll(oldest).thenApply(queue -> new QueuePrefix(queue, unread));
  }
}
