package dev.holdfast.engine.queue;

import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.spi.SessionListener.Known;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Releases everything that a closing client holds. If there are many locks, the uncontended ones
 * are not released individually: their leases end locally, and closing the session frees them in
 * the store in one step.
 *
 * <p>Confined to the closing thread, which calls the public methods in order.
 */
public final class ClosingReleases {

  /**
   * Up to this many locks are released individually, which leaves the store nothing to clean up.
   */
  private static final int INDIVIDUAL_RELEASES_MAX = 1000;

  private final boolean bulk;
  private final List<CompletableFuture<?>> calls = new ArrayList<>();
  private final List<LocalQueue> queuesWithMinimumHolds = new ArrayList<>();
  private final Map<ClientSession, List<StoreRequest>> deferred = new HashMap<>();
  private final Map<ClientSession, CompletableFuture<Boolean>> sessionCloses = new HashMap<>();

  /**
   * Fails all waiters, and releases each lease or defers its release to the session close, in one
   * pass over the queues.
   */
  public ClosingReleases(Collection<LocalQueue> queues, long nowNanos) {
    bulk = queues.size() > INDIVIDUAL_RELEASES_MAX;
    for (LocalQueue queue : queues) {
      // Fast path: claimRelease() needs no mutex. queue.close() touches a dozen objects per lock,
      // which would take a second for a million locks.
      StoreRequest claimed = bulk ? queue.claimRelease(nowNanos) : null;
      if (claimed == null) {
        queue.close(this);
      } else {
        defer(claimed);
      }
    }
  }

  private void defer(StoreRequest request) {
    deferred.computeIfAbsent(request.session(), session -> new ArrayList<>()).add(request);
  }

  void add(CompletableFuture<?> call) {
    calls.add(call);
  }

  void addMinimumHoldsOf(LocalQueue queue) {
    queuesWithMinimumHolds.add(queue);
  }

  /** Called under the mutex of the lease's queue. */
  void release(EngineLease lease, Effects effects) {
    StoreRequest request = lease.request();
    if (bulk
        && lease.remainingNanos(lease.queue().client().nanos()) > 0
        && request.canDeferRelease()) {
      lease.releaseWithSession();
      defer(request);
    } else {
      add(request.modeState().release(lease, effects));
    }
  }

  /**
   * Sends the releases that were delayed for a minimum hold time, and returns the releases that
   * must complete before the sessions close.
   */
  public List<CompletableFuture<?>> flushMinimumHolds() {
    List<CompletableFuture<?>> minimumHoldReleases = new ArrayList<>();
    queuesWithMinimumHolds.forEach(queue -> minimumHoldReleases.addAll(queue.flushMinimumHolds()));
    return minimumHoldReleases;
  }

  /** Closes the sessions that have deferred releases, and returns those calls. */
  public List<CompletableFuture<?>> closeSessions() {
    deferred.forEach(
        (session, requests) ->
            sessionCloses.put(session, session.closeAndRelease(asHeldRequests(requests))));
    return List.copyOf(sessionCloses.values());
  }

  /** Converts the requests lazily to the form in which a store takes them. */
  private static Iterable<Known> asHeldRequests(List<StoreRequest> requests) {
    return () ->
        requests.stream()
            .map(request -> new Known(request.id(), request.resource(), /* held= */ true))
            .iterator();
  }

  /**
   * Completes the deferred releases on the closing thread, because doing so on a network thread
   * would block it for too long.
   *
   * @return the calls that the closing client must still await
   */
  public List<CompletableFuture<?>> finish() {
    sessionCloses.forEach(
        (session, confirmed) -> {
          ReleaseOutcome outcome =
              confirmed.getNow(false) ? ReleaseOutcome.RELEASED : ReleaseOutcome.UNKNOWN;
          for (StoreRequest request : deferred.getOrDefault(session, List.of())) {
            request.transition(effects -> request.onSessionClosed(outcome, effects));
          }
          add(confirmed.thenRun(session::endRequests));
        });
    return calls;
  }
}
