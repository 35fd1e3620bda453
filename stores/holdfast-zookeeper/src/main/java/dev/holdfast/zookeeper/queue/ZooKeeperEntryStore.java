package dev.holdfast.zookeeper.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.EntryStore;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.Op;

/**
 * Stores one session's lock and semaphore requests as queue entries: ephemeral sequential nodes.
 * Thread-safe.
 *
 * <p>A create whose response was lost cannot take effect after a later {@code sync}: requests on
 * one connection execute in order, and once a session has moved to another server, the leader
 * rejects its requests from the old one.
 */
public final class ZooKeeperEntryStore implements EntryStore {
  /** More than a write's headers, in a request, its reply or the server's log. */
  private static final long WRITE_OVERHEAD_BYTES = 128;

  private final SessionCalls calls;
  private final NodeBudget budget;
  private final QueueWatches watches;
  private final QueueHistory history = new QueueHistory();
  // Requests whose release sends a ReleaseSignal, which saves the next waiter a listing. A request
  // is removed if it is granted immediately or its node is updated. This is only an optimization.
  private final Set<RequestId> signalOnRelease = ConcurrentHashMap.newKeySet();
  // The holders whose notification of a new waiter has not been sent yet.
  private final Set<RequestId> pendingNotifications = ConcurrentHashMap.newKeySet();

  /** Creates the entry store of a session. */
  public ZooKeeperEntryStore(SessionCalls calls) {
    this.calls = calls;
    this.budget = new NodeBudget(calls.options());
    this.watches = new QueueWatches(calls);
  }

  /** The limit on this session's ephemeral nodes. Latch waiters count against it too. */
  public NodeBudget budget() {
    return budget;
  }

  @Override
  public long session() {
    return calls.session();
  }

  @Override
  public SequenceFloor floor() {
    return calls.floor();
  }

  @Override
  public long deadline() {
    return calls.deadline();
  }

  @Override
  public CompletableFuture<Position> enqueue(
      ResourceId resource, EntryValue value, long condition, long deadlineNanos) {
    RequestId id = new RequestId(value.request());
    if (budget.path(id).isEmpty()) {
      signalOnRelease.add(id);
    }
    calls.floor().prefetch();
    boolean mayWait = condition == ALWAYS;
    boolean needsListing = !mayWait || !watches.isLong(resource);
    EnqueueOperation enqueue =
        new EnqueueOperation(
            calls, budget, history, resource, id, value, needsListing, deadlineNanos);
    CompletableFuture<Position> position =
        findOwnNode(id, deadlineNanos)
            .thenCompose(path -> path.map(enqueue::resume).orElseGet(enqueue::create));
    // A refused request must leave no node in the store.
    return position
        .thenApply(found -> recordContention(resource, id, found))
        .exceptionallyCompose(failure ->
            calls.translate(failure, "") instanceof StoreRefusedException
                ? discard(id).thenCompose(deleted -> failedFuture(failure))
                : failedFuture(failure));
  }

  private Position recordContention(ResourceId resource, RequestId id, Position position) {
    history.setContended(resource, !position.holds() || position.queue().holders().size() > 1);
    if (position.holds()) {
      signalOnRelease.remove(id);
    }
    return position;
  }

  /**
   * Searches for the node of an earlier attempt. The server filters the session's nodes, so the
   * reply is small, and the search works even if the queue cannot be listed.
   */
  private CompletableFuture<Optional<String>> findOwnNode(RequestId id, long deadlineNanos) {
    String prefix = budget.path(id).orElse(null);
    return prefix == null
        ? completedFuture(Optional.empty())
        : calls
            .syncThenRead(deadlineNanos, () -> calls.findEphemeral(prefix, deadlineNanos))
            .thenApply(found -> found.map(name -> NodePaths.parent(prefix) + "/" + name));
  }

  @Override
  public CompletableFuture<ReleaseAnswer> findAndDelete(
      ResourceId resource, RequestId id, long deadlineNanos) {
    if (budget.path(id).isEmpty()) {
      return EntryStore.super.findAndDelete(resource, id, deadlineNanos);
    }
    return discard(id)
        .thenCompose(deleted ->
            isHeld(calls, resource, deadlineNanos)
                .thenApply(held ->
                    new ReleaseAnswer(deleted ? Outcome.RELEASED : Outcome.NOT_HOLDING, held)));
  }

  /** Deletes the node of a request that failed permanently; false if it has none. */
  public CompletableFuture<Boolean> discard(RequestId id) {
    long deadlineNanos = deadline();
    return findOwnNode(id, deadlineNanos)
        .thenCompose(path ->
            path.isPresent()
                ? calls.delete(path.get(), SessionCalls.ANY_VERSION, deadlineNanos)
                : completedFuture(false))
        .thenApply(deleted -> {
          discardLocalState(id);
          return deleted;
        });
  }

  @Override
  public void discardLocalState(RequestId id) {
    budget.unreserve(id);
    signalOnRelease.remove(id);
  }

  /**
   * Disables the {@link ReleaseSignal} for a holder whose node is about to change, because the
   * signal requires an unchanged node.
   */
  public void beforeUpdate(RequestId id) {
    signalOnRelease.remove(id);
  }

  @Override
  public CompletableFuture<QueueSnapshot> read(
      ResourceId resource, RequestId id, long deadlineNanos) {
    QueueReader reader = new QueueReader(calls, resource, deadlineNanos);
    return calls
        .syncThenRead(deadlineNanos, reader::list)
        .thenCompose(listing -> reader.loadSnapshot(listing, Map.of(), id));
  }

  @Override
  public CompletableFuture<Position> refresh(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    if (!watches.isLong(resource)) {
      return EntryStore.super.refresh(resource, entry, deadlineNanos);
    }
    // After a reconnect every waiter is refreshed. To avoid listing a long queue for each, only the
    // waiter's own node is checked; the queue's watch detects grants.
    return calls
        .get(entry.key(), deadlineNanos)
        .thenCombine(
            new QueueReader(calls, resource, deadlineNanos).readCapacity(),
            (node, queue) -> new Position(node.map(found -> entry), queue));
  }

  @Override
  public CompletableFuture<List<QueueEntry>> missing(List<QueueEntry> entries, long deadlineNanos) {
    return calls
        .getAll(entries.stream().map(QueueEntry::key).toList(), deadlineNanos)
        .thenApply(
            found -> entries.stream().filter(entry -> !found.containsKey(entry.key())).toList());
  }

  @Override
  public CompletableFuture<Optional<QueueEntry>> update(
      QueueEntry entry, EntryValue value, long deadlineNanos) {
    beforeUpdate(entry.id());
    QueueEntry changed = entry.withValue(value);
    CompletableFuture<Boolean> written =
        entry.value().minimumHold().isPresent()
            ? MinimumHolds.rewrite(calls, entry, value, deadlineNanos)
            : calls.multi(List.of(write(changed)), deadlineNanos).thenApply(MultiResult::ok);
    return written.thenApply(ok -> ok ? Optional.of(afterWrite(changed)) : Optional.empty());
  }

  @Override
  public CompletableFuture<List<QueueEntry>> updateAll(
      List<QueueEntry> changed, long deadlineNanos) {
    // The server closes the connection if a request is too large.
    if (changed.stream().mapToLong(this::writeBytes).sum() > calls.options().maxBuffer()) {
      return completedFuture(List.of());
    }
    changed.forEach(entry -> beforeUpdate(entry.id()));
    return calls
        .multi(changed.stream().map(ZooKeeperEntryStore::write).toList(), deadlineNanos)
        .thenApply(result ->
            result.ok()
                ? changed.stream().map(ZooKeeperEntryStore::afterWrite).toList()
                : List.of());
  }

  private long writeBytes(QueueEntry entry) {
    String text = calls.options().chroot() + entry.key() + entry.value().format();
    return text.getBytes(UTF_8).length + WRITE_OVERHEAD_BYTES;
  }

  private static Op write(QueueEntry changed) {
    return SessionCalls.set(changed.key(), changed.value().format(), (int) changed.version());
  }

  /** A node's version counts its writes. */
  private static QueueEntry afterWrite(QueueEntry changed) {
    return changed.withVersion(changed.version() + 1);
  }

  @Override
  public CompletableFuture<ReleaseAnswer> release(
      ResourceId resource, QueueEntry holder, long deadlineNanos) {
    if (!signalOnRelease.remove(holder.id())
        || calls.paths().curatorLayout()
        || !QueueReader.isExclusive(resource, holder)) {
      return delete(resource, holder, deadlineNanos);
    }
    return ReleaseSignal.send(calls, holder, deadlineNanos)
        .thenCompose(
            sent -> sent ? onReleased(resource, holder) : delete(resource, holder, deadlineNanos));
  }

  private CompletableFuture<ReleaseAnswer> onReleased(ResourceId resource, QueueEntry entry) {
    history.recordDeleted(resource, entry.key());
    boolean mayBeHeld = history.wasContended(resource) || !QueueReader.isExclusive(resource, entry);
    return completedFuture(new ReleaseAnswer(Outcome.RELEASED, mayBeHeld));
  }

  @Override
  public CompletableFuture<ReleaseAnswer> delete(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    // The remaining children are counted only if the node was missing, because counting would slow
    // every release.
    return calls
        .delete(entry.key(), SessionCalls.ANY_VERSION, deadlineNanos)
        .thenCompose(deleted ->
            deleted
                ? onReleased(resource, entry)
                : isHeld(calls, resource, deadlineNanos)
                    .thenApply(held -> new ReleaseAnswer(Outcome.NOT_HOLDING, held)));
  }

  /** Whether a resource may have a holder. */
  public static CompletableFuture<Boolean> isHeld(
      SessionCalls calls, ResourceId resource, long deadlineNanos) {
    return calls
        .countChildren(calls.paths().of(resource), deadlineNanos)
        .thenApply(children -> children > 0);
  }

  @Override
  public CompletableFuture<Boolean> deleteIfUnchanged(QueueEntry entry, long deadlineNanos) {
    return calls.delete(entry.key(), (int) entry.version(), deadlineNanos);
  }

  @Override
  public void watch(
      ResourceId resource, QueueEntry waiter, QueueSnapshot snapshot, Observer observer) {
    watches.add(resource, waiter, snapshot, observer);
  }

  @Override
  public void unwatch(ResourceId resource, QueueEntry waiter) {
    watches.remove(resource, waiter);
  }

  @Override
  public boolean notifiesHolders() {
    return !calls.paths().curatorLayout();
  }

  @Override
  public void notifyHolder(ResourceId resource, QueueEntry holder) {
    if (holder.owner() != 0 && pendingNotifications.add(holder.id())) {
      Op write =
          SessionCalls.set(
              calls.paths().contention(holder.session()),
              holder.id().value(),
              SessionCalls.ANY_VERSION);
      // If the notification fails, the waiter's next poll sends it again.
      var _ =
          calls.runInBackground(deadlineNanos -> {
            pendingNotifications.remove(holder.id());
            return calls.multi(List.of(write), deadlineNanos);
          });
    }
  }

  @Override
  public RuntimeException tooManyConflicts(ResourceId resource) {
    return calls
        .errors()
        .unavailable(
            "could not apply an update because of concurrent changes; try again", resource.name());
  }
}
