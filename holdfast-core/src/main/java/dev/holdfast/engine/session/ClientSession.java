package dev.holdfast.engine.session;

import dev.holdfast.ClientStatus;
import dev.holdfast.LossReason;
import dev.holdfast.engine.flow.CallQueue;
import dev.holdfast.engine.session.SessionMember.DetectedBy;
import dev.holdfast.engine.session.SessionMember.Phase;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.ReclaimingListener;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One session of this client in one shard of the store.
 *
 * <pre>
 * VALID          --no renewal for TTL/2, or suspend detected--> SUSPECT
 * SUSPECT        --renewal confirmed-->                         VALID
 * VALID, SUSPECT --validity ran out, or gone in the store-->    LOST     (final)
 * VALID, SUSPECT --client closes-->                             CLOSED   (final)
 * </pre>
 *
 * <p>Only the final states are stored. VALID and SUSPECT are computed from the {@link LeaseClock}
 * at each check, so that they are correct after a pause. A lost session is never restored: the
 * {@link SessionManager} opens a new one for the next request.
 *
 * <p>Events arrive on store threads and the timer. The session's requests, called its
 * <i>members</i>, are kept in a concurrent map. A member that joins while the session ends is
 * always either notified or refused: {@link #join} inserts it before reading the final state, and
 * the ending thread sets that state before iterating.
 */
public final class ClientSession implements SessionListener, ReclaimingListener {

  private static final Logger LOGGER = System.getLogger(ClientSession.class.getName());
  private static final long STILL_DISCONNECTED_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private enum FinalState {
    LOST,
    CLOSED
  }

  private final EngineContext context;
  private final StoreSession store;
  private final CallQueue calls;
  private final BackgroundCleanup cleanup;
  private final LeaseClock clock;
  private final SessionRenewer renewer;
  private final WaiterPoller poller;
  private final TimerSlot disconnectTimer;
  private final TimerSlot expiryTimer;
  private final Consumer<ClientSession> onEnd;
  private final SessionMembers members = new SessionMembers();
  private final AtomicReference<@Nullable FinalState> finalState = new AtomicReference<>();
  // Set while a suspect session is being verified, so that verification starts only once. The id
  // changes if the store reclaims the session on another server.
  private final AtomicReference<@Nullable String> suspectId = new AtomicReference<>();
  // Set while a check for a refusal is scheduled.
  private final AtomicBoolean watching = new AtomicBoolean();
  // Written by the store's event thread and read anywhere. It only decides when to retry, so a
  // stale value costs one failed attempt.
  private volatile boolean connected = true;
  private final AtomicInteger serverChanges = new AtomicInteger();
  private final AtomicInteger verifications = new AtomicInteger();

  private ClientSession(
      EngineContext context,
      StoreSession store,
      CallQueue calls,
      long sentNanos,
      long sentWallMillis,
      Consumer<ClientSession> onEnd) {
    this.context = context;
    this.store = store;
    this.calls = calls;
    this.cleanup = new BackgroundCleanup(store, calls);
    this.onEnd = onEnd;
    this.clock = new LeaseClock(context.time(), store.ttl(), sentNanos, sentWallMillis);
    this.poller = new WaiterPoller(context, store.ttl());
    this.disconnectTimer = new TimerSlot(context.scheduler());
    this.expiryTimer = new TimerSlot(context.scheduler());
    this.renewer =
        new SessionRenewer(
            context,
            store,
            new SessionRenewer.Listener() {
              @Override
              public void onRenewed(long renewalSentNanos, long renewalSentWallMillis) {
                confirm(renewalSentNanos, renewalSentWallMillis);
              }

              @Override
              public void onGone() {
                ClientSession.this.onGone();
              }
            },
            new HeldLockSampler(members.all())::nextSample);
  }

  /**
   * Opens a session.
   *
   * @param onEnd called once when the session has ended, before its members are notified
   */
  static CompletableFuture<ClientSession> open(
      EngineContext context,
      int shard,
      Duration ttl,
      CallQueue calls,
      Consumer<ClientSession> onEnd) {
    context.slowStart().observe();
    long sentNanos = context.time().nanos();
    long sentWallMillis = context.time().wallMillis();
    EarlyEvents events = new EarlyEvents();
    return context
        .store()
        .openSession(shard, ttl, events)
        .thenApply(opened -> {
          ClientSession session =
              new ClientSession(context, opened, calls, sentNanos, sentWallMillis, onEnd);
          session.renewer.start();
          session.checkExpiry();
          events.deliverTo(session);
          return session;
        })
        .toCompletableFuture();
  }

  /** The store's side of the session. */
  public StoreSession store() {
    return store;
  }

  /** The queue through which calls reach {@link #store}. */
  public CallQueue calls() {
    return calls;
  }

  /** The time to live that the store granted. */
  public Duration ttl() {
    return store.ttl();
  }

  /**
   * Whether the machine may have been suspended since the last renewal. If so, starts a renewal.
   */
  public boolean mayHaveBeenSuspended() {
    if (!clock.mayHaveBeenSuspended()) {
      return false;
    }
    verifySoon();
    return true;
  }

  /** Nanoseconds of validity left; zero or negative when it has run out. */
  public long remainingNanos(long nowNanos) {
    return finalState.get() == null ? clock.remainingNanos(nowNanos) : 0;
  }

  /** The time until the last renewal runs out, even if the session has ended. May be negative. */
  public long untilExpiryNanos(long nowNanos) {
    return clock.remainingNanos(nowNanos);
  }

  /**
   * Whether the session may have expired, because a renewal is overdue or the machine was
   * suspended. If so, starts a renewal; new leases must be withheld until it succeeds.
   */
  public boolean isSuspect(long nowNanos) {
    if (!clock.isRenewalOverdue(nowNanos) && !clock.mayHaveBeenSuspended()) {
      return false;
    }
    verifySoon();
    return true;
  }

  /** A snapshot for {@link ClientStatus}. Has no side effects. */
  ClientStatus.Session status(long nowNanos) {
    return new ClientStatus.Session(
        store.id(),
        connected,
        clock.isRenewalOverdue(nowNanos) || clock.mayHaveBeenSuspended(),
        store.ttl(),
        Duration.ofNanos(Math.max(0, remainingNanos(nowNanos))));
  }

  /**
   * Logs a warning and renews, on the timer thread because callers may hold a mutex. Does so only
   * once until a renewal succeeds.
   */
  private void verifySoon() {
    if (suspectId.compareAndSet(null, store.id())) {
      var _ = context.scheduler().schedule(this::verify, 0);
    }
  }

  private void verify() {
    String id = suspectId.get();
    if (finalState.get() != null || id == null) {
      return;
    }
    LOGGER.log(
        Level.WARNING,
        "Session {0} in {1} is suspect: no renewal was confirmed for half of its TTL, or the"
            + " machine was suspended. It is lost in {2} unless the store confirms it.{3}",
        id,
        context.store().address(),
        DurationText.of(
            Duration.ofMillis(Math.max(0, remainingNanos(context.time().nanos())) / 1_000_000)),
        renewer.describeFailure());
    renewer.renewNow();
    members.all().forEach(SessionMember::onSuspect);
  }

  /** Whether the session is connected, as far as is known. */
  public boolean connected() {
    return connected;
  }

  /**
   * Registers a request as a member, which receives this session's events; returns false without
   * registering it if the session has ended.
   */
  public boolean join(SessionMember member) {
    members.add(member);
    if (finalState.get() != null) {
      // Exactly one thread removes the member. If it is this one, refuse the member. Otherwise the
      // other thread calls its onSessionLost, so it counts as joined.
      return members.remove(member.id()) == null;
    }
    return true;
  }

  /** Removes a request. */
  public void leave(RequestId id) {
    members.remove(id);
    poller.remove(id);
  }

  /** Starts polling for a member that is queued in the store. */
  public void startPolling(SessionMember member, Duration pollDelay) {
    poller.add(member, pollDelay);
  }

  /** Immediately polls the oldest waiter for a resource, if there is one. */
  public void pollOldest(ResourceId resource) {
    SessionMember oldest = poller.oldest(resource);
    if (oldest != null) {
      // Poll on the timer thread: a poll's response can trigger the next poll, which would recurse
      // if the store responds synchronously.
      var _ = context.scheduler().schedule(oldest::poll, 0);
    }
  }

  public void stopPolling(RequestId id) {
    poller.remove(id);
  }

  /** Marks the session as lost and notifies its members. Idempotent. */
  public void lose(LossReason reason) {
    if (!finalState.compareAndSet(null, FinalState.LOST)) {
      return;
    }
    stop();
    LOGGER.log(
        Level.WARNING,
        "Session {0} in {1} is lost ({2}); requests affected: {3}.{4}",
        store.id(),
        context.store().address(),
        reason,
        members.size(),
        renewer.describeFailure());
    context.callbacks().notifyListeners(listener -> listener.onSessionLost(reason));
    members.notifyLost(reason);
    // If the store still has the session, other clients should not have to wait for its TTL.
    cleanup.closeLostSession();
  }

  /**
   * Closes the session after its members have released.
   *
   * @return completes when the store has confirmed, or the call has failed
   */
  CompletableFuture<@Nullable Void> close() {
    if (!finalState.compareAndSet(null, FinalState.CLOSED)) {
      return CompletableFuture.completedFuture(null);
    }
    stop();
    return cleanup.close().thenRun(this::endRequests).thenApply(done -> null);
  }

  /**
   * Ends the requests that remain after closing, as if the store had reported the session gone.
   * Their responses no longer matter.
   */
  private void endRequests() {
    members.notifyLost(LossReason.STORE_SAID);
  }

  /** Reports every lease lost and stops renewing, but leaves the session to expire in the store. */
  CompletableFuture<@Nullable Void> abandon() {
    if (finalState.compareAndSet(null, FinalState.LOST)) {
      stop();
      members.notifyLost(LossReason.EXPIRED);
    }
    return CompletableFuture.completedFuture(null);
  }

  private void stop() {
    renewer.stop();
    poller.stop();
    disconnectTimer.close();
    expiryTimer.close();
    onEnd.accept(this);
  }

  /** Loses the session if its validity has run out; otherwise schedules the next check. */
  private void checkExpiry() {
    long nowNanos = context.time().nanos();
    long remainingNanos = clock.remainingNanos(nowNanos);
    if (remainingNanos <= 0) {
      lose(LossReason.EXPIRED);
      return;
    }
    long delay = isSuspect(nowNanos) ? remainingNanos : clock.nanosUntilOverdue(nowNanos);
    expiryTimer.schedule(this::checkExpiry, delay);
  }

  /** Applies a renewal; returns false if it extends nothing or comes too late. */
  private boolean confirm(long sentNanos, long sentWallMillis) {
    if (finalState.get() != null) {
      return false;
    }
    if (clock.remainingNanos(context.time().nanos()) <= 0) {
      // Do not revive the session, because the application may already have seen it expire.
      lose(LossReason.EXPIRED);
      return false;
    }
    if (!clock.confirm(sentNanos, sentWallMillis)) {
      return false;
    }
    String formerId = suspectId.getAndSet(null);
    if (formerId != null) {
      String id = store.id();
      LOGGER.log(
          Level.INFO,
          "Session {0} is confirmed again{1}",
          formerId,
          id.equals(formerId) ? "" : ", as session " + id);
    }
    for (SessionMember member : members.all()) {
      member.onConfirmed();
    }
    return true;
  }

  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    SessionMember member = members.get(id);
    if (member != null) {
      member.onGrant(grant);
    } else if (finalState.get() == null) {
      cleanup.release(id, resource);
    }
  }

  @Override
  public void onRevoked(Revocation revocation) {
    SessionMember member = members.get(revocation.id());
    if (member != null) {
      member.onRevoked(revocation, () -> cleanup.acknowledge(revocation.id()));
    } else if (finalState.get() == null) {
      cleanup.releaseRevoked(revocation.id(), revocation.resource());
    }
  }

  @Override
  public void onOthersWait(RequestId id) {
    members.notifyMember(id, SessionMember::onContended);
  }

  @Override
  public void onCallsBlocked(int count) {
    calls.setBlocked(count);
  }

  /**
   * The store asks for a queued request to be repeated. Despite the event's name, only the response
   * tells whether the request is refused.
   */
  @Override
  public void onRefused(RequestId id) {
    members.notifyMember(id, SessionMember::poll);
  }

  @Override
  public void onMissing(Set<RequestId> missing) {
    missing.forEach(id -> members.notifyMember(id, member -> member.onMissing(DetectedBy.CHECK)));
  }

  @Override
  public void onLatchEnded(RequestId id, long round, LatchEnd latchEnd) {
    members.notifyMember(id, member -> member.onLatchEnded(round, latchEnd));
  }

  /** The connection was lost. */
  @Override
  public void onDetached() {
    if (connected) {
      connected = false;
      disconnectTimer.schedule(this::notifyStillDisconnected, STILL_DISCONNECTED_INTERVAL_NANOS);
    }
    members.all().forEach(SessionMember::onDisconnected);
  }

  /**
   * Periodically notifies members of the ongoing disconnect, so that they can fail waits that have
   * no timeout. No calls are sent while disconnected, so no call failure would end those waits.
   */
  private void notifyStillDisconnected() {
    if (!connected) {
      disconnectTimer.schedule(this::notifyStillDisconnected, STILL_DISCONNECTED_INTERVAL_NANOS);
      members.all().forEach(SessionMember::onStillDisconnected);
    }
  }

  /**
   * Notifies the members if the connection that the store is opening is refused. The SPI has no
   * event for that, so the timer asks for the few seconds that a replacement lasts.
   */
  public void watchForRefusal() {
    if (watching.compareAndSet(false, true)) {
      var _ = context.scheduler().schedule(this::checkRefusal, RetryPolicy.DELAY_NANOS);
    }
  }

  private void checkRefusal() {
    watching.set(false);
    RetryPolicy policy = new RetryPolicy(context.store());
    if (policy.isReplacing() && finalState.get() == null) {
      watchForRefusal();
    } else if (policy.isRefused()) {
      members.all().forEach(SessionMember::onConnectionRefused);
    }
  }

  /** The requests that this client holds or waits for, for the store to verify. */
  @Override
  public List<Known> known() {
    verifications.incrementAndGet();
    return members.trackedRequests();
  }

  /** Whether a request is granted and not being released, even if its lease was revoked. */
  public boolean holdsGrants() {
    return members.trackedRequests().stream().anyMatch(Known::held);
  }

  /** How often the store has listed the requests. It rises before any request is read. */
  public int verifications() {
    return verifications.get();
  }

  /** After a suspend, the session may have expired long before the store crashed. */
  @Override
  public @Nullable HeldGrant heldGrant(RequestId id) {
    SessionMember member = members.get(id);
    return member == null || clock.mayHaveBeenSuspended() ? null : member.heldGrant();
  }

  @Override
  public void onReclaimed(RequestId id) {
    members.notifyMember(id, SessionMember::onReclaimed);
  }

  @Override
  public List<Known> releasing() {
    return members.releasingRequests();
  }

  /** How often a different server process has responded. It rises before members are notified. */
  public int serverChanges() {
    return serverChanges.get();
  }

  /** The session has reconnected. */
  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    connected = true;
    if (processChanged) {
      serverChanges.incrementAndGet();
    }
    missing.forEach(
        id -> members.notifyMember(id, member -> member.onMissing(DetectedBy.RECONNECT)));
    // The wall-clock time of sending, assuming that the clock was not stepped since.
    long sinceMillis = (context.time().nanos() - sentNanos) / 1_000_000;
    long sentWallMillis = context.time().wallMillis() - sinceMillis;
    // The reattach request may have been sent before a system suspend, so after a suspend only a
    // new renewal confirms the session.
    boolean extended = !clock.mayHaveBeenSuspended() && confirm(sentNanos, sentWallMillis);
    List<SessionMember> oldestFirst = members.oldestFirst();
    for (Phase phase : Phase.values()) {
      for (SessionMember member : oldestFirst) {
        member.onReconnected(phase, processChanged);
      }
    }
    if (!extended) {
      // The store has the session, but its validity was not extended.
      renewer.renewNow();
    }
  }

  /** The store has reported that the session no longer exists. */
  @Override
  public void onGone() {
    lose(LossReason.STORE_SAID);
  }

  @Override
  public String toString() {
    return "session " + Objects.requireNonNull(store.id()) + " in " + context.store().address();
  }
}
