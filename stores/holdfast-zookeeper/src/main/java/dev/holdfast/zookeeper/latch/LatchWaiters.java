package dev.holdfast.zookeeper.latch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.queue.NodeBudget;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;

/**
 * Notifies a session's latch waiters when their round ends. A round is one count-down to zero.
 * Waiters watch the round's marker node, which is written when the count reaches zero and deleted
 * with the round. Each waiter has an ephemeral node, which a later session of the client can take
 * over. If a notification fails, the lock client's polling detects the end of the round.
 * Thread-safe.
 */
public final class LatchWaiters implements Watcher {
  private record Registration(long round, String statePath, String markerPath, String waiterPath) {}

  private final SessionCalls calls;
  private final NodeBudget budget;
  private final SessionListener events;
  private final Map<RequestId, Registration> registrations = new ConcurrentHashMap<>();
  // The waiting requests, by the path of the marker that they watch. Each set is modified only
  // within a compute call on this map.
  private final Map<String, Set<RequestId>> byMarker = new ConcurrentHashMap<>();

  /** Creates the waiters of a session. */
  public LatchWaiters(SessionCalls calls, NodeBudget budget, SessionListener events) {
    this.calls = calls;
    this.budget = budget;
    this.events = events;
  }

  /**
   * Registers a request as a waiter of the open round, if there is one, replacing any earlier
   * registration. Returns false if that round has ended meanwhile.
   */
  CompletableFuture<Boolean> await(
      RequestId id, Optional<LatchRound> openRound, long deadlineNanos) {
    Registration registration =
        openRound
            .map(round ->
                new Registration(
                    round.number(), round.node().path(), round.markerPath(), round.waiterPath(id)))
            .orElse(null);
    Registration before = registrations.get(id);
    if (before != null && !before.equals(registration)) {
      return remove(id, before, deadlineNanos)
          .thenCompose(removed -> await(id, openRound, deadlineNanos));
    }
    if (registration == null) {
      return completedFuture(true);
    }
    if (before == null && !budget.reserve(id, registration.waiterPath())) {
      return CompletableFuture.failedFuture(budget.exhaustedFailure());
    }
    registrations.put(id, registration);
    byMarker.compute(
        registration.markerPath(),
        (marker, existingIds) -> {
          Set<RequestId> ids = existingIds == null ? ConcurrentHashMap.newKeySet() : existingIds;
          ids.add(id);
          return ids;
        });
    // The watch is set before the waiter's node is created, so that a registered waiter cannot miss
    // the end of the round.
    return calls
        .get(registration.markerPath(), this, deadlineNanos)
        .thenCompose(marker ->
            // Version 0 means that the marker was never written, so the round is still open.
            marker.filter(node -> node.version() == 0).isPresent()
                ? calls
                    .get(registration.waiterPath(), deadlineNanos)
                    .thenCompose(node -> createOrTakeOverNode(registration, node, deadlineNanos))
                : completedFuture(false));
  }

  /**
   * Creates the waiter's node, or takes it over from an earlier session. Returns false if the round
   * has ended or the node has changed meanwhile.
   */
  private CompletableFuture<Boolean> createOrTakeOverNode(
      Registration registration, Optional<Node> existing, long deadlineNanos) {
    if (isOwn(existing)) {
      return completedFuture(true);
    }
    Op checkRoundOpen = Op.check(registration.markerPath(), 0);
    Op create = calls.create(registration.waiterPath(), "", CreateMode.EPHEMERAL);
    return calls
        .multi(
            existing.isEmpty()
                ? List.of(checkRoundOpen, create)
                : List.of(
                    checkRoundOpen,
                    Op.delete(registration.waiterPath(), SessionCalls.ANY_VERSION),
                    create),
            deadlineNanos)
        .thenApply(MultiResult::ok);
  }

  private boolean isOwn(Optional<Node> node) {
    return node.isPresent() && node.get().stat().getEphemeralOwner() == calls.session();
  }

  /** Cancels a wait, even one that an earlier session began. Returns false if there is none. */
  public CompletableFuture<Boolean> cancel(ResourceId latch, RequestId id) {
    long deadlineNanos = calls.deadline();
    Registration registration = registrations.get(id);
    return (registration == null ? completedFuture(false) : remove(id, registration, deadlineNanos))
        .thenCompose(removed ->
            removed
                ? completedFuture(true)
                : calls
                    .syncThenRead(deadlineNanos, () -> LatchRound.read(calls, latch, deadlineNanos))
                    .thenCompose(round ->
                        round.isEmpty()
                            ? completedFuture(false)
                            : calls.delete(
                                round.get().waiterPath(id),
                                SessionCalls.ANY_VERSION,
                                deadlineNanos)));
  }

  private CompletableFuture<Boolean> remove(
      RequestId id, Registration registration, long deadlineNanos) {
    return calls
        .delete(registration.waiterPath(), SessionCalls.ANY_VERSION, deadlineNanos)
        .thenApply(deleted -> {
          if (registrations.remove(id, registration)) {
            budget.unreserve(id);
            byMarker.computeIfPresent(
                registration.markerPath(),
                (marker, ids) -> ids.remove(id) && ids.isEmpty() ? null : ids);
          }
          return deleted;
        });
  }

  @Override
  public void process(WatchedEvent event) {
    if (event.getType() == EventType.None) {
      return;
    }
    calls.recordWatchEvent();
    for (RequestId id : byMarker.getOrDefault(event.getPath(), Set.of())) {
      Registration registration = registrations.get(id);
      if (registration != null && registration.markerPath().equals(event.getPath())) {
        var _ =
            calls.runInBackground(deadlineNanos ->
                determineOutcome(registration, event, deadlineNanos)
                    .thenCompose(end -> deliver(id, registration, end)));
      }
    }
  }

  /**
   * Determines how the round ended. After a disconnect, ZooKeeper may report only that the marker
   * was deleted, even if the count reached zero first. On a deletion, the state node therefore
   * decides.
   */
  private CompletableFuture<LatchEnd> determineOutcome(
      Registration registration, WatchedEvent event, long deadlineNanos) {
    return event.getType() == EventType.NodeDataChanged
        ? completedFuture(LatchEnd.COUNTED_DOWN)
        : calls
            .get(registration.statePath(), deadlineNanos)
            .thenApply(node ->
                LatchRound.stateOf(node.map(LatchRound::new)).standingOf(registration.round())
                        == LatchState.Standing.ENDED
                    ? LatchEnd.COUNTED_DOWN
                    : LatchEnd.DELETED);
  }

  private CompletableFuture<Void> deliver(RequestId id, Registration registration, LatchEnd end) {
    return calls
        .get(registration.waiterPath(), calls.deadline())
        .thenCompose(node ->
            isOwn(node)
                ? remove(id, registration, calls.deadline())
                    .thenRun(() -> events.onLatchEnded(id, registration.round(), end))
                : completedFuture(null));
  }
}
