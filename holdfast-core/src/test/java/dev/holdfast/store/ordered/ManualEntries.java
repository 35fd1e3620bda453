package dev.holdfast.store.ordered;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The queue of one lock. Calls respond at once, and the test delivers the watch events. */
final class ManualEntries implements EntryStore {

  static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "k");

  final Map<RequestId, QueueEntry> entries = new LinkedHashMap<>();
  final ManualFloor floor;
  Observer observer;
  boolean failing;

  ManualEntries(StoreContext context) {
    floor = new ManualFloor(context);
  }

  QueueSnapshot snapshot() {
    return QueueSnapshot.of(LOCK, Optional.empty(), entries.values()).withRevision(floor.revision);
  }

  QueueEntry add(long session, EntryValue value) {
    return entries.computeIfAbsent(
        new RequestId(value.request()),
        id -> new QueueEntry(id, id.value(), session, ++floor.revision, 1, value));
  }

  boolean replace(QueueEntry entry, EntryValue value) {
    return entries.replace(
        entry.id(),
        entry,
        new QueueEntry(
            entry.id(),
            entry.key(),
            entry.session(),
            entry.sequence(),
            entry.version() + 1,
            value));
  }

  private <T> CompletableFuture<T> call(Supplier<T> operation) {
    return failing ? failedFuture(floor.unavailable("injected")) : completedFuture(operation.get());
  }

  @Override
  public long session() {
    return 1;
  }

  @Override
  public SequenceFloor floor() {
    return floor;
  }

  @Override
  public long deadline() {
    return 0;
  }

  @Override
  public CompletableFuture<Position> enqueue(
      ResourceId resource, EntryValue value, long condition, long deadlineNanos) {
    // Ignores the condition, as a store may that cannot evaluate it.
    return call(() -> new Position(Optional.of(add(session(), value)), snapshot()));
  }

  @Override
  public CompletableFuture<QueueSnapshot> read(
      ResourceId resource, RequestId id, long deadlineNanos) {
    return call(this::snapshot);
  }

  @Override
  public CompletableFuture<List<QueueEntry>> missing(
      List<QueueEntry> expected, long deadlineNanos) {
    return call(() -> expected.stream().filter(entry -> !entries.containsKey(entry.id())).toList());
  }

  @Override
  public CompletableFuture<Optional<QueueEntry>> update(
      QueueEntry entry, EntryValue value, long deadlineNanos) {
    return call(() ->
        replace(entry, value) ? Optional.ofNullable(entries.get(entry.id())) : Optional.empty());
  }

  @Override
  public CompletableFuture<ReleaseAnswer> delete(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    return call(() ->
            entries.remove(entry.id()) == null
                ? ReleaseAnswer.Outcome.NOT_HOLDING
                : ReleaseAnswer.Outcome.RELEASED)
        .thenApply(outcome -> new ReleaseAnswer(outcome, !entries.isEmpty()));
  }

  @Override
  public CompletableFuture<Boolean> deleteIfUnchanged(QueueEntry entry, long deadlineNanos) {
    return call(() -> entries.remove(entry.id(), entry));
  }

  @Override
  public void watch(
      ResourceId resource, QueueEntry waiter, QueueSnapshot snapshot, Observer observer) {
    this.observer = observer;
  }

  @Override
  public void unwatch(ResourceId resource, QueueEntry waiter) {}

  @Override
  public boolean notifiesHolders() {
    return false;
  }

  @Override
  public void notifyHolder(ResourceId resource, QueueEntry holder) {}

  @Override
  public RuntimeException tooManyConflicts(ResourceId resource) {
    return floor.unavailable("too many conflicts");
  }
}
