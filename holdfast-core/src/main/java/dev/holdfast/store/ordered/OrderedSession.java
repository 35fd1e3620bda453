package dev.holdfast.store.ordered;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.PendingCalls;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A session on a store that keeps each request as an entry in an ordered queue ({@link
 * EntryStore}), such as etcd or ZooKeeper. Implements acquire, release, lease times and downgrades.
 * Subclasses add what depends on the store's transactions: renewal, minimum hold times, changes of
 * permits and latches. Thread-safe.
 */
public abstract class OrderedSession implements StoreSession {
  /** The maximum number of attempts for an operation that conflicts with concurrent changes. */
  static final int ATTEMPTS_MAX = 20;

  final EntryStore store;
  final StoreContext context;
  final RequestTable table = new RequestTable();
  final GrantTracker waiters;
  private final PendingReleases releases;
  private final PendingCalls ownReleases = new PendingCalls();
  private final SessionEventDispatcher events;
  private final PendingRevocations revocations;
  private final LeaseExpiry expiry;
  private final LeaseExtensions extensions;
  private final EntryUpdates updates;
  private final GrantSequences sequences;

  /**
   * Creates a session. {@code releases} tracks the releases in flight, and may be shared by all
   * sessions of a client.
   */
  @SuppressWarnings("this-escape") // Its parts only store the reference.
  protected OrderedSession(
      EntryStore store,
      StoreContext context,
      PendingReleases releases,
      SessionEventDispatcher events) {
    this.store = store;
    this.context = context;
    this.releases = releases;
    this.events = events;
    this.revocations = new PendingRevocations(events::onRevoked);
    CallLimiter backgroundCalls = new CallLimiter();
    this.expiry = new LeaseExpiry(store, context.scheduler(), backgroundCalls);
    this.extensions = new LeaseExtensions(this, expiry);
    this.updates = new EntryUpdates(store);
    this.sequences = new GrantSequences(this, backgroundCalls);
    this.waiters = new GrantTracker(store, context, table, sequences, events, backgroundCalls);
  }

  /** Maps a driver's failure to a {@link SessionGoneException} or an exception of the API. */
  protected abstract RuntimeException translate(Throwable failure, String lockName);

  /** Whether a resource has any holder. Called after this session has ended. */
  protected abstract CompletableFuture<Boolean> isHeld(ResourceId resource);

  /** Frees the subclass's local resources. Called once, when the session expires or is closed. */
  protected abstract void onEnd();

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return call(
        request.resource().name(),
        new RequestAnswer.Gone(),
        () -> {
          AcquireOperation acquire = new AcquireOperation(this, request);
          return request.mayWait()
              ? acquire.run()
              : releases
                  .whenCompleted(request.resource()::equals)
                  .thenCompose(done -> acquire.run());
        });
  }

  /** The value of a request's new entry. */
  public final EntryValue newEntryValue(Request request, int units) {
    Party requester = EntryValue.requesterIdentity(context, request.thread(), request.note());
    return new EntryValue(request.id(), units, context.time().wallMillis(), requester)
        .withOffset(store.floor().expectedOffset());
  }

  /**
   * Records that an entry is a holder, assigns its sequence, and applies the request's lease time.
   *
   * @param floor the floor, if it was read atomically with a queue in which the entry holds
   */
  public final CompletableFuture<RequestAnswer> grant(
      Request request, QueueEntry entry, boolean contended, Optional<FloorValue> floor) {
    table.putHolder(entry);
    return sequences
        .of(request.resource(), entry, floor, 0)
        .thenApply(sequence -> new Grant(sequence, contended || !store.notifiesHolders()))
        .thenCompose(
            grant -> applyLeaseTime(request, new RequestAnswer.Granted(grant, entry.units())));
  }

  private CompletableFuture<RequestAnswer> applyLeaseTime(Request request, RequestAnswer granted) {
    return request.leaseTime().isEmpty()
        ? completedFuture(granted)
        : startLeaseTime(request.resource(), request.id(), request.leaseTime().get())
            .thenApply(answer -> granted);
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return ownReleases.track(
        releases.add(
            resource,
            callOrElse(
                resource.name(),
                () -> isHeld(resource).thenApply(held -> new ReleaseAnswer(Outcome.GONE, held)),
                () -> remove(resource, id))));
  }

  /** Deletes a request's entry, and searches the queue for it if it is not tracked. */
  protected CompletableFuture<ReleaseAnswer> remove(ResourceId resource, RequestId id) {
    waiters.remove(resource, id);
    long deadlineNanos = store.deadline();
    return grantedEntry(id)
        .map(entry -> store.release(resource, entry, deadlineNanos))
        .or(() -> table.entry(id).map(entry -> store.delete(resource, entry, deadlineNanos)))
        .orElseGet(() -> store.findAndDelete(resource, id, deadlineNanos))
        .thenApply(answer -> {
          forget(id);
          store.discardLocalState(id);
          return answer;
        });
  }

  /** Stops tracking a request without touching its entry. */
  public void forget(RequestId id) {
    table.remove(id);
    sequences.forget(id);
    extensions.forget(id);
    expiry.cancel(id);
  }

  /** Starts the lease time of a request that was granted after waiting. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return call(
        resource.name(), SettleAnswer.NOT_HOLDING, () -> startLeaseTime(resource, id, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return call(
        resource.name(), HoldAnswer.NOT_HOLDING, () -> extensions.extend(resource, id, leaseTime));
  }

  private CompletableFuture<SettleAnswer> startLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    long now = context.time().wallMillis();
    return updateHolderValue(
            resource,
            id,
            value -> value.leaseTime().isPresent() ? value : value.withLeaseTime(leaseTime, now))
        .thenApply(entry -> {
          entry.ifPresent(own -> expiry.expireOwn(resource, own, leaseTime));
          if (events.hasEnded()) {
            expiry.cancel(id);
          }
          return entry.isPresent() ? SettleAnswer.SETTLED : SettleAnswer.NOT_HOLDING;
        });
  }

  /** Reduces a holder's units, to downgrade a write lock or to return some permits. */
  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return call(
        resource.name(),
        ShrinkAnswer.NOT_HOLDING,
        () ->
            updateHolderValue(
                    resource, id, value -> value.withUnits(Math.min(units, value.units())))
                .thenApply(
                    entry -> entry.isPresent() ? ShrinkAnswer.SHRUNK : ShrinkAnswer.NOT_HOLDING));
  }

  /**
   * Applies an idempotent change to a holder's value. The first attempt uses the cached entry; if
   * that is outdated, the entry is read and the change is retried.
   */
  final CompletableFuture<Optional<QueueEntry>> updateHolderValue(
      ResourceId resource, RequestId id, UnaryOperator<EntryValue> change) {
    return updateHolderValue(
        resource, id, change, table.latestGrantedEntry(id), ATTEMPTS_MAX, store.deadline());
  }

  private CompletableFuture<Optional<QueueEntry>> updateHolderValue(
      ResourceId resource,
      RequestId id,
      UnaryOperator<EntryValue> change,
      Optional<QueueEntry> lastKnownEntry,
      int attemptsLeft,
      long deadlineNanos) {
    if (attemptsLeft == 0) {
      return failedFuture(store.tooManyConflicts(resource));
    }
    Predicate<QueueEntry> needsChange = entry -> !change.apply(entry.value()).equals(entry.value());
    Function<Optional<QueueEntry>, CompletableFuture<Optional<QueueEntry>>> retry =
        read ->
            read.filter(needsChange).isEmpty()
                ? completedFuture(read)
                : updateHolderValue(resource, id, change, read, attemptsLeft - 1, deadlineNanos);
    return lastKnownEntry
        .filter(needsChange)
        .map(entry -> updates.update(entry, change.apply(entry.value()), deadlineNanos))
        .orElseGet(() -> completedFuture(Optional.empty()))
        .thenCompose(written -> {
          written.ifPresent(table::onUpdated);
          return written.isPresent()
              ? completedFuture(lastKnownEntry)
              : readHolderEntry(resource, id, deadlineNanos).thenCompose(retry);
        });
  }

  /** Returns a request's cached entry from the time of its grant; empty if it was not granted. */
  public final Optional<QueueEntry> grantedEntry(RequestId id) {
    return table.grantedEntry(id);
  }

  /** Reads the entry of a request; empty unless it is a holder. */
  public final CompletableFuture<Optional<QueueEntry>> readHolderEntry(
      ResourceId resource, RequestId id, long deadlineNanos) {
    return store
        .read(resource, id, deadlineNanos)
        .thenApply(queue ->
            queue
                .find(id)
                .filter(entry ->
                    queue.holds(id) || grantedEntry(id).filter(entry::isSame).isPresent()));
  }

  /**
   * Checks that the requests that the client holds still have entries in the store, and reports the
   * others as lost. {@code findMissing} returns the entries that no longer exist.
   */
  protected final CompletableFuture<Void> reportMissingHolders(
      List<Known> heldRequests,
      Function<List<QueueEntry>, CompletableFuture<List<QueueEntry>>> findMissing) {
    List<QueueEntry> entries =
        heldRequests.stream().flatMap(request -> grantedEntry(request.id()).stream()).toList();
    return entries.isEmpty()
        ? completedFuture(null)
        : findMissing.apply(entries).thenAccept(this::reportMissing);
  }

  private void reportMissing(List<QueueEntry> missing) {
    Set<RequestId> lost = new HashSet<>();
    missing.forEach(entry ->
        grantedEntry(entry.id()).filter(entry::isSame).map(QueueEntry::id).ifPresent(lost::add));
    if (!lost.isEmpty()) {
      events.onMissing(lost);
    }
  }

  /** Reports that another session waits behind a request. */
  public final void reportContention(RequestId id) {
    waiters.reportContention(id);
  }

  /** Reports contention for every held request, because notifications may have been lost. */
  public final void reportPossibleContention() {
    table.ids().stream().filter(id -> grantedEntry(id).isPresent()).forEach(this::reportContention);
  }

  /** The dispatcher that delivers the session's events and records whether it has ended. */
  public final SessionEventDispatcher events() {
    return events;
  }

  /** The session's unacknowledged revocations. */
  public final PendingRevocations revocations() {
    return revocations;
  }

  /** Ends the session because the store reports it as expired. */
  public final void expire() {
    events.expire(this::cleanUp);
  }

  /**
   * Ends the session locally, then in the store. Pending releases finish first, so that they can
   * report whether the lock was still held when it was released.
   */
  protected final CompletionStage<Void> closeWith(Supplier<CompletionStage<Void>> closeInStore) {
    if (!events.close()) {
      return completedFuture(null);
    }
    cleanUp();
    return translateFailure(
        "",
        () -> completedFuture(null),
        ownReleases.whenDelivered().thenCompose(done -> closeInStore.get()));
  }

  private void cleanUp() {
    waiters.clear();
    table.ids().clear();
    sequences.clear();
    extensions.clear();
    expiry.cancelAll();
    onEnd();
  }

  /**
   * Runs an operation and translates its failure; returns {@code ifGone} if the session has ended.
   */
  public final <T extends @Nullable Object> CompletableFuture<T> call(
      String lockName, T ifGone, Supplier<CompletionStage<T>> operation) {
    return callOrElse(lockName, () -> completedFuture(ifGone), operation);
  }

  /**
   * Like {@link #call}, but computes the result for an ended session on demand. Every operation
   * passes through this method.
   */
  protected <T extends @Nullable Object> CompletableFuture<T> callOrElse(
      String lockName,
      Supplier<CompletionStage<T>> ifGone,
      Supplier<CompletionStage<T>> operation) {
    return translateFailure(
        lockName,
        ifGone,
        events.hasEnded() ? failedFuture(new SessionGoneException()) : operation.get());
  }

  private <T extends @Nullable Object> CompletableFuture<T> translateFailure(
      String lockName, Supplier<CompletionStage<T>> ifGone, CompletionStage<T> result) {
    return result
        .toCompletableFuture()
        .exceptionallyCompose(failure -> {
          Throwable cause = Futures.cause(failure);
          Throwable error =
              cause instanceof SessionGoneException ? cause : translate(cause, lockName);
          if (!(error instanceof SessionGoneException)) {
            return failedFuture(error);
          }
          expire();
          return Futures.mapFailure(ifGone.get(), nextFailure -> translate(nextFailure, lockName));
        });
  }
}
