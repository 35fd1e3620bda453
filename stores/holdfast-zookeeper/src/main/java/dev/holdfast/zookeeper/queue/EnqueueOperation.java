package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Token;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.EntryStore.Position;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.EntryName;
import dev.holdfast.zookeeper.layout.NodePaths;
import dev.holdfast.zookeeper.queue.QueueHistory.OnlyChild;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Creates a request's node and finds its position in the queue. If this session already has a
 * waiter in a long queue, the position is not determined here; the {@link QueueWatch} reports the
 * grant later. The steps run sequentially.
 */
final class EnqueueOperation {
  // Twice the size of a typical node name, so that the listing of a full queue still fits into one
  // reply.
  private static final int BYTES_PER_ENTRY = 128;
  // A semaphore has two children that are not queue entries: the permits node, and a marker that
  // distinguishes it from an earlier semaphore of the same name.
  private static final int OTHER_SEMAPHORE_NODES = 2;

  private final SessionCalls calls;
  private final NodeBudget budget;
  private final QueueHistory history;
  private final ResourceId resource;
  private final RequestId id;
  private final EntryValue value;
  private final String data;
  private final String parent;
  private final String prefix;
  private final boolean needsListing;
  private final long deadlineNanos;

  EnqueueOperation(
      SessionCalls calls,
      NodeBudget budget,
      QueueHistory history,
      ResourceId resource,
      RequestId id,
      EntryValue value,
      boolean needsListing,
      long deadlineNanos) {
    this.calls = calls;
    this.budget = budget;
    this.history = history;
    this.resource = resource;
    this.id = id;
    this.value = value;
    this.data = value.format();
    this.parent = calls.paths().of(resource);
    this.prefix = parent + "/" + EntryName.prefix(calls.session(), value.units(), id);
    // Curator's layout needs the listing to detect an overflow of the sequence counter.
    this.needsListing = needsListing || calls.paths().curatorLayout();
    this.deadlineNanos = deadlineNanos;
  }

  /**
   * Creates the node. If contention is expected, the listing request is pipelined behind the
   * create.
   */
  CompletableFuture<Position> create() {
    if (!budget.reserve(id, prefix)) {
      return CompletableFuture.failedFuture(budget.exhaustedFailure());
    }
    if (resource.kind() == ResourceKind.SEMAPHORE) {
      return createSemaphoreEntry();
    }
    if (!needsListing) {
      return createAndCount(null);
    }
    // createAndCount overwrites the parent's data, which in Curator's layout belongs to the
    // application.
    if (calls.paths().curatorLayout() || history.wasContended(resource)) {
      return createAndList();
    }
    OnlyChild previousNode = history.pollDeletedOnlyChild(resource);
    return previousNode != null && previousNode.followsOnlyChild()
        ? createWithoutTransaction(previousNode)
        : createAndCount(previousNode);
  }

  /**
   * Continues with the node that an earlier attempt created, or creates a new one if it is gone.
   */
  CompletableFuture<Position> resume(String path) {
    return calls
        .get(path, deadlineNanos)
        .thenCompose(node -> node.isPresent() ? findPosition(node.get()) : create());
  }

  private CompletableFuture<Position> findPosition(Node ownNode) {
    return needsListing
        ? findPosition(ownNode, reader().list())
        : calls
            .countChildren(parent, deadlineNanos)
            .thenCombine(
                reader().readCapacity(),
                (children, queue) -> positionWithoutListing(ownNode, children, queue));
  }

  private Position positionWithoutListing(Node ownNode, int children, QueueSnapshot capacityOnly) {
    boolean semaphore = resource.kind() == ResourceKind.SEMAPHORE;
    checkLimits(ownNode, semaphore ? children - OTHER_SEMAPHORE_NODES : children);
    return new Position(Optional.of(entry(ownNode)), capacityOnly);
  }

  private QueueEntry entry(Node ownNode) {
    // The node of an earlier attempt may have another offset.
    EntryValue stored = ownNode.text().equals(data) ? value : EntryValue.parse(ownNode.text());
    return new QueueEntry(
        id, ownNode.path(), calls.session(), ownNode.stat().getCzxid(), 0, stored);
  }

  /**
   * Acquires a free lock in one round trip: the transaction also writes empty data to the parent,
   * and the result of that write has the zxid and the number of children.
   */
  private CompletableFuture<Position> createAndCount(@Nullable OnlyChild previousNode) {
    return calls
        .multiWithParents(List.of(createOp(), SessionCalls.touch(parent)), deadlineNanos)
        .thenCompose(result -> {
          Node node = createdNode(result);
          int children = result.lastStat().getNumChildren();
          checkLimits(node, children);
          if (children == 1) {
            return grantAsOnlyChild(node, previousNode != null && previousNode.isFollowedBy(node));
          }
          return needsListing
              ? findPosition(node)
              : reader()
                  .readCapacity()
                  .thenApply(queue -> positionWithoutListing(node, children, queue));
        });
  }

  /**
   * Creates the node without a transaction, which costs the server less. This session's previous
   * node was the only child and has been deleted. If the new node directly follows it, no other
   * request is queued, so the lock is granted.
   */
  private CompletableFuture<Position> createWithoutTransaction(OnlyChild previousNode) {
    return calls
        .createSequential(prefix, data, deadlineNanos)
        .thenCompose(created -> {
          if (created.isEmpty()) {
            return createAndCount(null);
          }
          Node node = created.get();
          checkLimits(node, 1);
          return previousNode.isFollowedBy(node)
              ? grantAsOnlyChild(node, true)
              : findPosition(node);
        });
  }

  private CompletableFuture<Position> grantAsOnlyChild(Node node, boolean followsOnlyChild) {
    QueueEntry ownNode = entry(node);
    history.recordCreated(
        resource, new OnlyChild(node.path(), ownNode.sequence(), followsOnlyChild));
    return completedFuture(
        new Position(
            Optional.of(ownNode), QueueSnapshot.of(resource, Optional.empty(), List.of(ownNode))));
  }

  private CompletableFuture<Position> createAndList() {
    CompletableFuture<Optional<Node>> created = calls.createSequential(prefix, data, deadlineNanos);
    CompletableFuture<QueueListing> listing = reader().list();
    return created.thenCompose(node ->
        node.isPresent()
            ? findPosition(node.get(), listing)
            : calls
                .multiWithParents(List.of(createOp()), deadlineNanos)
                .thenCompose(result -> resume(createdPath(result))));
  }

  /**
   * Creates a semaphore entry. The transaction also writes to the parent to increment its version,
   * so that a concurrent change of permits detects the new entry.
   */
  private CompletableFuture<Position> createSemaphoreEntry() {
    Op checkPermitsExist = Op.check(calls.paths().permits(resource), SessionCalls.ANY_VERSION);
    CompletableFuture<MultiResult> written =
        calls.multi(
            List.of(createOp(), checkPermitsExist, SessionCalls.touch(parent)), deadlineNanos);
    Function<MultiResult, CompletableFuture<Position>> position;
    if (needsListing) {
      CompletableFuture<QueueListing> listing = reader().list();
      position = result -> findPosition(createdNode(result), listing);
    } else {
      CompletableFuture<QueueSnapshot> capacity = reader().readCapacity();
      position =
          result ->
              capacity.thenApply(queue ->
                  positionWithoutListing(
                      createdNode(result), result.lastStat().getNumChildren(), queue));
    }
    return written.thenCompose(result ->
        result.ok()
            ? position.apply(result)
            : completedFuture(
                new Position(Optional.empty(), QueueSnapshot.unread(resource, Optional.empty()))));
  }

  private CompletableFuture<Position> findPosition(
      Node ownNode, CompletableFuture<QueueListing> listed) {
    return listed
        .thenCompose(listing -> {
          checkLimits(ownNode, listing.names().size());
          if (calls.paths().curatorLayout() && listing.overflowed()) {
            throw CallException.refused(
                "the sequence counter of "
                    + parent
                    + " has overflowed, so Curator cannot order its children; delete that node while the lock is free");
          }
          return reader().loadSnapshot(listing, Map.of(ownNode.path(), ownNode), id);
        })
        .thenApply(queue -> new Position(queue.find(id), queue));
  }

  private void checkLimits(Node ownNode, int children) {
    long zxid = ownNode.stat().getCzxid();
    if (zxid < 1 || zxid > Token.SEQUENCE_MAX) {
      throw CallException.refused(
          "its leader epoch %s does not fit into a fencing token (at most %s); use another ensemble"
              .formatted(zxid >>> 32, Token.SEQUENCE_MAX >>> 32));
    }
    int waitersMax = calls.options().maxBuffer() / BYTES_PER_ENTRY;
    if (children - 1 > waitersMax) {
      throw CallException.refused(
          "%s is full: with a jute.maxbuffer of %s bytes it has room for one holder and %s waiters; reduce the waiters, or raise the limit on all servers and here"
              .formatted(parent, calls.options().maxBuffer(), waitersMax));
    }
  }

  private QueueReader reader() {
    return new QueueReader(calls, resource, deadlineNanos);
  }

  private Op createOp() {
    return calls.create(prefix, data, CreateMode.EPHEMERAL_SEQUENTIAL);
  }

  /**
   * Rebuilds the path from the node name, because the paths in a transaction's results include the
   * chroot.
   */
  private String createdPath(MultiResult result) {
    return parent
        + "/"
        + NodePaths.name(((OpResult.CreateResult) result.results().get(0)).getPath());
  }

  private Node createdNode(MultiResult result) {
    Stat stat = new Stat();
    stat.setCzxid(result.lastStat().getMzxid());
    stat.setEphemeralOwner(calls.session());
    return new Node(createdPath(result), data, stat);
  }
}
