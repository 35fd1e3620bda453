package dev.holdfast.engine.queue;

import dev.holdfast.ClientStatus;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreLease.OwnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Everything that one client knows of one lock: who waits here, who holds here, and the requests to
 * the store.
 *
 * <p>Callers queue here, first come, first served, and share one request to the store, the
 * <i>pending</i> one, so that a thousand waiting threads are one waiter there. At a release the
 * lease passes to the next of them without the store while {@link HandoffBudget} allows it;
 * otherwise it goes back to the store and the next pending request joins the tail of the store's
 * queue. Callers who ask for strict order or don't wait have requests of their own. Readers and
 * permit holders go through {@link SharedState}.
 *
 * <p><b>Concurrency.</b> One mutex for all that is mutable, here and in {@link ModeState}, held for
 * a few instructions and never while calling out: a transition collects {@link Effects}, which run
 * after it is left. Callers, threads of the store and the timer all take it. Inside it only the
 * mutexes of the session's helpers are taken, which never take this one. Other queues share it.
 */
public final class LocalQueue {
  private static final AtomicReferenceFieldUpdater<LocalQueue, @Nullable StoreRequest> CLAIMABLE =
      AtomicReferenceFieldUpdater.newUpdater(LocalQueue.class, StoreRequest.class, "claimable");

  private final QueueServices client;
  private final ResourceId resource;

  private final ReentrantLock mutex;
  // Guarded by mutex. A held lock often has no state but its lease, and then drops its cores to
  // save memory. References to them must therefore not outlive the mutex.
  private @Nullable LockState lockState;
  private @Nullable EngineLease soleLease;
  // Guarded by mutex: requests that the store may know of.
  private int openRequests;
  // Guarded by mutex: those of open requests.
  private Set<MinimumHold> minimumHolds = Set.of();
  // Guarded by mutex.
  private boolean retired;

  // Written atomically: a transition sets it, and the next one or claim() takes it.
  private volatile @Nullable StoreRequest claimable;
  // Guarded by mutex: whether the last transition set claimable.
  private boolean claimOffered;

  // A hint that needs no lock: the previous holder is still waking the current one.
  volatile boolean handingOff;

  /** An empty queue. */
  public LocalQueue(QueueServices client, ResourceId resource) {
    this.client = client;
    this.resource = resource;
    this.mutex = client.mutex(resource);
  }

  QueueServices client() {
    return client;
  }

  EngineContext context() {
    return client.context();
  }

  /** The lock. */
  public ResourceId resource() {
    return resource;
  }

  void addMinimumHold(MinimumHold minimum) {
    if (minimumHolds.isEmpty()) {
      minimumHolds = new LinkedHashSet<>(2);
    }
    minimumHolds.add(minimum);
  }

  void removeMinimumHold(MinimumHold minimum) {
    minimumHolds.remove(minimum);
  }

  /** Called under the mutex. */
  LockState lockState() {
    if (lockState == null) {
      lockState = new LockState(this, soleLease);
      soleLease = null;
    }
    return lockState;
  }

  private void compactAndUnlock() {
    EngineLease lease =
        lockState == null || mutex.getHoldCount() > 1 ? null : lockState.soleLease();
    if (lease != null) {
      soleLease = lease;
      lockState = null;
    }
    mutex.unlock();
  }

  OutageTracker outage() {
    return lockState().outage();
  }

  /** A request begins. Called under the mutex. */
  void onRequestStarted() {
    if (openRequests == 0) {
      // Nothing was asked of the store, so what it did not say before means nothing.
      outage().reset();
    }
    openRequests++;
  }

  /** The store has nothing of a request any more. Called under the mutex. */
  void onRequestFinished() {
    openRequests--;
  }

  /** Makes a transition under the mutex, and then what it wants done. */
  void transition(Consumer<Effects> transition) {
    Boolean unused =
        transitionAndGet(
            effects -> {
              transition.accept(effects);
              return true;
            });
  }

  /** As {@link #transition}, with a result. */
  <T extends @Nullable Object> T transitionAndGet(Function<Effects, T> transition) {
    Effects effects = new Effects();
    T result;
    mutex.lock();
    try {
      if (claimOffered && CLAIMABLE.getAndSet(this, null) == null) {
        Objects.requireNonNull(lockState().exclusive().current()).releaseWithSession();
      }
      claimOffered = false;
      result = transition.apply(effects);
      offerClaim();
      if (!retired && openRequests == 0 && lockState().idle()) {
        retired = true;
        effects.add(() -> client.retire(this));
      }
    } finally {
      compactAndUnlock();
    }
    effects.run();
    return result;
  }

  private void offerClaim() {
    EngineLease lease = lockState().exclusive().current();
    if (lease != null
        && !lease.hasLeaseTime()
        && lease.request().deferrable()
        && openRequests == 1
        && lockState().waiterCount() == 0) {
      claimOffered = true;
      CLAIMABLE.lazySet(this, lease.request());
    }
  }

  /**
   * Takes the request of a valid, uncontended exclusive lease without the mutex, or returns null.
   * The lease ends with its session or before the next transition, whichever comes first.
   */
  @Nullable StoreRequest claim(long nowNanos) {
    StoreRequest request = claimable;
    boolean valid = request != null && request.remainingNanos(nowNanos) > 0;
    return valid && CLAIMABLE.compareAndSet(this, request, null) ? request : null;
  }

  <T extends @Nullable Object> T read(Supplier<T> reader) {
    mutex.lock();
    try {
      return reader.get();
    } finally {
      compactAndUnlock();
    }
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Lets a caller in; false if this queue is retired and another object must be asked. */
  public boolean addWaiter(Waiter waiter) {
    return transitionAndGet(
        effects -> {
          boolean open = !retired;
          if (open && waiter.joinBacklog(client.backlog())) {
            lockState().stateFor(waiter.spec()).admit(waiter, effects);
          } else if (open) {
            waiter.fail(client.backlog().fullFailure(resource.name()), effects);
          }
          return open;
        });
  }

  /**
   * The caller's wait is over.
   *
   * @return whether the waiter has ended; otherwise only the answer to its first call is awaited,
   *     which ends it
   */
  public boolean timeOut(Waiter waiter) {
    return transitionAndGet(
        effects -> lockState().stateFor(waiter.spec()).timeOut(waiter, effects));
  }

  /** The store did not answer within any bound; the caller must go on nevertheless. */
  public void fail(Waiter waiter) {
    transition(effects -> lockState().stateFor(waiter.spec()).fail(waiter, effects));
  }

  /** Fails a late waiter whose request is still waiting to be sent. */
  public void failIfBacklogged(Waiter waiter) {
    transition(effects -> lockState().stateFor(waiter.spec()).failIfBacklogged(waiter, effects));
  }

  /**
   * The caller has given up.
   *
   * @return whether it was still waiting; otherwise it has its lease, or has ended otherwise
   */
  public boolean withdraw(Waiter waiter) {
    return transitionAndGet(
        effects -> lockState().stateFor(waiter.spec()).withdraw(waiter, effects));
  }

  // ---- holds and leases --------------------------------------------------------------------

  /** The hold of a thread, held or lost; null if there is none or it is only being released. */
  public @Nullable ThreadHold hold(Thread thread, LockMode mode) {
    return read(() -> lockState == null ? null : lockState.hold(thread, mode));
  }

  /** As {@link #hold}, or else the hold of the thread in the other mode. */
  public @Nullable ThreadHold anyHold(Thread thread, LockMode mode) {
    return read(() -> lockState == null ? null : lockState.anyHold(thread, mode));
  }

  /** As {@link #hold}, or else the superseded hold that the thread has not unlocked. */
  public @Nullable ThreadHold holdToUnlock(Thread thread, LockMode mode) {
    return read(() ->
            Optional.ofNullable(lockState().holds(mode)).map(holds -> holds.toUnlock(thread)))
        .orElse(null);
  }

  /** Sets the holds of a lease that has ended aside, so that their thread can lock again. */
  public void supersede(EngineLease lease) {
    expire(lease);
    transition(effects -> lockState().supersede(lease, effects));
    context().callbacks().interrupts().flush();
  }

  /** How often the thread has locked. */
  public int holdCount(Thread thread, LockMode mode) {
    return read(() -> Optional.ofNullable(lockState().hold(thread, mode)).map(ThreadHold::count))
        .orElse(0);
  }

  /**
   * The thread locks once more, or begins to read under its exclusive lease.
   *
   * @return false if the lease has ended, and then nothing is counted
   * @throws Error if it has done so too often
   */
  public boolean reenter(ThreadHold hold, LockMode mode) {
    return transitionAndGet(
        effects -> {
          if (!hold.lease().isOpen()) {
            return false;
          }
          if (hold.mode() == mode) {
            hold.increment(resource.name());
          } else {
            lockState().shared().addReadHoldForWriter(hold, effects);
          }
          return true;
        });
  }

  /**
   * Whether the lock is held through this client, or wanted alone by those it may be handed on to.
   */
  public boolean busy() {
    return read(() -> lockState().exclusive().busy() || lockState().isSharedHeld());
  }

  /** Shows what is held and waited for here. */
  public void collectStatus(
      long nowNanos, List<ClientStatus.Held> held, List<ClientStatus.Waiting> waiting) {
    transition(
        effects -> {
          for (EngineLease lease : lockState().leases()) {
            if (lease.remainingNanos(nowNanos) > 0) {
              held.add(lease.status(nowNanos));
            }
          }
          int waiters = lockState().waiterCount();
          if (waiters > 0) {
            waiting.add(
                new ClientStatus.Waiting(resource.kind().shown(), resource.name(), waiters));
          }
        });
  }

  /** The exclusive lease that is held through this client now, if any. */
  public @Nullable EngineLease current() {
    return read(() -> lockState().exclusive().current());
  }

  /** The lease that its thread has acquired as a handle and now waits for to end; null if none. */
  public @Nullable EngineLease blockingHandle(AcquireSpec spec) {
    return read(() -> lockState().blockingHandle(spec));
  }

  /** Forgets a hold that is over and that nobody unlocks. */
  public void forget(ThreadHold hold) {
    transition(
        effects -> {
          ThreadHolds holds = lockState().holds(hold.mode());
          // A writer that reads on is over, although its lease goes on.
          boolean ended = !hold.lease().isOpen() || hold.unconfirmedRelease() != null;
          if (holds != null && ended && holds.remove(hold)) {
            effects.add(() -> client.untrackLostHold(hold));
          }
        });
  }

  /** Whether a hold is held, lost, or waits for the outcome of its release. */
  public boolean containsHold(ThreadHold hold) {
    return read(
        () -> {
          ThreadHolds holds = lockState().holds(hold.mode());
          return holds != null && holds.contains(hold);
        });
  }

  /** The threads that have ended without unlocking; each is returned once. */
  public List<ThreadHold> leaked() {
    return read(() -> lockState == null ? List.of() : lockState.leaked());
  }

  /** A thread gives up one hold; the last one gives the lease back. */
  public UnlockResult unlock(Thread thread, LockMode mode) {
    yieldToPreviousHolder();
    UnlockResult unlock = transitionAndGet(effects -> lockState().unlock(thread, mode, effects));
    if (thread == Thread.currentThread()) {
      context().callbacks().interrupts().flush();
    }
    return unlock;
  }

  /**
   * For an application thread that is about to release. A woken thread often preempts the one that
   * handed off to it, which then cannot queue again in time for the next local handoff.
   */
  @SuppressWarnings("ThreadPriorityCheck") // Only throughput depends on it.
  public void yieldToPreviousHolder() {
    if (handingOff && read(() -> lockState().exclusive().consumeYieldHint())) {
      Thread.yield();
    }
  }

  /** The store has not answered in time: the thread's next unlock joins the release. */
  public void onReleaseUnconfirmed(ThreadHold hold, CompletableFuture<ReleaseOutcome> release) {
    transition(
        effects -> {
          ThreadHolds holds = lockState().holds(hold.mode());
          if (!retired && holds != null && !release.isDone()) {
            holds.keepUnconfirmed(hold, release);
            effects.add(() -> client.trackLostHold(hold));
          }
        });
  }

  /** Bounds a lease from now on; does nothing if it is over or has a bound. */
  public void startLeaseTime(EngineLease lease, Duration leaseTime) {
    transition(
        effects -> {
          if (lease.isOpen() && !lease.hasLeaseTime()) {
            lease.startLeaseTime(leaseTime, effects);
          }
        });
  }

  /** The request behind a lease, which is not handed on from now on; empty if it is over. */
  public Optional<OwnRequest> ownRequest(EngineLease lease) {
    return transitionAndGet(
        effects -> {
          if (!lease.isOpen()) {
            return Optional.empty();
          }
          lease.disableHandoff();
          // Whoever counted on a handoff has to ask the store.
          lease.request().modeState().serveWaiters(effects);
          return Optional.of(lease.request().toOwnRequest());
        });
  }

  /** Whether the thread has given up its hold and the outcome is not known yet. */
  public boolean awaitsRelease(Thread thread, LockMode mode) {
    return read(
        () -> {
          ThreadHolds holds = lockState().holds(mode);
          return holds != null && holds.awaitsRelease(thread);
        });
  }

  /** Gives a lease back. Only the first call has an effect. */
  public CompletableFuture<ReleaseOutcome> release(EngineLease lease) {
    return transitionAndGet(effects -> lease.request().modeState().release(lease, effects));
  }

  /**
   * Gives a part of a shared lease back.
   *
   * @param units how many units
   * @return the release; null if the lease has fewer units, and then nothing is changed
   */
  public @Nullable CompletableFuture<ReleaseOutcome> release(EngineLease lease, int units) {
    return transitionAndGet(effects -> lockState().shared().release(lease, units, effects));
  }

  /** Loses a lease now, without waiting for a timer, and releases it. */
  public void expire(EngineLease lease) {
    transition(effects -> lease.request().modeState().onLeaseDeadline(lease, effects));
  }

  /** A snapshot of the leases that are neither released nor lost. */
  public List<EngineLease> leases() {
    return read(() -> lockState().leases());
  }

  /** Whether the store may have more than {@link #leases}: a waiter, or a release in flight. */
  public boolean hasPendingRequests() {
    return read(
        () ->
            openRequests
                > lockState().leases().stream().map(EngineLease::request).distinct().count());
  }

  /** Fails the waiters that a shutdown does not admit. The predicate runs under the mutex. */
  public void reject(Predicate<AcquireSpec> admitted) {
    transition(effects -> lockState().reject(admitted, effects));
  }

  /** The client closes: waiters fail, and leases are released. */
  void close(ClosingReleases releases) {
    transition(
        effects -> {
          lockState().close(releases, effects);
          if (!minimumHolds.isEmpty()) {
            releases.addMinimumHoldsOf(this);
          }
        });
  }

  /**
   * Sends the releases that were delayed for a minimum hold time.
   *
   * @return those, and the releases that first remove a minimum, which needs an open session
   */
  public List<CompletableFuture<ReleaseOutcome>> flushMinimumHolds() {
    return transitionAndGet(
        effects -> {
          List<CompletableFuture<ReleaseOutcome>> releases = new ArrayList<>();
          for (MinimumHold minimum : List.copyOf(minimumHolds)) {
            if (minimum.endDelay(effects) || !minimum.isCommitted()) {
              releases.add(minimum.released());
            }
          }
          return releases;
        });
  }
}
