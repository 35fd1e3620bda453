package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryText;
import dev.holdfast.store.ordered.EntryStore;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.Calls;
import dev.holdfast.zookeeper.client.WriteResult;
import dev.holdfast.zookeeper.layout.EntryName;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One session's queue entries, as ephemeral sequential nodes. Thread-safe.
 *
 * <p>A create whose response was lost cannot take effect after a later {@code sync}: requests on
 * one connection execute in order, and the leader rejects those from a server that the session has
 * left.
 */
public final class ZooKeeperEntries implements EntryStore {
  private final Calls calls;
  private final NodeBudget budget;
  private final QueueWatches watches;
  private final QueueHistory history = new QueueHistory();
  // Requests that had to wait, or still may, and whose nodes are unchanged. Only a hint.
  private final Set<RequestId> signalling = ConcurrentHashMap.newKeySet();

  /** Creates the entry store of a session. */
  public ZooKeeperEntries(Calls calls) {
    this.calls = calls;
    this.budget = new NodeBudget(calls.options());
    this.watches = new QueueWatches(calls);
  }

  /** The limit on this session's nodes, which latch waiters share. */
  public NodeBudget budget() {
    return budget;
  }

  @Override
  public long session() {
    return calls.session();
  }

  @Override
  public long deadline() {
    return calls.deadline();
  }

  @Override
  public CompletableFuture<Position> enqueue(
      ResourceId resource, EntryText text, long condition, long deadlineNanos) {
    RequestId id = new RequestId(text.request());
    Enqueue enqueue = new Enqueue(calls, history, resource, id, text, deadlineNanos);
    CompletableFuture<Position> position;
    if (budget.contains(id)) {
      position =
          findOwn(resource, id, deadlineNanos)
              .thenCompose(path -> path.map(enqueue::adopt).orElseGet(enqueue::create));
    } else if (budget.reserve(id, enqueue.prefix())) {
      signalling.add(id);
      position = enqueue.create();
    } else {
      return failedFuture(budget.exhausted());
    }
    // A refusal promises that nothing is left behind.
    return position
        .thenApply(found -> noteContention(resource, id, found))
        .exceptionallyCompose(
            failure ->
                calls.translate(failure, "") instanceof StoreRefusedException
                    ? discard(resource, id).thenCompose(deleted -> failedFuture(failure))
                    : failedFuture(failure));
  }

  private Position noteContention(ResourceId resource, RequestId id, Position position) {
    history.setContended(resource, !position.holds() || position.queue().holders().size() > 1);
    if (position.holds()) {
      signalling.remove(id);
    }
    return position;
  }

  /** Searches this session's own nodes, which works even if the queue cannot be listed. */
  private CompletableFuture<Optional<String>> findOwn(
      ResourceId resource, RequestId id, long deadlineNanos) {
    return calls
        .synced(deadlineNanos, () -> calls.ephemerals(deadlineNanos))
        .thenApply(
            paths ->
                paths.stream()
                    .flatMap(path -> EntryName.parse(NodePaths.name(path)).stream())
                    .filter(name -> name.id().equals(id))
                    .findFirst()
                    .map(name -> calls.paths().of(resource) + "/" + name.name()));
  }

  /** Deletes the node of a request that failed for good; false if it has none. */
  public CompletableFuture<Boolean> discard(ResourceId resource, RequestId id) {
    if (!budget.contains(id)) {
      return completedFuture(false);
    }
    long deadlineNanos = deadline();
    return findOwn(resource, id, deadlineNanos)
        .thenCompose(
            path ->
                path.isPresent()
                    ? calls.delete(path.get(), Calls.ANY_VERSION, deadlineNanos)
                    : completedFuture(false))
        .thenApply(
            deleted -> {
              finished(id);
              return deleted;
            });
  }

  @Override
  public void finished(RequestId id) {
    budget.free(id);
    signalling.remove(id);
  }

  /** Notes that a holder's node is about to change, after which a release signal would fail. */
  public void beforeUpdate(RequestId id) {
    signalling.remove(id);
  }

  @Override
  public CompletableFuture<QueueSnapshot> read(
      ResourceId resource, RequestId id, long deadlineNanos) {
    QueueReader reader = new QueueReader(calls, resource, deadlineNanos);
    return calls
        .synced(deadlineNanos, reader::list)
        .thenCompose(listing -> reader.resolve(listing, Map.of(), id));
  }

  @Override
  public CompletableFuture<List<QueueEntry>> missing(List<QueueEntry> entries, long deadlineNanos) {
    return calls
        .getAll(entries.stream().map(QueueEntry::key).toList(), deadlineNanos)
        .thenApply(
            found -> entries.stream().filter(entry -> !found.containsKey(entry.key())).toList());
  }

  @Override
  public CompletableFuture<Boolean> update(QueueEntry entry, EntryText text, long deadlineNanos) {
    beforeUpdate(entry.id());
    return entry.text().minimum().isPresent()
        ? MinimumHolds.rewrite(calls, entry, text, deadlineNanos)
        : calls
            .multi(
                List.of(Calls.set(entry.key(), text.format(), (int) entry.version())),
                deadlineNanos)
            .thenApply(WriteResult::ok);
  }

  @Override
  public CompletableFuture<ReleaseAnswer> release(
      ResourceId resource, QueueEntry holder, long deadlineNanos) {
    if (!signalling.remove(holder.id())
        || calls.paths().curator()
        || !QueueReader.isExclusive(resource, holder)) {
      return delete(resource, holder, deadlineNanos);
    }
    return ReleaseSignal.send(calls, holder, deadlineNanos)
        .thenCompose(
            sent -> sent ? released(resource, holder) : delete(resource, holder, deadlineNanos));
  }

  private CompletableFuture<ReleaseAnswer> released(ResourceId resource, QueueEntry entry) {
    history.deleted(resource, entry.key());
    boolean mayBeHeld = history.wasContended(resource) || !QueueReader.isExclusive(resource, entry);
    return completedFuture(new ReleaseAnswer(Outcome.RELEASED, mayBeHeld));
  }

  @Override
  public CompletableFuture<ReleaseAnswer> delete(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    // Counting the remaining children would slow every release, and only a failed one needs it.
    return calls
        .delete(entry.key(), Calls.ANY_VERSION, deadlineNanos)
        .thenCompose(
            deleted ->
                deleted
                    ? released(resource, entry)
                    : isHeld(calls, resource, deadlineNanos)
                        .thenApply(held -> new ReleaseAnswer(Outcome.NOT_HOLDING, held)));
  }

  /** Whether a resource may have a holder. */
  public static CompletableFuture<Boolean> isHeld(
      Calls calls, ResourceId resource, long deadlineNanos) {
    return calls
        .countChildren(calls.paths().of(resource), deadlineNanos)
        .thenApply(children -> children > 0);
  }

  @Override
  public CompletableFuture<Boolean> deleteIfUnchanged(QueueEntry entry, long deadlineNanos) {
    return calls.delete(entry.key(), (int) entry.version(), deadlineNanos);
  }

  @Override
  public void watch(ResourceId resource, QueueEntry waiter, QueueSnapshot seen, Observer observer) {
    watches.add(resource, waiter, seen, observer);
  }

  @Override
  public void unwatch(ResourceId resource, QueueEntry waiter) {
    watches.remove(resource, waiter);
  }

  @Override
  public boolean notifiesHolders() {
    return !calls.paths().curator();
  }

  @Override
  public void notifyHolder(ResourceId resource, QueueEntry holder) {
    if (holder.owner() != 0) {
      // The waiter's next poll repeats a notification that fails.
      var unused =
          calls.multi(
              List.of(
                  Calls.set(
                      calls.paths().contention(holder.session()),
                      holder.id().value(),
                      Calls.ANY_VERSION)),
              deadline());
    }
  }

  @Override
  public RuntimeException contended(ResourceId resource) {
    return calls
        .errors()
        .unavailable(
            "could not apply an update because of concurrent changes; try again", resource.name());
  }
}
