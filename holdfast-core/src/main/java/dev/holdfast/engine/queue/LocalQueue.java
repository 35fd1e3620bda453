package dev.holdfast.engine.queue;

import dev.holdfast.ClientStatus;
import dev.holdfast.LockKind;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreLease.OwnRequest;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One client's state for one lock or semaphore: its local waiters, its holders and its store
 * requests.
 *
 * <p>Callers queue here in FIFO order and share one store request, the <i>coalesced</i> request, so
 * a thousand waiting threads are one waiter in the store. On release, the lease is handed off to
 * the next local waiter without a store call while {@link HandoffBudget} allows it. Otherwise it is
 * released in the store, and a new coalesced request joins the tail of the store's queue. Fair
 * callers and callers that do not wait have dedicated requests. Readers and permit holders go
 * through {@link SharedState}.
 *
 * <p><b>Concurrency.</b> All mutable state, here and in {@link ModeState}, is guarded by one mutex,
 * which other queues share. Callers, store threads and the timer take it briefly, and never call
 * out while they hold it: a transition collects {@link Effects}, which run after it is released.
 * Under it, only the mutexes of the session's helpers are taken, and those never take this one.
 */
public final class LocalQueue {

  private final QueueServices client;
  private final ResourceId resource;

  private final ReentrantLock mutex;
  // Guarded by mutex. A held lock often has no state other than its lease. To save memory, the
  // LockState is then replaced by soleLease and rebuilt on demand. Never use a reference to a
  // LockState after releasing the mutex.
  private @Nullable LockState lockState;
  private @Nullable EngineLease soleLease;
  // Guarded by mutex: the number of requests that may exist in the store.
  private int openRequests;
  // Guarded by mutex: the minimum hold times of the open requests.
  private Set<MinimumHold> minimumHolds = Set.of();
  // Guarded by mutex.
  private boolean retired;

  // A hint that needs no lock: true while the previous holder is still waking the current holder
  // after a handoff.
  volatile boolean handingOff;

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

  /** The exclusive lease, if the queue has dropped its other state. Called under the mutex. */
  @Nullable EngineLease soleLease() {
    return soleLease;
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

  /** Drops the outage's last failure, unless a caller may still receive it. Needs the mutex. */
  void discardFailureIfUnused() {
    if (!lockState().hasLeasesOrWaiters()) {
      outage().discardFailure();
    }
  }

  /** Called under the mutex. */
  void onRequestStarted() {
    if (openRequests == 0) {
      // No request was open, so any recorded outage is out of date.
      outage().reset();
    }
    openRequests++;
  }

  /** Called under the mutex, once the store has no state left for a request. */
  void onRequestFinished() {
    openRequests--;
  }

  /** Runs a state transition under the mutex, and then its effects. */
  void transition(Consumer<Effects> transition) {
    Boolean _ =
        transitionAndGet(effects -> {
          transition.accept(effects);
          return true;
        });
  }

  /** Like {@link #transition}, with a result. */
  <T extends @Nullable Object> T transitionAndGet(Function<Effects, T> transition) {
    Effects effects = new Effects();
    T result;
    mutex.lock();
    try {
      result = transition.apply(effects);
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

  <T extends @Nullable Object> T read(Supplier<T> reader) {
    mutex.lock();
    try {
      return reader.get();
    } finally {
      compactAndUnlock();
    }
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Adds a waiter; returns false if this queue is retired and the caller must use a new one. */
  public boolean addWaiter(Waiter waiter) {
    return transitionAndGet(effects -> {
      boolean open = !retired;
      if (open && waiter.joinBacklog(client.backlog())) {
        lockState().admit(waiter, effects);
      } else if (open) {
        waiter.fail(client.backlog().fullFailure(resource.name()), effects);
      }
      return open;
    });
  }

  /**
   * Handles the end of a waiter's wait time.
   *
   * @return whether the waiter has ended; otherwise the store's next response will end it
   */
  public boolean timeOut(Waiter waiter) {
    return transitionAndGet(
        effects -> lockState().stateFor(waiter.spec()).timeOut(waiter, effects));
  }

  /**
   * Fails a waiter whose request got no response from the store within the response window after
   * its deadline.
   */
  public void failUnanswered(Waiter waiter) {
    transition(effects -> lockState().stateFor(waiter.spec()).fail(waiter, effects));
  }

  /** How much longer the store's pause after a crash should last; 0 if there is none. */
  public long remainingPauseNanos() {
    return read(() -> outage().remainingPauseNanos(client.nanos()));
  }

  /** Fails a timed-out waiter whose request has not been sent yet. */
  public void failIfBacklogged(Waiter waiter) {
    transition(effects -> lockState().stateFor(waiter.spec()).failIfBacklogged(waiter, effects));
  }

  /**
   * Removes a waiter whose caller has cancelled.
   *
   * @return whether it was still waiting; false if it was already granted or has ended
   */
  public boolean withdraw(Waiter waiter) {
    return transitionAndGet(
        effects -> lockState().stateFor(waiter.spec()).withdraw(waiter, effects));
  }

  // ---- holds and leases --------------------------------------------------------------------

  /**
   * A thread's hold (its lease and hold count), valid or lost; null if there is none or it is being
   * released.
   */
  public @Nullable ThreadHold hold(Thread thread, LockMode mode) {
    return read(() -> lockState == null ? null : lockState.hold(thread, mode));
  }

  /** As {@link #hold}, or else the hold of the thread in the other mode. */
  public @Nullable ThreadHold anyHold(Thread thread, LockMode mode) {
    return read(() -> lockState == null ? null : lockState.anyHold(thread, mode));
  }

  /**
   * As {@link #hold}, or else a {@linkplain #supersede superseded} hold that the thread has not
   * unlocked yet.
   */
  public @Nullable ThreadHold holdToUnlock(Thread thread, LockMode mode) {
    return read(
            () -> Optional.ofNullable(lockState().holds(mode)).map(holds -> holds.toUnlock(thread)))
        .orElse(null);
  }

  /**
   * Marks the thread holds of an ended lease as superseded. The thread can then lock again, and its
   * remaining unlocks of the old lease still report the loss.
   */
  public void supersede(EngineLease lease) {
    expire(lease);
    transition(effects -> lockState().supersede(lease, effects));
    context().callbacks().interrupts().flush();
  }

  public int holdCount(Thread thread, LockMode mode) {
    return read(() -> Optional.ofNullable(lockState().hold(thread, mode)).map(ThreadHold::count))
        .orElse(0);
  }

  /**
   * Increments the hold count, or adds a read hold under the thread's exclusive lease.
   *
   * @return false if the lease has ended; then nothing is changed
   * @throws Error if the hold count would overflow
   */
  public boolean reenter(ThreadHold hold, LockMode mode) {
    return transitionAndGet(effects -> {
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
   * Whether this client holds the lock, or has exclusive waiters that are known to be queued for
   * it.
   */
  public boolean busy() {
    return read(() -> lockState().exclusive().busy() || lockState().isSharedHeld());
  }

  /** Adds this queue's valid leases and its number of waiters to the lists. */
  public void collectStatus(
      long nowNanos, List<ClientStatus.Held> held, List<ClientStatus.Waiting> waiting) {
    transition(effects -> {
      for (EngineLease lease : lockState().leases()) {
        if (lease.remainingNanos(nowNanos) > 0) {
          held.add(lease.status(nowNanos));
        }
      }
      int waiters = lockState().waiterCount();
      if (waiters > 0) {
        LockKind kind = resource.kind().shown();
        waiting.add(new ClientStatus.Waiting(kind, resource.name(), waiters));
      }
    });
  }

  /** This client's current exclusive lease, if any. */
  public @Nullable EngineLease exclusiveLease() {
    return read(() -> lockState().exclusive().current());
  }

  /**
   * Returns the calling thread's own open handle if that would block this acquisition; otherwise
   * null.
   */
  public @Nullable EngineLease blockingHandle(Thread caller, LockMode mode) {
    return read(() -> lockState().blockingHandle(caller, mode));
  }

  /** Removes a hold that has ended, without an unlock. */
  public void removeEndedHold(ThreadHold hold) {
    transition(effects -> {
      ThreadHolds holds = lockState().holds(hold.mode());
      // A downgraded write hold has ended although its lease is still open.
      boolean ended = !hold.lease().isOpen() || hold.unconfirmedRelease() != null;
      if (holds != null && ended && holds.remove(hold)) {
        effects.add(() -> client.untrackLostHold(hold));
      }
    });
  }

  /** Whether a hold is still tracked: valid, lost, or awaiting the outcome of its release. */
  public boolean containsHold(ThreadHold hold) {
    return read(() -> {
      ThreadHolds holds = lockState().holds(hold.mode());
      return holds != null && holds.contains(hold);
    });
  }

  /** The holds of threads that terminated without unlocking; each is returned once. */
  public List<ThreadHold> findLeakedHolds() {
    return read(() -> lockState == null ? List.of() : lockState.findLeakedHolds());
  }

  /** Decrements a thread's hold count, and releases the lease at zero. */
  public UnlockResult unlock(Thread thread, LockMode mode) {
    yieldToPreviousHolder();
    UnlockResult unlock = transitionAndGet(effects -> lockState().unlock(thread, mode, effects));
    if (thread == Thread.currentThread()) {
      context().callbacks().interrupts().flush();
    }
    return unlock;
  }

  /**
   * Yields the CPU if the previous holder is still completing its handoff. Called by an application
   * thread that is about to release. A woken thread often preempts the previous holder, which then
   * cannot rejoin the queue in time for the next local handoff.
   */
  @SuppressWarnings("ThreadPriorityCheck") // Only throughput depends on it.
  public void yieldToPreviousHolder() {
    if (handingOff && read(() -> lockState().exclusive().shouldYieldToPreviousHolder())) {
      Thread.yield();
    }
  }

  /** Keeps a hold whose release timed out, so that the thread's next unlock joins that release. */
  public void onReleaseUnconfirmed(ThreadHold hold, CompletableFuture<ReleaseOutcome> release) {
    transition(effects -> {
      ThreadHolds holds = lockState().holds(hold.mode());
      if (!retired && holds != null && !release.isDone()) {
        holds.keepUnconfirmed(hold, release);
        effects.add(() -> client.trackLostHold(hold));
      }
    });
  }

  /** Starts a lease time now; does nothing if the lease has ended or already has one. */
  public void startLeaseTime(EngineLease lease, Duration leaseTime) {
    transition(effects -> {
      if (lease.isOpen() && !lease.hasLeaseTime()) {
        lease.startLeaseTime(leaseTime, effects);
      }
    });
  }

  /** Exposes a lease's request and disables its local handoff; empty if the lease has ended. */
  public Optional<OwnRequest> exposeRequest(EngineLease lease) {
    return transitionAndGet(effects -> {
      if (!lease.isOpen()) {
        return Optional.empty();
      }
      lease.disableHandoff();
      // Waiters that expected a local handoff must now queue in the store.
      lease.request().modeState().serveWaiters(effects);
      return Optional.of(lease.request().toOwnRequest());
    });
  }

  /** A lease's request, which a handoff can pass to another lease; empty if the lease has ended. */
  public Optional<OwnRequest> currentRequest(EngineLease lease) {
    return read(
        () -> lease.isOpen() ? Optional.of(lease.request().toOwnRequest()) : Optional.empty());
  }

  /** Whether the thread has unlocked and the outcome of the release is not known yet. */
  public boolean awaitsRelease(Thread thread, LockMode mode) {
    return read(() -> {
      ThreadHolds holds = lockState().holds(mode);
      return holds != null && holds.awaitsRelease(thread);
    });
  }

  /** Releases a lease. Idempotent. */
  public CompletableFuture<ReleaseOutcome> release(EngineLease lease) {
    return transitionAndGet(effects -> lease.request().modeState().release(lease, effects));
  }

  /**
   * Releases some units of a shared lease.
   *
   * @return the release; null if the lease has fewer units, in which case nothing is changed
   */
  public @Nullable CompletableFuture<ReleaseOutcome> release(EngineLease lease, int units) {
    return transitionAndGet(effects -> lockState().shared().release(lease, units, effects));
  }

  /** Marks a lease as lost without waiting for its timer, and releases it. */
  public void expire(EngineLease lease) {
    transition(effects -> lease.request().modeState().onLeaseDeadline(lease, effects));
  }

  /** A snapshot of the leases that are neither released nor lost. */
  public List<EngineLease> leases() {
    return read(() -> lockState().leases());
  }

  /**
   * Whether the store may have requests besides those of {@link #leases}: a waiter, or a release in
   * flight.
   */
  public boolean hasPendingRequests() {
    return read(() ->
        openRequests > lockState().leases().stream().map(EngineLease::request).distinct().count());
  }

  /**
   * Fails the waiters that do not match the predicate, because the client is shutting down. The
   * predicate runs under the mutex.
   */
  public void rejectWaitersUnless(Predicate<AcquireSpec> admitted) {
    transition(effects -> lockState().rejectWaitersUnless(admitted, effects));
  }

  /** Sends the releases that were delayed for a minimum hold time. */
  public void flushMinimumHolds() {
    transition(effects -> List.copyOf(minimumHolds).forEach(minimum -> minimum.endDelay(effects)));
  }
}
