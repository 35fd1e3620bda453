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
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One session of this client in one shard of the store, from its opening to its end.
 *
 * <pre>
 *            no renewal confirmed for TTL/2, or the clocks say "suspended"
 *   HELD ----------------------------------------------------------------> SUSPECT
 *     ^                                                                       |
 *     '------------------------- renewal confirmed --------------------------'
 *   HELD, SUSPECT --validity ran out, or the store says "gone"--> LOST   (final)
 *   HELD, SUSPECT --client closes--> CLOSED                              (final)
 * </pre>
 *
 * <p>HELD and SUSPECT are not stored: they are computed from the lease clock at each check, so that
 * they are right after a pause. Only the two ends are stored. A lost session is never brought back;
 * the keeper opens a fresh one for the next request.
 *
 * <p>Threads: events come on the store's threads and the timer. Members live in a concurrent map; a
 * member that joins while the session ends is either told of the end or refused, because it is put
 * into the map before the end is looked at, and the end is set before the map is walked.
 */
public final class ClientSession implements SessionListener {

  private static final Logger LOGGER = System.getLogger(ClientSession.class.getName());
  private static final long REMINDER_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How a session ended. */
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
  // Set while a suspect session is being verified, so that it is begun once.
  private final AtomicBoolean verifying = new AtomicBoolean();
  // Written by the store's event thread and by onAttached; read anywhere, only to choose when to
  // send again, so a stale value costs a failed attempt.
  private volatile boolean attached = true;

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
                lose(LossReason.STORE_SAID);
              }
            },
            new HeldLockSampler(members.all())::nextSample);
  }

  /**
   * Opens a session.
   *
   * @param onEnd called once when the session has ended, before its members are told
   */
  static CompletableFuture<ClientSession> open(
      EngineContext context,
      int shard,
      Duration ttl,
      CallQueue calls,
      Consumer<ClientSession> onEnd) {
    long sentNanos = context.time().nanos();
    long sentWallMillis = context.time().wallMillis();
    EarlyEvents events = new EarlyEvents();
    return context
        .store()
        .openSession(shard, ttl, events)
        .thenApply(
            opened -> {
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

  /** Whether the machine may have been suspended, so that only the store knows. Asks it. */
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

  /** Whether nothing new may be given to the application until the store has confirmed. */
  public boolean suspect(long nowNanos) {
    if (!clock.stale(nowNanos) && !clock.mayHaveBeenSuspended()) {
      return false;
    }
    verifySoon();
    return true;
  }

  /** How it stands, for people. Changes nothing. */
  ClientStatus.Session status(long nowNanos) {
    return new ClientStatus.Session(
        store.id(),
        attached,
        clock.stale(nowNanos) || clock.mayHaveBeenSuspended(),
        store.ttl(),
        Duration.ofNanos(Math.max(0, remainingNanos(nowNanos))));
  }

  /** Warns and renews on the timer, because callers may hold a mutex. Once until confirmed. */
  private void verifySoon() {
    if (verifying.compareAndSet(false, true)) {
      var unused = context.scheduler().schedule(this::verify, 0);
    }
  }

  private void verify() {
    if (finalState.get() != null || !verifying.get()) {
      return;
    }
    LOGGER.log(
        Level.WARNING,
        "Session {0} in {1} is suspect: no renewal was confirmed for half of its TTL, or the"
            + " machine was suspended. It is lost in {2} unless the store confirms it.",
        store.id(),
        context.store().address(),
        DurationText.of(
            Duration.ofMillis(Math.max(0, remainingNanos(context.time().nanos())) / 1_000_000)));
    renewer.renewNow();
  }

  /** Whether a connection is there as far as is known. */
  public boolean attached() {
    return attached;
  }

  /** Adds a request; false if the session has ended, and then nothing is remembered. */
  public boolean join(SessionMember member) {
    members.add(member);
    if (finalState.get() != null) {
      // Whoever removes it tells it: either the end's walk, or this caller by the answer.
      return members.remove(member.id()) == null;
    }
    return true;
  }

  /** Forgets a request. */
  public void leave(RequestId id) {
    members.remove(id);
    poller.remove(id);
  }

  /** A member waits in the store. */
  public void startPolling(SessionMember member, Duration checkAgainIn) {
    poller.add(member, checkAgainIn);
  }

  /** Polls the longest waiter for a resource now, if there is one. */
  public void pollOldest(ResourceId resource) {
    SessionMember oldest = poller.oldest(resource);
    if (oldest != null) {
      // On the timer, because a store that responds at once would make this recursive.
      var unused = context.scheduler().schedule(oldest::poll, 0);
    }
  }

  /** A member waits no more. */
  public void stopPolling(RequestId id) {
    poller.remove(id);
  }

  /** The session is over: everything that hangs on it is told. Only the first call counts. */
  public void lose(LossReason reason) {
    if (!finalState.compareAndSet(null, FinalState.LOST)) {
      return;
    }
    stop();
    LOGGER.log(
        Level.WARNING,
        "Session {0} in {1} is lost ({2}); requests affected: {3}",
        store.id(),
        context.store().address(),
        reason,
        members.size());
    context.callbacks().notifyListeners(listener -> listener.onSessionLost(reason));
    members.notifyLost(reason);
    // If it still lives in the store, nobody must wait for its TTL. A failure is logged there.
    cleanup.discard();
  }

  /**
   * Ends the session in order; members have released before.
   *
   * @return completes when the store has confirmed, or has failed to
   */
  CompletableFuture<@Nullable Void> close() {
    if (!finalState.compareAndSet(null, FinalState.CLOSED)) {
      return CompletableFuture.completedFuture(null);
    }
    stop();
    return cleanup.close().thenRun(this::endRequests).thenApply(done -> null);
  }

  /**
   * Ends the session together with locks that it holds. The caller then calls {@link #endRequests}.
   *
   * @return completes with whether the store has confirmed
   */
  public CompletableFuture<Boolean> closeHolding(Iterable<Known> unreleased) {
    if (!finalState.compareAndSet(null, FinalState.CLOSED)) {
      return CompletableFuture.completedFuture(false);
    }
    stop();
    return cleanup.closeHolding(unreleased);
  }

  /** Ends the requests that are left after closing; no response to them matters any more. */
  public void endRequests() {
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

  /** Loses the session when its validity has run out; otherwise looks again then. */
  private void checkExpiry() {
    long nowNanos = context.time().nanos();
    long remainingNanos = clock.remainingNanos(nowNanos);
    if (remainingNanos <= 0) {
      lose(LossReason.EXPIRED);
      return;
    }
    long delay = suspect(nowNanos) ? remainingNanos : clock.staleInNanos(nowNanos);
    expiryTimer.schedule(this::checkExpiry, delay);
  }

  /** Returns false if it is no news, or too late. */
  private boolean confirm(long sentNanos, long sentWallMillis) {
    if (finalState.get() != null) {
      return false;
    }
    if (clock.remainingNanos(context.time().nanos()) <= 0) {
      // The answer came after the end that the application was, or could have been, told.
      lose(LossReason.EXPIRED);
      return false;
    }
    if (!clock.confirm(sentNanos, sentWallMillis)) {
      return false;
    }
    if (verifying.getAndSet(false)) {
      LOGGER.log(Level.INFO, "Session {0} is confirmed again", store.id());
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
    members.notifyMember(id, SessionMember::onOthersWait);
  }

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

  @Override
  public void onDetached() {
    if (attached) {
      attached = false;
      disconnectTimer.schedule(this::notifyStillDetached, REMINDER_NANOS);
    }
    members.all().forEach(SessionMember::onDetached);
  }

  /** Nothing is sent while disconnected, so no failed call would end the waits without a limit. */
  private void notifyStillDetached() {
    if (!attached) {
      disconnectTimer.schedule(this::notifyStillDetached, REMINDER_NANOS);
      members.all().forEach(SessionMember::onStillDetached);
    }
  }

  @Override
  public List<Known> known() {
    return members.known();
  }

  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    attached = true;
    missing.forEach(
        id -> members.notifyMember(id, member -> member.onMissing(DetectedBy.RECONNECT)));
    // What the wall clock showed when it was sent, if it was not stepped since.
    long sinceMillis = (context.time().nanos() - sentNanos) / 1_000_000;
    long sentWallMillis = context.time().wallMillis() - sinceMillis;
    // The attach may have been sent before a suspension, so only a renewal resolves one.
    boolean extended = !clock.mayHaveBeenSuspended() && confirm(sentNanos, sentWallMillis);
    List<SessionMember> oldestFirst = members.oldestFirst();
    for (Phase phase : Phase.values()) {
      for (SessionMember member : oldestFirst) {
        member.onAttached(phase, processChanged);
      }
    }
    if (!extended) {
      // The store has the session, and nothing yet that confirms it.
      renewer.renewNow();
    }
  }

  @Override
  public void onGone() {
    lose(LossReason.STORE_SAID);
  }

  @Override
  public String toString() {
    return "session " + Objects.requireNonNull(store.id()) + " in " + context.store().address();
  }
}
