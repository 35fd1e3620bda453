package dev.holdfast.tck.simulation;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.ordered.EntryStore;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.store.ordered.SessionGoneException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One session's connection to an {@link EntryServer}, a simulated etcd or ZooKeeper that stores
 * each lock request as a queue entry.
 */
final class FakeEntryStore implements EntryStore {
  private record Watch(ResourceId resource, QueueEntry waiter, Observer observer) {}

  private final EntryServer server;
  private final String client;
  private final long session;
  private final FakeFloor floor;
  // Thread-safe, because clients are closed on separate threads.
  private final List<Watch> watches = new CopyOnWriteArrayList<>();

  FakeEntryStore(EntryServer server, StoreContext context) {
    this.server = server;
    this.client = context.clientName();
    this.floor = new FakeFloor(server, context);
    this.session = server.nextRevision();
  }

  <T> CompletableFuture<T> call(long deadlineNanos, Supplier<T> operation) {
    return server.call(
        client,
        deadlineNanos - server.time.nanos(),
        () -> {
          if (!server.sessions.containsKey(session)) {
            throw new SessionGoneException();
          }
          return operation.get();
        });
  }

  void sendToClient(Runnable event) {
    server.send(client, event);
  }

  @Override
  public long session() {
    return session;
  }

  @Override
  public SequenceFloor floor() {
    return floor;
  }

  @Override
  public long deadline() {
    return server.time.nanos() + EntryServer.TIMEOUT.toNanos();
  }

  @Override
  public CompletableFuture<Position> enqueue(
      ResourceId resource, EntryValue text, long condition, long deadlineNanos) {
    RequestId id = new RequestId(text.request());
    return call(
        deadlineNanos,
        () -> {
          QueueSnapshot before = server.queue(resource);
          if (before.isInitialized()
              && before.find(id).isEmpty()
              && (!server.transactional || server.meetsWriteCondition(resource, condition))) {
            long revision = server.nextRevision();
            server.put(
                resource,
                new QueueEntry(id, "entry-" + revision, session, revision, revision, text));
          }
          QueueSnapshot queue =
              server.reversesQueue
                  ? server.queue(resource, server.entries(resource).descendingMap().values())
                  : listQueue(resource);
          Optional<QueueEntry> own = server.queue(resource).find(id);
          Optional<FloorValue> seen = Optional.of(floor.current());
          return new Position(
              own,
              queue,
              own.isPresent() && queue.holds(id),
              server.transactional ? seen : Optional.empty());
        });
  }

  /**
   * Returns the queue as a client would list it. A non-transactional (ZooKeeper-like) server lists
   * only entry names, so the content of a lock's entry is included only if it has a lease time.
   */
  private QueueSnapshot listQueue(ResourceId resource) {
    if (server.transactional || resource.kind() == ResourceKind.SEMAPHORE) {
      return server.queue(resource);
    }
    return server.queue(
        resource,
        server.entries(resource).values().stream()
            .map(e ->
                e.value().leaseTime().isPresent()
                    ? e
                    : QueueEntry.unloaded(e.id(), e.key(), e.session(), e.units()))
            .toList());
  }

  @Override
  public CompletableFuture<QueueSnapshot> read(
      ResourceId resource, RequestId id, long deadlineNanos) {
    return call(deadlineNanos, () -> server.queue(resource));
  }

  @Override
  public CompletableFuture<List<QueueEntry>> missing(List<QueueEntry> entries, long deadlineNanos) {
    return call(
        deadlineNanos,
        () -> entries.stream().filter(entry -> server.resourceOf(entry).isEmpty()).toList());
  }

  @Override
  public CompletableFuture<Optional<QueueEntry>> update(
      QueueEntry entry, EntryValue value, long deadlineNanos) {
    return updateAll(List.of(entry.withValue(value)), deadlineNanos)
        .thenApply(written -> written.stream().findFirst());
  }

  @Override
  public CompletableFuture<List<QueueEntry>> updateAll(
      List<QueueEntry> changed, long deadlineNanos) {
    return call(
        deadlineNanos,
        () ->
            changed.stream().allMatch(this::hasVersion)
                ? changed.stream().map(this::write).toList()
                : List.of());
  }

  private boolean hasVersion(QueueEntry entry) {
    return server.resourceOf(entry).stream()
        .flatMap(resource -> server.entries(resource).values().stream())
        .anyMatch(stored -> stored.isSame(entry) && stored.version() == entry.version());
  }

  private QueueEntry write(QueueEntry changed) {
    QueueEntry written = changed.withVersion(server.nextRevision());
    server.put(server.resourceOf(changed).orElseThrow(), written);
    return written;
  }

  @Override
  public CompletableFuture<Boolean> deleteIfUnchanged(QueueEntry entry, long deadlineNanos) {
    return ifUnchanged(entry, deadlineNanos, resource -> server.delete(resource, entry::isSame));
  }

  private CompletableFuture<Boolean> ifUnchanged(
      QueueEntry entry, long deadlineNanos, Consumer<ResourceId> change) {
    return call(
        deadlineNanos,
        () -> {
          Optional<ResourceId> found =
              server
                  .resourceOf(entry)
                  .filter(resource -> server.entries(resource).containsValue(entry));
          found.ifPresent(change);
          return found.isPresent();
        });
  }

  @Override
  public CompletableFuture<ReleaseAnswer> delete(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    return call(
        deadlineNanos,
        () ->
            new ReleaseAnswer(
                server.delete(resource, entry::isSame) ? Outcome.RELEASED : Outcome.NOT_HOLDING,
                !server.entries(resource).isEmpty()));
  }

  @Override
  public void watch(
      ResourceId resource, QueueEntry waiter, QueueSnapshot snapshot, Observer observer) {
    unwatch(resource, waiter);
    watches.add(new Watch(resource, waiter, observer));
    sendToClient(() -> publish(resource));
  }

  @Override
  public void unwatch(ResourceId resource, QueueEntry waiter) {
    watches.removeIf(watch -> watch.waiter().isSame(waiter));
  }

  boolean isWatching() {
    return !watches.isEmpty();
  }

  void publish(ResourceId resource) {
    for (Watch watch : watches) {
      if (watch.resource().equals(resource)) {
        QueueSnapshot queue = listQueue(resource);
        server.sendWatchEvent(
            client,
            server.resourceOf(watch.waiter()).isPresent()
                ? () -> watch.observer().onQueue(queue, !server.transactional)
                : () -> watch.observer().onDeleted(watch.waiter(), queue));
      }
    }
  }

  @Override
  public boolean notifiesHolders() {
    return server.transactional;
  }

  @Override
  public void notifyHolder(ResourceId resource, QueueEntry holder) {
    FakeOrderedSession target = server.sessions.get(holder.session());
    if (target != null) {
      sendToClient(() -> target.reportContention(holder.id()));
    }
  }

  @Override
  public RuntimeException tooManyConflicts(ResourceId resource) {
    return server.unavailable();
  }
}
