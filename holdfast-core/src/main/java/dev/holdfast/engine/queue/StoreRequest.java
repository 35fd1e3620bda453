package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.request.RequestDriver;
import dev.holdfast.engine.session.AsyncReleases;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.engine.session.SessionMember;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one lock or semaphore request, from its creation until it is removed from
 * the store.
 *
 * <p>Mutable fields are guarded by the queue's mutex. Lease checks and session events read the
 * volatile fields without it.
 */
final class StoreRequest extends RequestDriver {

  private final LocalQueue queue;
  private final AcquireSpec spec;
  private final boolean leaseTimeDeferred;
  private final HandoffBudget budget = new HandoffBudget();

  private volatile RequestState state = RequestState.REQUESTING;
  // Also written when a call is sent, before the store can respond to it.
  private volatile long firstSentNanos;
  private volatile boolean sent;
  private volatile int verificationsAtSend;
  // Created on first use, which for most requests is their release.
  private @Nullable ReleaseState releaseState;

  // Whether the request had to queue in the store. If so, its lease time starts at the grant rather
  // than at the first call.
  private boolean grantedFromQueue;
  private boolean everGranted;
  private boolean shared;
  private int units;
  private int leaseCount;
  private @Nullable Object attachment;

  StoreRequest(LocalQueue queue, boolean shared, AcquireSpec spec, boolean leaseTimeDeferred) {
    super(queue.client(), queue.client().nextRequestId());
    this.queue = queue;
    this.shared = shared;
    this.spec = spec;
    this.leaseTimeDeferred = leaseTimeDeferred;
    this.units = spec.units();
  }

  LocalQueue queue() {
    return queue;
  }

  /** The acquisition whose mode and options the store has recorded. */
  AcquireSpec spec() {
    return spec;
  }

  /** The lease time that the first call carries. */
  Optional<Duration> leaseTime() {
    return leaseTimeDeferred ? Optional.empty() : spec.options().leaseTime();
  }

  RequestState state() {
    return state;
  }

  HandoffBudget budget() {
    return budget;
  }

  /** The number that the store gave the grant. Constant once granted, so it needs no mutex. */
  long grantSequence() {
    return budget.sequence();
  }

  ModeState modeState() {
    return shared ? queue.lockState().shared() : queue.lockState().exclusive();
  }

  /** Moves the request to {@link SharedState}, because its writer has become a reader. */
  void downgrade() {
    shared = true;
  }

  /** The units requested, granted or kept. */
  int units() {
    return units;
  }

  /** The units left after partial releases; {@link Request#ALL} if there were none. */
  int unitsKept() {
    return releaseState != null && releaseState.hasPartialRelease() ? units : Request.ALL;
  }

  ReleaseState releaseState() {
    if (releaseState == null) {
      releaseState = new ReleaseState(queue, this);
    }
    return releaseState;
  }

  CompletableFuture<ReleaseOutcome> released() {
    return releaseState().done();
  }

  /** How many leases use the grant. A revoked lease counts until its holder releases it. */
  int leaseCount() {
    return leaseCount;
  }

  void adjustLeaseCount(int change) {
    leaseCount += change;
  }

  Object attachment(Object initial) {
    if (attachment == null) {
      attachment = initial;
    }
    return attachment;
  }

  boolean firstResponsePending() {
    return state == RequestState.REQUESTING;
  }

  /** How long the request's session is valid. Needs no mutex. */
  long remainingNanos(long nowNanos) {
    return session().remainingNanos(nowNanos);
  }

  boolean handoffAllowed(int handoffs, long nowNanos) {
    return state.isGranted()
        && !session().isSuspect(nowNanos)
        && queue.client().grantCache().isAboveFloor(grantSequence())
        && budget.allows(handoffs, nowNanos, session().ttl().toNanos());
  }

  /**
   * Whether the lease time may run from the first call. Otherwise {@link #startLeaseTime} starts
   * it.
   */
  boolean leaseTimeStartsAtFirstSend() {
    return leaseTime().isPresent() && !grantedFromQueue;
  }

  /** Whether any call has been passed to the store. */
  boolean sent() {
    return sent;
  }

  long firstSentNanos() {
    return firstSentNanos;
  }

  @Override
  public ResourceId resource() {
    return queue.resource();
  }

  @Override
  public OutageTracker outage() {
    return queue.outage();
  }

  @Override
  protected void transition(Consumer<Effects> transition) {
    queue.transition(transition);
  }

  @Override
  protected @Nullable SessionMember memberToJoin() {
    return state.isActive() ? new RequestMember(this) : null;
  }

  /**
   * Delays the request until this client's asynchronous releases of the resource have completed.
   * Otherwise it could overtake such a release and find the lock busy. A request whose wait time
   * exceeds the release timeout is sent at once, because it can queue in the store instead.
   */
  @Override
  protected CompletableFuture<ClientSession> sessionToJoin() {
    CompletableFuture<?> releases = client.asyncReleases().pendingFor(resource());
    return releases == null || spec.waitNanos() > AsyncReleases.TIMEOUT_NANOS
        ? super.sessionToJoin()
        : releases.thenCompose(_ -> super.sessionToJoin());
  }

  @Override
  protected void sendNext(Effects effects) {
    switch (state) {
      case REQUESTING, IN_DOUBT, QUEUED -> {
        if (hasJoinedSession()) {
          sendRequest(effects);
        } else {
          openSession(effects);
        }
      }
      case SHRINKING -> {
        int remainingUnits = units;
        send(
            Call.SHRINK,
            /* usesSlot= */ true,
            sentNanos -> session().store().shrink(resource(), id(), remainingUnits),
            (answer, next) -> onShrunk(answer, remainingUnits, next),
            effects);
      }
      case RELEASING -> {
        if (reachedStore()) {
          sendRelease(effects);
        } else {
          finish(ReleaseOutcome.RELEASED, effects);
        }
      }
      case AWAITING_RENEWAL, GRANTED, DONE -> {}
    }
  }

  @Override
  protected void onFailure(Call call, HoldfastException failure, Effects effects) {
    if (state == RequestState.RELEASING && (call == Call.SHRINK || !reachedStore())) {
      sendNext(effects);
    } else if (call == Call.CANCEL && alwaysRefused()) {
      finish(ReleaseOutcome.RELEASED, effects);
    } else if (call == Call.CANCEL && !(failure instanceof StoreRefusedException)) {
      // An outage can leave thousands of these requests. No caller will see their exceptions, whose
      // stack traces are several times the size of a request.
      queue.discardFailureIfUnused();
      retry();
    } else if (call == Call.SHRINK || call == Call.RELEASE || call == Call.CANCEL) {
      releaseState().onFailure(failure, effects);
      retry();
    } else if (state == RequestState.SHRINKING || state == RequestState.RELEASING) {
      retry();
    } else if (state.isGranted()) {
      // A pushed grant has overtaken the failed call.
      resetBackoff();
    } else if (failure instanceof StoreRefusedException || client.closed()) {
      client.storeHealth().onAcquisitionFailed(resource(), failure);
      modeState().onFailed(this, failure, effects);
      withdraw(effects);
    } else {
      if (state == RequestState.REQUESTING) {
        state = RequestState.IN_DOUBT;
      }
      client.storeHealth().onCallFailed(resource(), failure);
      modeState().onUnreachable(this, failure, effects);
      if (state.isActive()) {
        retry();
      }
    }
  }

  // ---- acquiring ---------------------------------------------------------------------------

  private void sendRequest(Effects effects) {
    boolean firstCall = !reachedStore();
    // Only the first call carries the lease time: see leaseTimeStartsAtFirstSend.
    Request request = spec.toRequest(id(), resource(), firstCall ? leaseTime() : Optional.empty());
    BatchRequest.Part part = firstCall ? spec.batchPart() : null;
    ClientSession session = session();
    send(
        Call.REQUEST,
        /* usesSlot= */ part == null,
        sentNanos -> {
          sent = true;
          verificationsAtSend = session.verifications();
          if (firstCall) {
            firstSentNanos = sentNanos;
          }
          return part == null ? session.store().request(request) : part.submit(session, request);
        },
        this::onAnswer,
        effects);
  }

  private void onAnswer(RequestAnswer answer, Effects effects) {
    if (answer instanceof RequestAnswer.Gone) {
      onSessionGone(effects);
      return;
    }
    boolean firstAnswer = state == RequestState.REQUESTING || state == RequestState.IN_DOUBT;
    client.storeHealth().onAnswer(resource(), answer, firstAnswer);
    if (answer instanceof RequestAnswer.Granted
        && state.isWaiting()
        && verificationsAtSend != session().verifications()) {
      // The grant may come from a former server, and the recovery has seen only a waiter. Ask
      // again.
      advance(effects);
      return;
    }
    // Whether this is the response to a poll. The state is RELEASING if the waiter timed out while
    // its poll was in flight.
    boolean polled =
        state == RequestState.QUEUED
            || (state == RequestState.RELEASING && grantedFromQueue && !everGranted);
    if (polled && !(answer instanceof RequestAnswer.Queued)) {
      // The outcome came from a poll, not a notification, so the next waiter may have missed its
      // notification too.
      ClientSession session = session();
      effects.add(() -> session.pollOldest(resource()));
    }
    switch (answer) {
      case RequestAnswer.Granted granted -> {
        if (state.isWaiting()) {
          units = granted.units();
        }
        onGranted(granted.grant(), effects);
      }
      case RequestAnswer.Queued queued -> onQueued(queued, effects);
      case RequestAnswer.Refused _ -> {
        finish(ReleaseOutcome.RELEASED, effects);
        modeState().onRefused(this, effects);
      }
      default -> {
        finish(ReleaseOutcome.RELEASED, effects);
        modeState()
            .onFailed(
                this,
                QueueFailures.unsatisfiable(
                    answer, resource().name(), spec.units(), client.store()),
                effects);
      }
    }
    if (!state.isWaiting()) {
      // A full or partial release may have been waiting for this response.
      advance(effects);
    }
  }

  private void onQueued(RequestAnswer.Queued answer, Effects effects) {
    if (state.isWaiting()) {
      state = RequestState.QUEUED;
      grantedFromQueue = true;
      session().startPolling(new RequestMember(this), answer.checkAgainIn());
      modeState().onQueued(this, effects);
    }
  }

  /** The store pushed a grant, possibly ahead of the response to the call in flight. */
  void onGrantPushed(Grant grant, Effects effects) {
    if (state.isActive()) {
      onStoreResponded();
      grantedFromQueue = true;
      if (state.isWaiting()) {
        cancelUnsent();
      }
      onGranted(grant, effects);
    }
  }

  private void onGranted(Grant grant, Effects effects) {
    long nowNanos = client.nanos();
    if (state.isWaiting()) {
      budget.begin(grant, nowNanos);
      everGranted = true;
      stopPolling();
      // Set the state before checking the session, so that a concurrent renewal sees it and
      // delivers the grant.
      state = RequestState.AWAITING_RENEWAL;
      if (!session().isSuspect(nowNanos)) {
        onSessionConfirmed(effects);
      }
    } else if (state.isGranted() && grant.sequence() != budget.sequence()) {
      // A second grant: the store lost the first, and others may have held the lock in between.
      loseAndRelease(effects);
    } else if (grant.othersWait()) {
      onContended(effects);
    }
  }

  /** Another client waits for the lock. */
  void onContended(Effects effects) {
    budget.onWaiterReported(client.nanos());
    releaseIfCached(effects);
  }

  void releaseIfCached(Effects effects) {
    if (releaseState != null) {
      releaseState.endCaching(effects);
    }
  }

  /** Called when the session is known to be alive. Delivers a withheld grant. */
  void onSessionConfirmed(Effects effects) {
    // The renewal may have been sent before a system suspend, in which case it does not prove that
    // the session is alive.
    if (state == RequestState.AWAITING_RENEWAL && !session().mayHaveBeenSuspended()) {
      state = RequestState.GRANTED;
      modeState().onGranted(this, effects);
    }
  }

  /**
   * Starts the lease time in the store, which the SPI calls {@code settle}. Not retried: the
   * lease's own timer enforces it too.
   */
  void startLeaseTime(Duration leaseTime, Effects effects) {
    StoreSession store = session().store();
    effects.add(() -> {
      var _ =
          submit(Priority.LEASE, () -> store.settle(resource(), id(), leaseTime))
              .thenAccept(this::onLeaseTimeSet);
    });
  }

  private void onLeaseTimeSet(SettleAnswer answer) {
    if (answer == SettleAnswer.NOT_HOLDING) {
      transition(effects -> {
        if (state.isActive()) {
          onMissingInStore(effects);
        }
      });
    }
  }

  // ---- releasing ---------------------------------------------------------------------------

  /** Cancels or releases the request. Idempotent. */
  void withdraw(Effects effects) {
    if (state.isActive()) {
      state = RequestState.RELEASING;
      stopPolling();
      cancelUnsent();
      advance(effects);
    }
  }

  private void sendRelease(Effects effects) {
    Call call = everGranted ? Call.RELEASE : Call.CANCEL;
    boolean usesSlot = !releaseState().hasMinimumHold();
    ReleaseState releasing = releaseState();
    boolean first = !releasing.hasAttempts();
    var release = releasing.nextCall(effects);
    send(
        call,
        usesSlot,
        sentNanos -> {
          if (first) {
            releasing.onFirstAttemptSent(sentNanos);
          }
          return release.get();
        },
        this::onReleased,
        effects);
  }

  /**
   * Queues a call that is exempt from the request's rule of one call in flight at a time. Needs no
   * mutex.
   */
  <T> CompletableFuture<T> submit(Priority priority, Supplier<CompletionStage<T>> call) {
    return flowControl().calls().submit(priority, call);
  }

  private void onReleased(ReleaseAnswer answer, Effects effects) {
    boolean mayHaveOtherHolders = units != Request.ALL || resource().kind() != ResourceKind.LOCK;
    finish(releaseState().outcome(answer, mayHaveOtherHolders), effects);
    if (answer.outcome() == ReleaseAnswer.Outcome.GONE) {
      onSessionGone(effects);
    }
  }

  /**
   * Keeps only the given number of units. Completes when the store confirms, or the request ends.
   */
  CompletableFuture<ReleaseOutcome> shrink(int remainingUnits, Effects effects) {
    if (!state.isGranted()) {
      return released();
    }
    units = remainingUnits;
    state = RequestState.SHRINKING;
    cancelUnsent();
    advance(effects);
    return releaseState().beginPartial(remainingUnits);
  }

  private void onShrunk(ShrinkAnswer answer, int remainingUnits, Effects effects) {
    if (answer == ShrinkAnswer.SHRUNK) {
      releaseState().confirmPartial(remainingUnits, effects);
    }
    if (state == RequestState.SHRINKING && answer == ShrinkAnswer.NOT_HOLDING) {
      if (releaseState().expiredDuringRelease()) {
        // The response has overtaken the lease's timer.
        finish(ReleaseOutcome.RELEASED, effects);
        modeState().onLost(this, LossReason.EXPIRED, effects);
      } else {
        onMissingInStore(effects);
      }
    } else if (state == RequestState.SHRINKING && remainingUnits <= units) {
      state = RequestState.GRANTED;
    }
    advance(effects);
  }

  /** The store has reported that it has no record of the request. */
  void onMissingInStore(Effects effects) {
    onLost(LossReason.STORE_SAID, effects);
  }

  /** The store no longer has the request, and no call can recreate it. */
  void onLost(LossReason reason, Effects effects) {
    if (state != RequestState.DONE) {
      finish(ReleaseOutcome.UNKNOWN, effects);
      modeState().onLost(this, reason, effects);
    }
  }

  /** The store lost the grant. Releases anyway, because a retry in flight may recreate it. */
  void loseAndRelease(Effects effects) {
    if (state.isGranted()) {
      withdraw(effects);
      modeState().onLost(this, LossReason.STORE_SAID, effects);
    }
  }

  private void finish(ReleaseOutcome outcome, Effects effects) {
    state = RequestState.DONE;
    leaveSession();
    releaseState().finish(outcome, effects);
    queue.onRequestFinished();
  }

  OwnRequest toOwnRequest() {
    return new OwnRequest(session().store(), resource(), id(), budget.sequence());
  }
}
