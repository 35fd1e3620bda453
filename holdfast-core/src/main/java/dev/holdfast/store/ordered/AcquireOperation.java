package dev.holdfast.store.ordered;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.ordered.EntryStore.Position;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Executes one call of {@link StoreSession#request} on a store that keeps a FIFO queue per
 * resource. The first call for a request appends an entry to the queue; later calls only read that
 * entry. A non-waiting request for a read lock or permits reads the queue first, and is enqueued
 * only if enough capacity is free. The asynchronous stages run sequentially, on the store's
 * threads.
 */
final class AcquireOperation {
  // Polling intervals, in case a watch misses a change.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
  private static final Duration LONG_QUEUE_POLL_INTERVAL = Duration.ofSeconds(30);

  private final OrderedSession session;
  private final EntryStore store;
  private final Request request;
  private final ResourceId resource;
  private final boolean wantsAllFreePermits;
  private final boolean mayWait;
  private final long startNanos;
  private final long deadlineNanos;
  private int attemptsLeft = OrderedSession.ATTEMPTS_MAX;

  AcquireOperation(OrderedSession session, Request request) {
    this.session = session;
    this.store = session.store;
    this.request = request;
    this.resource = request.resource();
    this.wantsAllFreePermits = request.units() == Request.WHAT_IS_FREE;
    this.mayWait = request.mayWait() && !wantsAllFreePermits;
    this.startNanos = session.context.time().nanos();
    this.deadlineNanos = store.deadline();
  }

  CompletableFuture<RequestAnswer> run() {
    return session.table.entry(request.id()).map(this::refresh).orElseGet(this::start);
  }

  private CompletableFuture<RequestAnswer> start() {
    if (mayWait) {
      return enqueue(request.units(), EntryStore.ALWAYS);
    }
    return isExclusive() ? enqueue(Request.ALL, EntryStore.IF_EMPTY) : readThenEnqueue();
  }

  private boolean isExclusive() {
    return request.units() == Request.ALL && resource.kind() == ResourceKind.LOCK;
  }

  private CompletableFuture<RequestAnswer> readThenEnqueue() {
    return store.read(resource, request.id(), deadlineNanos).thenCompose(this::enqueueIfItFits);
  }

  private CompletableFuture<RequestAnswer> enqueueIfItFits(QueueSnapshot queue) {
    Optional<QueueEntry> ownEntry = queue.find(request.id());
    if (ownEntry.isPresent()) {
      return buildResponse(new Position(ownEntry, queue), true);
    }
    long requestedUnits = wantsAllFreePermits ? Math.max(1, queue.free()) : request.units();
    return queue.isInitialized() && queue.waiters().isEmpty() && requestedUnits <= queue.free()
        ? enqueue((int) requestedUnits, queue.revision())
        : refuse(queue);
  }

  private CompletableFuture<RequestAnswer> enqueue(int units, long condition) {
    return store
        .enqueue(resource, session.newEntryValue(request, units), condition, deadlineNanos)
        .thenCompose(this::onEnqueued);
  }

  private CompletableFuture<RequestAnswer> onEnqueued(Position position) {
    if (position.own().isPresent()) {
      boolean needsFullRead = !mayWait && !position.holds() && position.queue().partial();
      return needsFullRead ? readThenEnqueue() : buildResponse(position, true);
    }
    if (!position.queue().isInitialized() || (!mayWait && isExclusive())) {
      return refuse(position.queue());
    }
    attemptsLeft--;
    return attemptsLeft > 0 ? start() : failedFuture(store.tooManyConflicts(resource));
  }

  private CompletableFuture<RequestAnswer> refresh(QueueEntry trackedEntry) {
    return store
        .refresh(resource, trackedEntry, deadlineNanos)
        .thenCompose(position -> {
          if (position.own().isPresent()) {
            return buildResponse(position, false);
          }
          session.waiters.remove(resource, request.id());
          session.forget(request.id());
          return start();
        });
  }

  /**
   * Builds the response for an existing entry: granted, refused or queued. Only an immediate grant
   * starts the lease time here; after a wait, the lock engine starts it.
   */
  private CompletableFuture<RequestAnswer> buildResponse(Position position, boolean firstResponse) {
    QueueEntry ownEntry = position.own().orElseThrow();
    QueueSnapshot queue = position.queue();
    boolean mustRefuse = queue.isUnsatisfiable(request.units()) || (firstResponse && !mayWait);
    // The second condition is true if a watch has granted the request in the meantime.
    if (position.holds() || !session.table.updateUnlessGranted(ownEntry, !mustRefuse)) {
      if (!firstResponse) {
        session.waiters.remove(resource, request.id());
      }
      return session.grant(
          firstResponse ? request : request.withoutLeaseTime(),
          ownEntry,
          queue.isContended(store.session()),
          position.floor().filter(floor -> position.holds()));
    }
    if (mustRefuse) {
      session.waiters.remove(resource, request.id());
      return store.delete(resource, ownEntry, deadlineNanos).thenCompose(deleted -> refuse(queue));
    }
    session.waiters.add(resource, ownEntry, queue, startNanos);
    return completedFuture(
        new RequestAnswer.Queued(
            queue.position(request.id()),
            queue.partial() ? LONG_QUEUE_POLL_INTERVAL : POLL_INTERVAL));
  }

  private CompletableFuture<RequestAnswer> refuse(QueueSnapshot queue) {
    store.discardLocalState(request.id());
    if (!queue.isInitialized()) {
      // The semaphore's permits are not set.
      return completedFuture(new RequestAnswer.NotSet());
    }
    return completedFuture(
        request.units() > queue.capacity()
            ? new RequestAnswer.TooLarge(queue.capacity())
            : new RequestAnswer.Refused());
  }
}
