package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.engine.request.Effects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The waiters and thread holds of one {@link LocalQueue} in one mode, with the transitions that
 * {@link ExclusiveState} and {@link SharedState} have in common: ending waits and ending leases.
 * <i>Coalesced</i> waiters share one store request; the others each have a <i>dedicated</i>
 * request.
 *
 * <p>Guarded by the queue's mutex: every method is called under it, and defers external calls to
 * the {@link Effects}.
 */
abstract class ModeState {

  final LocalQueue queue;
  final LockState lockState;

  final WaitList waiters = new WaitList();
  final ThreadHolds holds;

  ModeState(LocalQueue queue, LockState lockState, LockMode mode) {
    this.queue = queue;
    this.lockState = lockState;
    this.holds = new ThreadHolds(mode);
  }

  /** Whether this mode has no waiters and no holds. */
  boolean idle() {
    return waiters.isEmpty() && holds.isEmpty();
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Grants, queues or refuses a new waiter. */
  abstract void admit(Waiter waiter, Effects effects);

  /**
   * Gives a waiter a lease on a {@link CachedGrant}. {@code handoffs} becomes part of the lease's
   * fencing token.
   */
  abstract void reuseGrant(Waiter waiter, StoreRequest request, int handoffs, Effects effects);

  /** Sends a request that serves only this waiter. */
  final void sendDedicatedRequest(Waiter waiter, Effects effects) {
    StoreRequest request = newRequest(waiter);
    waiters.addDedicated(request, waiter);
    if (waiter.spec().mayWait()) {
      lockState.exclusive().markContended();
    }
    request.advance(effects);
  }

  /** Sends the coalesced request, which serves all waiters without a dedicated one. */
  final void sendCoalescedRequest(Waiter head, Effects effects) {
    StoreRequest request = newRequest(head);
    waiters.setCoalescedRequest(request);
    request.advance(effects);
  }

  private StoreRequest newRequest(Waiter waiter) {
    queue.onRequestStarted();
    boolean shared = this != lockState.exclusive();
    boolean deferLeaseTime =
        waiter.leaseTimeDeferred()
            || (waiter.spec().options().leaseTime().isPresent()
                && queue.client().retryPolicy().defersLeaseTime());
    return new StoreRequest(queue, shared, waiter.spec(), deferLeaseTime);
  }

  /** Serves the remaining waiters, after the request or lease that they waited for has ended. */
  void serveWaiters(Effects effects) {
    // Waiters with a dedicated request depend on nothing else.
  }

  /** Ends a timed-out waiter; returns false if it must still await a response. */
  final boolean timeOut(Waiter waiter, Effects effects) {
    if (!waiter.isWaiting()) {
      return true;
    }
    waiter.markTimedOut();
    StoreRequest request = waiters.requestOf(waiter);
    if (request != null
        && (request.firstResponsePending()
            || (request.state().isWaiting() && request.awaitRepetition()))) {
      waiters.keepTimedOut(waiter);
      return false;
    }
    // A grant is withheld while the session's renewal is overdue. A timeout in that state counts as
    // a store failure, not as a busy lock.
    boolean failing =
        request != null && (request.failing() || request.state() == RequestState.AWAITING_RENEWAL);
    remove(waiter, effects);
    if (failing) {
      failAsUnavailable(waiter, effects);
    } else {
      waiter.refuse(effects);
    }
    return true;
  }

  final void fail(Waiter waiter, Effects effects) {
    failIfBacklogged(waiter, effects);
    if (waiter.isWaiting()) {
      remove(waiter, effects);
      failAsUnavailable(waiter, effects);
    }
  }

  final void failIfBacklogged(Waiter waiter, Effects effects) {
    StoreRequest request = waiter.isWaiting() ? waiters.requestOf(waiter) : null;
    if (request != null && request.backlogged()) {
      remove(waiter, effects);
      waiter.fail(queue.client().backlog().timeoutFailure(queue.resource().name()), effects);
    }
  }

  final boolean withdraw(Waiter waiter, Effects effects) {
    if (!waiter.isWaiting()) {
      return false;
    }
    waiter.withdraw();
    remove(waiter, effects);
    return true;
  }

  /** Removes a waiter, and withdraws its request unless other waiters share it. */
  final void remove(Waiter waiter, Effects effects) {
    StoreRequest dedicated = waiter.dedicatedRequest();
    if (dedicated != null) {
      waiters.removeDedicated(dedicated);
      dedicated.withdraw(effects);
      waiter.addWithdrawal(dedicated.released());
      return;
    }
    waiters.remove(waiter);
    StoreRequest coalescedRequest = waiters.coalescedRequest();
    if (!waiters.anyCoalesced() && coalescedRequest != null) {
      waiters.setCoalescedRequest(null);
      coalescedRequest.withdraw(effects);
      waiter.addWithdrawal(coalescedRequest.released());
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  /** Decrements a thread's hold count, and releases the lease at zero. */
  final UnlockResult unlock(Thread thread, Effects effects) {
    UnlockResult unlock = holds.unlock(thread);
    ThreadHold hold = unlock.hold();
    if (unlock.kind() != UnlockResult.Kind.LAST || hold == null) {
      return unlock;
    }
    if (!hold.lease().isOpen()) {
      effects.add(() -> queue.client().untrackLostHold(hold));
    }
    return onLastUnlock(hold, effects);
  }

  /** Called when a thread's hold count reaches zero. */
  abstract UnlockResult onLastUnlock(ThreadHold hold, Effects effects);

  /** Releases a lease. Idempotent. */
  abstract CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects);

  /** Makes a thread the owner of a lease. */
  final void addHold(Thread owner, EngineLease lease, Effects effects) {
    ThreadHold replaced = holds.add(owner, lease);
    if (replaced != null) {
      effects.add(() -> queue.client().untrackLostHold(replaced));
    }
  }

  /** A snapshot of the open leases of a request. Only readers have several. */
  abstract List<EngineLease> leasesOf(StoreRequest request);

  /** Stops tracking a lease. */
  abstract void remove(EngineLease lease);

  /** Expires a lease whose lease time has ended, and serves the waiters. */
  final void onLeaseDeadline(EngineLease lease, Effects effects) {
    if (lease.isOpen()) {
      expire(lease, effects);
      serveWaiters(effects);
    }
  }

  final void expireIfDue(EngineLease lease, long nowNanos, Effects effects) {
    if (lease.isOpen() && lease.remainingNanos(nowNanos) <= 0) {
      expire(lease, effects);
    }
  }

  /** Marks a lease as expired, and releases its grant in case the store still has it. */
  final void expire(EngineLease lease, Effects effects) {
    lose(lease, LossReason.EXPIRED, effects);
    releaseLostGrant(lease, effects);
  }

  /** Releases the grant of a lost lease, unless another reader may still be working under it. */
  final void releaseLostGrant(EngineLease lease, Effects effects) {
    if (lease.lossReason() != null && lease.stopUsingGrant()) {
      lease.request().withdraw(effects);
    }
  }

  private void lose(EngineLease lease, LossReason reason, Effects effects) {
    remove(lease);
    boolean reported = lease.lose(reason, effects);
    List<ThreadHold> lostHolds = lockState.holdsOf(lease);
    for (ThreadHold hold : lostHolds) {
      effects.add(() -> queue.client().trackLostHold(hold));
    }
    if (reported && !lostHolds.isEmpty() && queue.client().interruptOnLoss()) {
      effects.add(queue.context().callbacks().interrupts().request(lostHolds.get(0).owner()));
    }
  }

  // ---- request events -------------------------------------------------------------------------

  /**
   * Handles a grant from the store. If the response took longer than the lease lasts, the grant is
   * released and a new request is sent for the waiters that have time left. The new request's lease
   * time starts only when it is granted, so that a persistently slow store cannot starve the
   * caller. If the request had a lease time, the other waiters get that request too: a refusal
   * would report a free lock as busy, and hide a lease time that is too short.
   */
  final void onGranted(StoreRequest request, Effects effects) {
    if (!EngineLease.isExpiredOnArrival(request, queue.client().nanos())) {
      deliverGrant(request, effects);
      return;
    }
    boolean repeatsAll = request.leaseTimeStartsAtFirstSend();
    if (repeatsAll) {
      // A request that cannot wait must not overtake the release.
      var _ = queue.client().asyncReleases().add(queue.resource(), request.released());
    }
    for (Waiter waiter : waiters.waitersOf(request)) {
      waiter.addWithdrawal(request.released());
      if (waiter.cannotWaitLonger() && !repeatsAll) {
        remove(waiter, effects);
        waiter.refuse(effects);
      } else {
        waiter.deferLeaseTime();
      }
    }
    request.withdraw(effects);
    replaceRequest(request, effects);
  }

  /** Creates a lease for the waiter of a granted request. */
  abstract void deliverGrant(StoreRequest request, Effects effects);

  void onQueued(StoreRequest request, Effects effects) {
    for (Waiter waiter : waiters.timedOutOrDedicated(request)) {
      if (waiter.timedOut()) {
        remove(waiter, effects);
        waiter.refuse(effects);
      }
    }
  }

  void onRefused(StoreRequest request, Effects effects) {
    for (Waiter waiter : detachWaiters(request)) {
      waiter.refuse(effects);
    }
  }

  final void onFailed(StoreRequest request, HoldfastException failure, Effects effects) {
    for (Waiter waiter : detachWaiters(request)) {
      waiter.fail(failure, effects);
    }
  }

  /** Removes and returns the waiters of a request. */
  private List<Waiter> detachWaiters(StoreRequest request) {
    if (request == waiters.coalescedRequest()) {
      waiters.setCoalescedRequest(null);
      return waiters.drain();
    }
    Waiter dedicated = waiters.removeDedicated(request);
    return dedicated == null ? List.of() : List.of(dedicated);
  }

  final void onUnreachable(StoreRequest request, HoldfastException failure, Effects effects) {
    long nowNanos = queue.client().nanos();
    effects.add(
        queue
            .outage()
            .recordFailure(queue.client().retryPolicy(), queue.resource(), nowNanos, failure));
    failUnlessRepeated(request, effects);
    onStillDisconnected(request, effects);
  }

  /** Fails the waiters of a failed request that have no wait time left. */
  final void failUnlessRepeated(StoreRequest request, Effects effects) {
    for (Waiter waiter : waiters.timedOutOrDedicated(request)) {
      if (waiter.cannotWaitLonger() && !request.awaitRepetition()) {
        fail(waiter, effects);
      }
    }
  }

  /**
   * Fails the waiters that have no timeout, once an outage has lasted too long. Called after a
   * failed call, and also periodically while disconnected, because no calls are sent then.
   */
  final void onStillDisconnected(StoreRequest request, Effects effects) {
    if (!queue.outage().limitExceeded(queue.client().nanos())) {
      return;
    }
    for (Waiter waiter : waiters.waitersOf(request)) {
      if (waiter.spec().untimed()) {
        fail(waiter, effects);
      }
    }
  }

  final void onLost(StoreRequest request, LossReason reason, Effects effects) {
    for (EngineLease lease : leasesOf(request)) {
      lose(lease, reason, effects);
    }
    replaceRequest(request, effects);
  }

  /** Replaces a request that ended without a usable grant, for the waiters that remain. */
  private void replaceRequest(StoreRequest request, Effects effects) {
    if (request == waiters.coalescedRequest()) {
      waiters.setCoalescedRequest(null);
    }
    Waiter dedicated = waiters.removeDedicated(request);
    if (dedicated != null && dedicated.timedOut() && !dedicated.leaseTimeDeferred()) {
      dedicated.refuse(effects);
    } else if (dedicated != null) {
      sendDedicatedRequest(dedicated, effects);
    }
    serveWaiters(effects);
  }

  // ---- shutdown -------------------------------------------------------------------------------

  /** Fails the waiters that do not match the predicate, because the client is shutting down. */
  final void rejectWaitersUnless(Predicate<AcquireSpec> admitted, Effects effects) {
    for (Waiter waiter : waiters.all()) {
      if (!admitted.test(waiter.spec())) {
        remove(waiter, effects);
        waiter.fail(closedFailure(), effects);
      }
    }
  }

  final HoldfastException closedFailure() {
    return queue.client().closedFailure(queue.resource().name());
  }

  private void failAsUnavailable(Waiter waiter, Effects effects) {
    HoldfastException failure =
        queue
            .outage()
            .failure(queue.context().store(), queue.resource(), ". Nothing was acquired.");
    // No call need have failed: the session may be disconnected, or the response overdue.
    queue.client().storeHealth().onAcquisitionFailed(queue.resource(), failure);
    waiter.fail(failure, effects);
  }
}
