package dev.holdfast.engine.queue;

import dev.holdfast.ClientStatus;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockKind;
import dev.holdfast.LossReason;
import dev.holdfast.engine.flight.FlightEvents;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One caller's lease of a lock or of permits. It is backed by a <i>grant</i>, a request that the
 * store has granted. One grant can back several leases, because the client can hand a lock off
 * between its threads without a store call.
 *
 * <pre>
 * HELD --released or handed off--> RELEASED   (final)
 * HELD --lost-->                   LOST       (final)
 * </pre>
 *
 * <p>The state is changed only under the queue's mutex, and is read without it. Validity checks
 * also consult the session's clock, so they are correct even before a transition marks the lease as
 * lost.
 */
public final class EngineLease {

  private static final int CLOCK_MARGIN_DIVISOR = 100;

  private enum State {
    HELD,
    RELEASED,
    LOST
  }

  private final StoreRequest request;
  private final AcquireSpec spec;
  private final short handoffs;
  private final long acquiredNanos;

  // Written once, under the queue's mutex. Null until the lease has a timer.
  private volatile @Nullable LeaseTimers timers;

  // Written under the queue's mutex; lease checks read them without it.
  private volatile State state = State.HELD;
  private volatile int units;
  private volatile @Nullable LossReason lossReason;

  // Guarded by the queue's mutex.
  private boolean handoffDisabled;
  private boolean stoppedUsingGrant;
  // Written by the acquisition; read by a shutdown.
  private volatile boolean awaitingOtherLocks;
  // Confined to the owning thread. Kept here rather than in ThreadHold, because a read hold and a
  // write hold can share one lease.
  private boolean lossObserved;

  // Guarded by the queue's mutex.
  private List<Runnable> listeners = List.of();
  // Written once, by the thread that reports the loss; completed on the callback executor.
  private volatile @Nullable CompletableFuture<?> lossCallbacks;
  // Written by the holder; completes if the release finds the holder's transaction open.
  private volatile @Nullable CompletableFuture<?> releaseBlocked;
  // Written by the acquiring thread, and read for activity reports.
  private volatile boolean markedThreadOwned;
  private volatile boolean exposed;

  private EngineLease(StoreRequest request, AcquireSpec spec, int handoffs, long acquiredNanos) {
    this.request = request;
    this.spec = spec;
    this.handoffs = (short) handoffs;
    this.units = request.units();
    this.acquiredNanos = acquiredNanos;
    request.adjustLeaseCount(1);
  }

  /**
   * Creates a lease for a granted request. If the store granted it immediately, a lease time counts
   * from when the request was first sent. Otherwise the lease time is sent to the store now, and
   * counts from now.
   */
  static EngineLease create(
      StoreRequest request, AcquireSpec spec, int handoffs, long nowNanos, Effects effects) {
    EngineLease lease = new EngineLease(request, spec, handoffs, nowNanos);
    Duration leaseTime = spec.options().leaseTime().orElse(null);
    if (leaseTime != null && request.leaseTimeStartsAtFirstSend()) {
      lease.expireAfter(request.firstSentNanos(), leaseTime);
    } else if (leaseTime != null) {
      request.startLeaseTime(leaseTime, effects);
      lease.expireAfter(nowNanos, leaseTime);
    }
    return lease;
  }

  public void setReleaseBlocked(CompletableFuture<?> signal) {
    releaseBlocked = signal;
  }

  public boolean isReleaseBlocked() {
    CompletableFuture<?> signal = releaseBlocked;
    return signal != null && signal.isDone();
  }

  /** Completes with the release, or as soon as the holder's transaction is found to block it. */
  public CompletableFuture<?> whenDoneOrBlocked(CompletableFuture<?> release) {
    CompletableFuture<?> signal = releaseBlocked;
    return signal == null ? release : CompletableFuture.anyOf(release, signal);
  }

  /** Whether a lease for this newly granted request would already have expired. */
  static boolean isExpiredOnArrival(StoreRequest request, long nowNanos) {
    Optional<Duration> leaseTime = request.leaseTime();
    return request.remainingNanos(nowNanos) <= 0
        || (request.leaseTimeStartsAtFirstSend()
            && leaseTime.isPresent()
            && deadlineNanos(request.firstSentNanos(), leaseTime.get()) - nowNanos <= 0);
  }

  /** Subtracts a margin, because the store's clock may run up to 1% faster than the client's. */
  private static long deadlineNanos(long fromNanos, Duration leaseTime) {
    long leaseNanos = leaseTime.toNanos();
    return fromNanos + leaseNanos - leaseNanos / CLOCK_MARGIN_DIVISOR;
  }

  public LocalQueue queue() {
    return request.queue();
  }

  /** The fencing token. */
  public long token() {
    return Token.of(request.grantSequence(), handoffs);
  }

  /** When the lease was created, on the monotonic clock. */
  public long acquiredNanos() {
    return acquiredNanos;
  }

  public AcquireSpec spec() {
    return spec;
  }

  /**
   * Whether the lease belongs to a multi-lock that is still waiting for its other locks, and so is
   * not in use yet.
   */
  public boolean isAwaitingOtherLocks() {
    return awaitingOtherLocks;
  }

  public void setAwaitingOtherLocks(boolean awaitingOtherLocks) {
    this.awaitingOtherLocks = awaitingOtherLocks;
  }

  /**
   * Records that the owning thread has observed the end of the lease.
   *
   * @return true if the thread had observed it before, or if the lease time has run out
   */
  public boolean observeLoss(long nowNanos) {
    boolean alreadyKnown = lossObserved || untilDeadlineNanos(nowNanos) <= 0;
    lossObserved = true;
    return alreadyKnown;
  }

  /** The number of units held; zero after the release. */
  public int units() {
    return state == State.RELEASED ? 0 : units;
  }

  /** Whether this is, or was, an exclusive lease of a lock. */
  public boolean exclusive() {
    return queue().resource().kind() == ResourceKind.LOCK && units == Request.ALL;
  }

  /** Whether the lease is known to be valid now. */
  public boolean held(long nowNanos) {
    return remainingNanos(nowNanos) > 0 && !request.session().mayHaveBeenSuspended();
  }

  /**
   * Whether the machine may have been suspended. That stops the monotonic clock, so the validity
   * computed from it may be too long.
   */
  public boolean sessionMayHaveBeenSuspended() {
    return request.session().mayHaveBeenSuspended();
  }

  /** The remaining validity; zero once the lease has ended. */
  public long remainingNanos(long nowNanos) {
    if (state != State.HELD) {
      return 0;
    }
    return Math.max(0, Math.min(request.remainingNanos(nowNanos), untilDeadlineNanos(nowNanos)));
  }

  /** A snapshot for {@link ClientStatus}. */
  ClientStatus.Held status(long nowNanos) {
    LockKind kind = queue().resource().kind().shown();
    return new ClientStatus.Held(
        kind,
        queue().resource().name(),
        token(),
        exclusive(),
        Duration.ofNanos(Math.max(0, nowNanos - acquiredNanos)),
        Duration.ofNanos(remainingNanos(nowNanos)),
        spec.threadName(),
        spec.options().note());
  }

  /** The reason for the loss; null if the lease was not lost. */
  public @Nullable LossReason lossReason() {
    return lossReason;
  }

  /** The failure of the last release call; null if none has failed. */
  public @Nullable HoldfastException releaseFailure() {
    return queue().read(request::releaseState).failure();
  }

  /**
   * Until when a release has only waited for its turn, behind calls to which the store responded.
   * No later than its start if it did not wait, or if the store has been silent since.
   */
  public long releaseQueuedUntilNanos(long startNanos) {
    return queue().read(() -> request.releaseState().queuedUntilNanos(startNanos));
  }

  /** Runs an action when the lease is lost, or immediately if it already is. */
  public void onLost(Runnable listener, Callbacks callbacks) {
    queue()
        .transition(effects -> {
          if (state == State.LOST && !hasExpiredAsExpected()) {
            effects.add(() -> callbacks.runEvent(listener));
          } else if (isOpen()) {
            if (listeners.isEmpty()) {
              listeners = new ArrayList<>(1);
            }
            listeners.add(listener);
          }
        });
  }

  /** See {@link dev.holdfast.spi.StoreLease#grantAttachment}. */
  public Object grantAttachment(Object initial) {
    return queue().read(() -> request.attachment(initial));
  }

  StoreRequest request() {
    return request;
  }

  int handoffs() {
    return handoffs;
  }

  /** Whether the lease has a fixed lease time instead of being renewed with its session. */
  public boolean hasLeaseTime() {
    LeaseTimers current = timers;
    return current != null && current.hasDeadline();
  }

  /**
   * Whether the lease may be handed off locally: it has no lease time, is not fair, and handoff was
   * not disabled. Called under the queue's mutex.
   */
  boolean allowsHandoff() {
    return !hasLeaseTime() && !spec.options().fair() && !handoffDisabled;
  }

  /**
   * Disables local handoff, because the application has obtained the request's ID, or the request
   * has a minimum hold time. Called under the queue's mutex.
   */
  void disableHandoff() {
    handoffDisabled = true;
  }

  /** Nanoseconds until its lease time ends; unlimited if it has none. */
  public long untilDeadlineNanos(long nowNanos) {
    LeaseTimers current = timers;
    return current != null && current.hasDeadline()
        ? current.deadlineNanos() - nowNanos
        : Long.MAX_VALUE;
  }

  /** Whether the lease is neither released nor marked as lost, even if its validity has run out. */
  boolean isOpen() {
    return state == State.HELD;
  }

  /** Starts a lease time on a lease that had none. Called under the queue's mutex. */
  void startLeaseTime(Duration leaseTime, Effects effects) {
    request.startLeaseTime(leaseTime, effects);
    expireAfter(queue().context().time().nanos(), leaseTime);
  }

  /** Whether this lease has a lease time that ends before the given one would. */
  boolean endsBefore(long fromNanos, Duration leaseTime) {
    return untilDeadlineNanos(fromNanos) < deadlineNanos(fromNanos, leaseTime) - fromNanos;
  }

  /**
   * Applies an extension that the store has confirmed. The timer reschedules itself. Called under
   * the queue's mutex.
   */
  void extendLeaseTime(long fromNanos, Duration leaseTime) {
    if (isOpen() && endsBefore(fromNanos, leaseTime)) {
      timers().extendTo(deadlineNanos(fromNanos, leaseTime));
    }
  }

  /** Only for a lease with a lease time. Called under the queue's mutex. */
  LeaseKeeper keeper() {
    return timers().keeperOf(this);
  }

  /** What the store must have left of an extended lease time. Called under the queue's mutex. */
  Optional<Duration> remainingExtension(long nowNanos) {
    LeaseTimers current = timers;
    return current != null && current.isExtended()
        ? remainingLeaseTime(nowNanos)
        : Optional.empty();
  }

  /** What the store must have left of the lease time; empty if there is none, or it has ended. */
  Optional<Duration> remainingLeaseTime(long nowNanos) {
    long nanos = untilDeadlineNanos(nowNanos);
    return hasLeaseTime() && nanos > 0
        ? Optional.of(Duration.ofNanos(nanos + nanos / (CLOCK_MARGIN_DIVISOR - 1)).plusMillis(1))
        : Optional.empty();
  }

  public void markThreadOwned() {
    markedThreadOwned = true;
  }

  /** Records that a timer or another thread may close this handle, even if it is thread-owned. */
  public void markExposed() {
    exposed = true;
  }

  /** Whether the lease is renewed for as long as its acquiring thread is blocked. */
  public boolean outlastsAnyWaitOfItsThread() {
    return isThreadOwned() && !exposed && !hasLeaseTime();
  }

  /** Whether only the acquiring thread releases this lease. */
  public boolean isThreadOwned() {
    return spec.owner() != null || markedThreadOwned;
  }

  /** The TTL of the lease's session, which limits the remaining validity. */
  public Duration sessionTtl() {
    return request.session().ttl();
  }

  private void expireAfter(long fromNanos, Duration leaseTime) {
    timers().setDeadline(deadlineNanos(fromNanos, leaseTime), leaseTime);
    scheduleExpiry();
  }

  private void scheduleExpiry() {
    EngineContext context = queue().context();
    long delayNanos = Math.max(0, untilDeadlineNanos(context.time().nanos()));
    timers()
        .setExpiry(
            context.scheduler().schedule(() -> queue().transition(this::onTimer), delayNanos));
  }

  private void onTimer(Effects effects) {
    if (untilDeadlineNanos(queue().context().time().nanos()) <= 0) {
      request.modeState().onLeaseDeadline(this, effects);
    } else if (isOpen()) {
      scheduleExpiry();
    }
  }

  /**
   * Registers the timer of a {@code closeAfter} call, to be cancelled when the lease ends. Cancels
   * it now if the lease has already ended.
   */
  public void cancelWhenEnded(Timer scheduledClose) {
    queue()
        .transition(effects -> {
          if (isOpen()) {
            timers().setScheduledClose(scheduledClose);
          } else {
            scheduledClose.cancel();
          }
        });
  }

  private LeaseTimers timers() {
    LeaseTimers current = timers;
    if (current == null) {
      current = new LeaseTimers();
      timers = current;
    }
    return current;
  }

  private void end(State finalState) {
    state = finalState;
    listeners = List.of();
    LeaseTimers current = timers;
    if (current != null) {
      current.cancel();
    }
  }

  /** Called under the queue's mutex. */
  void release() {
    recordEndOfWork();
    end(State.RELEASED);
    stopUsingGrant();
  }

  private void recordEndOfWork() {
    if (hasLeaseTime()) {
      request.releaseState().onReleaseStarted(this);
    }
  }

  /** The lease time, if that has ended the lease, even if its timer has not run yet. */
  public Optional<Duration> expiredLeaseTime() {
    LeaseTimers current = timers;
    // In this order, because lose() records the cause before it changes the state.
    return current != null && ((isOpen() && leaseTimeEndedFirst()) || current.causedLoss())
        ? Optional.of(current.requested())
        : Optional.empty();
  }

  /** After a long pause, the session may have expired before the lease time did. */
  private boolean leaseTimeEndedFirst() {
    long nowNanos = queue().context().time().nanos();
    long untilDeadlineNanos = untilDeadlineNanos(nowNanos);
    return untilDeadlineNanos <= 0
        && untilDeadlineNanos <= request.session().untilExpiryNanos(nowNanos);
  }

  void setExpiryExpected(boolean expected) {
    LeaseTimers current = timers;
    if (current != null) {
      current.setExpiryExpected(expected);
    }
  }

  /** Whether the lease time has run out after the holder declared its work complete. */
  public boolean hasExpiredAsExpected() {
    LeaseTimers current = timers;
    return lossReason == LossReason.EXPIRED
        && current != null
        && current.causedLoss()
        && current.isExpiryExpected();
  }

  /** Records the lease time with which the holder has extended the lease. */
  void onExtendedBy(Duration leaseTime) {
    timers().setRequested(leaseTime);
  }

  public boolean hasLeaseTimeEnded(long nowNanos) {
    return untilDeadlineNanos(nowNanos) <= 0;
  }

  /**
   * Stops counting this lease as a user of the grant; returns true if no other lease uses the
   * grant. Idempotent. Called under the queue's mutex.
   */
  boolean stopUsingGrant() {
    if (!stoppedUsingGrant) {
      stoppedUsingGrant = true;
      request.adjustLeaseCount(-1);
    }
    return request.leaseCount() == 0;
  }

  /** Reduces the units held. Called under the queue's mutex. */
  CompletableFuture<ReleaseOutcome> shrink(int remainingUnits, Effects effects) {
    recordEndOfWork();
    units = remainingUnits;
    return request.shrink(remainingUnits, effects);
  }

  /**
   * Returns false if the lease has expired as expected, which is reported as a release. Called
   * under the queue's mutex.
   */
  boolean lose(LossReason reason, Effects effects) {
    boolean revoked = reason == LossReason.REVOKED || reason == LossReason.REVOKED_BY_FORCE;
    if (!revoked && leaseTimeEndedFirst()) {
      timers().markCausedLoss();
    }
    lossReason = reason;
    List<Runnable> registered = listeners;
    end(State.LOST);
    Callbacks callbacks = queue().context().callbacks();
    if (hasExpiredAsExpected()) {
      effects.add(() -> notifyReleased(callbacks, /* handedOff= */ false));
      return false;
    }
    // If the grant is still valid, only the lease time can have expired.
    if (reason == LossReason.EXPIRED
        && hasLeaseTime()
        && request.remainingNanos(queue().context().time().nanos()) > 0) {
      effects.add(() -> LeaseWarnings.overrun(this));
    } else {
      effects.add(() -> LeaseWarnings.lost(this, reason));
    }
    effects.add(() -> {
      runListeners(registered, callbacks);
      notifyLost(callbacks, reason);
    });
    return true;
  }

  /**
   * Records that the revocation was forced before the loss callbacks finished. Called under the
   * queue's mutex.
   */
  void markForced() {
    lossReason = LossReason.REVOKED_BY_FORCE;
  }

  /** Reports the release to listeners and the flight recorder. */
  public void notifyReleased(Callbacks callbacks, boolean handedOff) {
    LockKind kind = queue().resource().kind().shown();
    String name = queue().resource().name();
    Duration held = Duration.ofNanos(queue().context().time().nanos() - acquiredNanos);
    FlightEvents.recordRelease(kind, name, token(), held, handedOff);
    callbacks.notifyListeners(listener -> listener.onRelease(kind, name, held, handedOff));
  }

  /** Reports the loss to listeners and the flight recorder. */
  public void notifyLost(Callbacks callbacks, LossReason reason) {
    LockKind kind = queue().resource().kind().shown();
    String name = queue().resource().name();
    Duration held = Duration.ofNanos(queue().context().time().nanos() - acquiredNanos);
    FlightEvents.recordLoss(kind, name, token(), held, reason);
    callbacks.notifyListeners(listener -> listener.onLost(kind, name, token(), held, reason));
  }

  /** Completes when the loss callbacks have run; null if none were started. */
  public @Nullable CompletableFuture<?> lossCallbacks() {
    return lossCallbacks;
  }

  private void runListeners(List<Runnable> registered, Callbacks callbacks) {
    if (!registered.isEmpty()) {
      lossCallbacks =
          CompletableFuture.allOf(
              registered.stream()
                  .map(listener -> runLossCallback(listener, callbacks))
                  .toArray(CompletableFuture<?>[]::new));
    }
  }

  private static CompletableFuture<Void> runLossCallback(Runnable listener, Callbacks callbacks) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    callbacks.runEvent(() -> {
      try {
        listener.run();
      } finally {
        done.complete(null);
      }
    });
    return done;
  }
}
