package dev.holdfast.tck.fault;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A store session whose calls and events pass through a {@link FaultyStore}'s simulated connection.
 * A disconnect detaches the session, and its calls then fail. After the reconnect, a successful
 * renewal verifies the session and attaches it again. The listener runs on the scheduler's thread.
 *
 * <p>A {@link Known} is a request that the client tracks as held or waiting.
 */
final class FaultySession implements StoreSession {

  private static final Duration ATTACH_RETRY_DELAY = Duration.ofMillis(50);

  private final FaultyStore store;
  private final SessionListener listener;
  private final ReentrantLock mutex = new ReentrantLock();

  /** Requests that the store may still have. Guarded by the mutex. */
  private final Map<RequestId, ResourceId> possiblyStoredRequests = new LinkedHashMap<>();

  /**
   * Held requests that were removed by a simulated data loss. The client has not been notified.
   * Guarded by the mutex.
   */
  private final Set<RequestId> unreportedLosses = new HashSet<>();

  /** Requests with a call in flight. Guarded by the mutex. */
  private final Set<RequestId> inFlight = new HashSet<>();

  /**
   * Requests that the store has lost and the client has not resent. A grant notification that is
   * still in flight for one of them is dropped.
   */
  private final Set<RequestId> discardedRequests = ConcurrentHashMap.newKeySet();

  /**
   * The fraction of requests to lose in a simulated server restart, which takes effect at the next
   * {@link #attach}. Negative if no restart is pending.
   */
  private volatile double pendingLossFraction = -1;

  /** Set once, before the session is published. */
  private volatile @Nullable StoreSession delegate;

  private volatile boolean attached;

  /** Loss reports that arrived during a reattachment. Thread-safe. */
  private final Queue<Set<RequestId>> deferredLossReports = new ConcurrentLinkedQueue<>();

  /** Set when the session is closed or its end is reported. The listener gets no further events. */
  private volatile boolean ended;

  FaultySession(FaultyStore store, SessionListener listener) {
    this.store = store;
    this.listener = listener;
  }

  void onOpened(StoreSession realSession, boolean connected) {
    delegate = realSession;
    attached = connected;
    if (!connected) {
      store.connection().socket().sendConnectionEvent(listener::onDetached);
    }
  }

  private StoreSession delegate() {
    StoreSession realSession = delegate;
    if (realSession == null) {
      throw new IllegalStateException("Not open yet");
    }
    return realSession;
  }

  @Override
  public String id() {
    return delegate().id();
  }

  @Override
  public Duration ttl() {
    return delegate().ttl();
  }

  @Override
  public Duration renewalInterval() {
    return delegate().renewalInterval();
  }

  @Override
  public long renewedFrom(long sentNanos) {
    return delegate().renewedFrom(sentNanos);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    // A short timeout leaves time to reconnect and retry before the session expires.
    Duration sixthOfTtl = ttl().dividedBy(6);
    Duration commandTimeout = store.commandTimeout();
    return call(
        CallType.RENEW,
        "",
        sixthOfTtl.compareTo(commandTimeout) < 0 ? sixthOfTtl : commandTimeout,
        () -> delegate().renew(heldRequests));
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    if (attached) {
      withMutex(() -> {
        possiblyStoredRequests.put(request.id(), request.resource());
        discardedRequests.remove(request.id());
      });
    }
    return callForRequest(
            request.id(),
            CallType.REQUEST,
            request.resource().name(),
            () -> delegate().request(request))
        .thenApply(answer -> {
          if (answer instanceof RequestAnswer.Refused) {
            withMutex(() -> possiblyStoredRequests.remove(request.id()));
          }
          return answer;
        });
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    if (attached && request instanceof LatchRequest.Await) {
      withMutex(() -> possiblyStoredRequests.put(request.id(), request.latch()));
    }
    return callForRequest(
        request.id(), CallType.LATCH, request.latch().name(), () -> delegate().latch(request));
  }

  @Override
  public CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    withMutex(() -> requests.forEach(this::markInFlight));
    return call(
            CallType.REQUEST_TOGETHER,
            requests.get(0).resource().name(),
            store.commandTimeout(),
            () -> delegate().requestTogether(requests, allOrNone))
        .whenComplete((answers, failure) -> withMutex(() -> onBatchCompleted(requests, answers)));
  }

  private void markInFlight(Request request) {
    if (attached) {
      possiblyStoredRequests.put(request.id(), request.resource());
      discardedRequests.remove(request.id());
    }
    if (!inFlight.add(request.id())) {
      store.recordViolation("A call for " + request.id() + " is already in flight");
    }
  }

  private void onBatchCompleted(List<Request> requests, @Nullable List<RequestAnswer> answers) {
    requests.forEach(request -> inFlight.remove(request.id()));
    if (answers == null) {
      return;
    }
    for (int i = 0; i < requests.size(); i++) {
      if (i >= answers.size() || answers.get(i) instanceof RequestAnswer.Refused) {
        possiblyStoredRequests.remove(requests.get(i).id());
      }
    }
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return callForRequest(
            id, CallType.RELEASE, resource.name(), () -> delegate().release(resource, id))
        .thenApply(answer -> {
          withMutex(() -> possiblyStoredRequests.remove(id));
          return answer;
        });
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return call(
        CallType.START_LEASE_TIME,
        resource.name(),
        store.commandTimeout(),
        () -> delegate().settle(resource, id, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return call(
        CallType.EXTEND_LEASE_TIME,
        resource.name(),
        store.commandTimeout(),
        () -> delegate().extendLeaseTime(resource, id, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> repeatExtension(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return call(
        CallType.EXTEND_LEASE_TIME,
        resource.name(),
        store.commandTimeout(),
        () -> delegate().repeatExtension(resource, id, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    if (store.lacksMinimumHolds) {
      return StoreSession.super.holdAtLeast(resource, id, minimum);
    }
    return call(
        CallType.SET_MINIMUM_HOLD,
        resource.name(),
        store.commandTimeout(),
        () -> delegate().holdAtLeast(resource, id, minimum));
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return callForRequest(
        id, CallType.SHRINK, resource.name(), () -> delegate().shrink(resource, id, units));
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return callForRequest(
        change.id(),
        CallType.CHANGE_PERMITS,
        change.semaphore().name(),
        () -> delegate().changePermits(change));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return call(CallType.ACKNOWLEDGE, "", store.commandTimeout(), () -> delegate().acknowledge(id));
  }

  @Override
  public CompletionStage<Void> close() {
    CompletionStage<Void> answer =
        call(CallType.CLOSE, "", store.commandTimeout(), () -> delegate().close());
    ended = true;
    store.connection().unregister(this);
    return answer;
  }

  /** Sends a call that concerns one request. The SPI allows only one call in flight per request. */
  private <T> CompletableFuture<T> callForRequest(
      RequestId id, CallType type, String lockName, Supplier<CompletionStage<T>> send) {
    withMutex(() -> {
      if (!inFlight.add(id)) {
        store.recordViolation(type + " sent while another call for " + id + " is in flight");
      }
    });
    return call(type, lockName, store.commandTimeout(), send)
        .whenComplete((result, failure) -> withMutex(() -> inFlight.remove(id)));
  }

  private <T> CompletableFuture<T> call(
      CallType type, String lockName, Duration timeout, Supplier<CompletionStage<T>> send) {
    if (!attached) {
      CompletableFuture<T> answer = new CompletableFuture<>();
      store
          .connection()
          .socket()
          .sendConnectionEvent(() ->
              answer.completeExceptionally(
                  store.connection().unavailable(lockName, "not attached yet")));
      return answer;
    }
    return store.call(type, lockName, timeout, send);
  }

  /**
   * Whether the store has lost the request, which invalidates any grant that is still in flight.
   */
  boolean wasDiscarded(RequestId id) {
    return discardedRequests.contains(id);
  }

  /**
   * Marks the session as disconnected and notifies the listener. Called with the connection's mutex
   * held.
   */
  void detach(SimulatedSocket nextSocket) {
    if (attached) {
      attached = false;
      nextSocket.sendConnectionEvent(() -> notifyUnlessEnded(listener::onDetached));
    }
  }

  /**
   * Schedules a simulated server restart for the next {@link #attach}. The restart loses the given
   * fraction of the requests. Called with the connection's mutex held.
   */
  void scheduleDataLoss(double fraction) {
    pendingLossFraction = fraction;
  }

  /** Verifies the session over a new socket. Called with the connection's mutex held. */
  void attach(SimulatedSocket socket) {
    socket.sendToClient(() -> verifyAfterReconnect(socket), Duration.ZERO);
  }

  private void verifyAfterReconnect(SimulatedSocket socket) {
    if (ended) {
      return;
    }
    boolean serverRestarted = pendingLossFraction >= 0;
    List<Known> trackedRequests = serverRestarted ? listener.known() : List.of();
    CompletionStage<?> dataLossApplied = applyDataLoss(serverRestarted, trackedRequests);
    Set<RequestId> missing = findLostRequests(trackedRequests);
    long sentNanos = store.context().time().nanos();
    dataLossApplied
        .thenCompose(done -> delegate().renew())
        .whenComplete((answer, failure) ->
            socket.sendToClient(
                () -> onVerified(socket, sentNanos, serverRestarted, missing, answer),
                store.faults().chooseNotificationDelivery().delay()));
  }

  private Set<RequestId> findLostRequests(List<Known> trackedRequests) {
    Set<RequestId> missing = new HashSet<>();
    withMutex(() ->
        trackedRequests.stream()
            .map(Known::id)
            .filter(unreportedLosses::contains)
            .forEach(missing::add));
    return missing;
  }

  /**
   * Simulates a server restart by releasing requests in the real store. It releases a random
   * fraction of the tracked requests, and every request that the client no longer tracks.
   */
  private CompletableFuture<?> applyDataLoss(boolean serverRestarted, List<Known> trackedRequests) {
    if (!serverRestarted) {
      return CompletableFuture.completedFuture(null);
    }
    Set<RequestId> survivingIds = new HashSet<>();
    Map<RequestId, ResourceId> toRelease = new LinkedHashMap<>();
    withMutex(() -> {
      for (Known request : trackedRequests) {
        if (unreportedLosses.contains(request.id())) {
          continue;
        }
        if (store.faults().randomChance(pendingLossFraction)) {
          if (request.held()) {
            unreportedLosses.add(request.id());
          }
          toRelease.put(request.id(), request.resource());
        } else {
          survivingIds.add(request.id());
        }
      }
      toRelease.putAll(possiblyStoredRequests);
      toRelease.keySet().removeAll(survivingIds);
      possiblyStoredRequests.keySet().retainAll(survivingIds);
      discardedRequests.addAll(toRelease.keySet());
    });
    return CompletableFuture.allOf(
        toRelease.entrySet().stream()
            .map(entry -> delegate().release(entry.getValue(), entry.getKey()))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  private void onVerified(
      SimulatedSocket socket,
      long sentNanos,
      boolean serverRestarted,
      Set<RequestId> missing,
      @Nullable RenewAnswer answer) {
    if (answer == null) {
      store.context().scheduler().schedule(() -> attach(socket), ATTACH_RETRY_DELAY.toNanos());
    } else if (answer == RenewAnswer.GONE) {
      end();
    } else if (!ended) {
      withMutex(unreportedLosses::clear);
      pendingLossFraction = -1;
      attached = true;
      listener.onAttached(sentNanos, serverRestarted, missing);
      deliverDeferredLossReports();
    }
  }

  /**
   * Reports requests that the store no longer has, but waits until the session is attached. A
   * request may be missing because it was revoked. If the disconnect dropped that revocation, the
   * client receives it only during the reattachment.
   */
  void reportMissing(Set<RequestId> missing) {
    deferredLossReports.add(missing);
    deliverDeferredLossReports();
  }

  private void deliverDeferredLossReports() {
    while (attached) {
      Set<RequestId> missing = deferredLossReports.poll();
      if (missing == null) {
        return;
      }
      listener.onMissing(missing);
    }
  }

  /** Reports that the store has ended the session. */
  void end() {
    if (!ended) {
      ended = true;
      store.connection().unregister(this);
      listener.onGone();
    }
  }

  void notifyUnlessEnded(Runnable event) {
    if (!ended) {
      event.run();
    }
  }

  private void withMutex(Runnable change) {
    mutex.lock();
    try {
      change.run();
    } finally {
      mutex.unlock();
    }
  }

  /** Returns the listener to register with the real store. */
  SessionListener storeListener() {
    return new FaultyListener(store, listener, this);
  }
}
