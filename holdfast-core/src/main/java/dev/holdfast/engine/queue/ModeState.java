package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.engine.request.Effects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The transitions of one {@link LocalQueue}, as far as they are the same for those who want the
 * lock alone ({@link ExclusiveState}) and those who share it ({@link SharedState}): how waits end,
 * and how leases end. Every method is called under the queue's mutex, and what it wants done
 * outside goes into the {@link Effects}.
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

  /** Whether nobody waits or owns here, in the mode of this core. */
  boolean idle() {
    return waiters.isEmpty() && holds.isEmpty();
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Lets a caller in. */
  abstract void admit(Waiter waiter, Effects effects);

  /** Asks for somebody alone. */
  final void sendDedicatedRequest(Waiter waiter, Effects effects) {
    StoreRequest request = newRequest(waiter);
    waiters.addDedicated(request, waiter);
    if (waiter.spec().mayWait()) {
      lockState.exclusive().markContended();
    }
    request.advance(effects);
  }

  /** Sends the pending request, which serves all waiters that have none of their own. */
  final void sendCoalescedRequest(Waiter head, Effects effects) {
    StoreRequest request = newRequest(head);
    waiters.setPending(request);
    request.advance(effects);
  }

  private StoreRequest newRequest(Waiter waiter) {
    queue.onRequestStarted();
    return new StoreRequest(
        queue, this != lockState.exclusive(), waiter.spec(), waiter.leaseTimeDeferred());
  }

  /** Goes on for those who wait, when what was on its way for them has ended. */
  void serveWaiters(Effects effects) {
    // Whoever has a request of its own waits for nothing else.
  }

  /** Ends a late waiter; false if only the answer to its first call is awaited, which ends it. */
  final boolean timeOut(Waiter waiter, Effects effects) {
    if (!waiter.isWaiting()) {
      return true;
    }
    waiter.markTimedOut();
    StoreRequest request = waiters.requestOf(waiter);
    if (request != null && request.firstResponsePending()) {
      waiters.keepTimedOut(waiter);
      return false;
    }
    // A grant that waits for the session's confirmation does not mean that the lock is busy.
    boolean failing =
        request != null && (request.failing() || request.state() == RequestState.HELD_BACK);
    remove(waiter, effects);
    if (failing) {
      waiter.fail(unavailableFailure(), effects);
    } else {
      waiter.refuse(effects);
    }
    return true;
  }

  final void fail(Waiter waiter, Effects effects) {
    failIfBacklogged(waiter, effects);
    if (waiter.isWaiting()) {
      remove(waiter, effects);
      waiter.fail(unavailableFailure(), effects);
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

  /** Takes a waiter out; what is asked for it alone is taken back. */
  final void remove(Waiter waiter, Effects effects) {
    StoreRequest dedicated = waiter.dedicatedRequest();
    if (dedicated != null) {
      waiters.removeDedicated(dedicated);
      dedicated.withdraw(effects);
      waiter.addWithdrawal(dedicated.released());
      return;
    }
    waiters.remove(waiter);
    StoreRequest pending = waiters.pending();
    if (!waiters.anyCoalesced() && pending != null) {
      waiters.setPending(null);
      pending.withdraw(effects);
      waiter.addWithdrawal(pending.released());
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  /** Counts one hold of a thread down; the last one gives back. */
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

  /** The last hold of a thread is given up. */
  abstract UnlockResult onLastUnlock(ThreadHold hold, Effects effects);

  /** Gives a lease back. Only the first call has an effect. */
  abstract CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects);

  /** A thread owns a lease. */
  final void addHold(Thread owner, EngineLease lease, Effects effects) {
    ThreadHold replaced = holds.add(owner, lease);
    if (replaced != null) {
      effects.add(() -> queue.client().untrackLostHold(replaced));
    }
  }

  /** A snapshot of the open leases of a request. Only readers have several. */
  abstract List<EngineLease> leasesOf(StoreRequest request);

  /** Keeps a lease no longer. */
  abstract void remove(EngineLease lease);

  /** The lease's own bound has come. */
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

  /** Ends a lease whose time is over, and gives back what the store may still have of it. */
  final void expire(EngineLease lease, Effects effects) {
    lose(lease, LossReason.EXPIRED, effects);
    releaseLostGrant(lease, effects);
  }

  /** Releases the grant of a lost lease, unless another reader may still be working under it. */
  final void releaseLostGrant(EngineLease lease, Effects effects) {
    if (lease.lossReason() != null && lease.leaveRequest()) {
      lease.request().withdraw(effects);
    }
  }

  private void lose(EngineLease lease, LossReason reason, Effects effects) {
    remove(lease);
    lease.lose(reason, effects);
    List<ThreadHold> lostHolds = lockState.holdsOf(lease);
    for (ThreadHold hold : lostHolds) {
      effects.add(() -> queue.client().trackLostHold(hold));
    }
    if (!lostHolds.isEmpty() && queue.client().interruptOnLoss()) {
      effects.add(queue.context().callbacks().interrupts().request(lostHolds.get(0).owner()));
    }
  }

  // ---- events of requests ------------------------------------------------------------------

  /**
   * The store has granted a request. When the answer took longer than the lease lasts, nobody gets
   * it: it goes back, and whoever can still wait is asked for anew. The new request is bounded only
   * once it is granted, so that a store which stays slow can't keep the caller out for ever.
   */
  final void onGranted(StoreRequest request, Effects effects) {
    if (!EngineLease.isExpiredOnArrival(request, queue.client().nanos())) {
      deliverGrant(request, effects);
      return;
    }
    for (Waiter waiter : waiters.waitersOf(request)) {
      waiter.addWithdrawal(request.released());
      if (waiter.cannotWaitLonger()) {
        remove(waiter, effects);
        waiter.refuse(effects);
      } else {
        waiter.deferLeaseTime();
      }
    }
    request.withdraw(effects);
    replaceRequest(request, effects);
  }

  /** Gives the lease of a granted request to whom it is for. */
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

  /** Parts a request from those whom it served. */
  private List<Waiter> detachWaiters(StoreRequest request) {
    if (request == waiters.pending()) {
      waiters.setPending(null);
      return waiters.drain();
    }
    Waiter dedicated = waiters.removeDedicated(request);
    return dedicated == null ? List.of() : List.of(dedicated);
  }

  final void onUnreachable(StoreRequest request, HoldfastException failure, Effects effects) {
    long nowNanos = queue.client().nanos();
    effects.add(
        queue.outage().recordFailure(queue.context().store(), queue.resource(), nowNanos, failure));
    for (Waiter waiter : waiters.timedOutOrDedicated(request)) {
      if (waiter.cannotWaitLonger()) {
        fail(waiter, effects);
      }
    }
    onStillDetached(request, effects);
  }

  /** There is still no connection, and so no failure either that would tell of it. */
  final void onStillDetached(StoreRequest request, Effects effects) {
    if (!queue.outage().limitExceeded(queue.client().nanos())) {
      return;
    }
    for (Waiter waiter : waiters.waitersOf(request)) {
      if (waiter.spec().unlimited()) {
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

  /** A request that has come to nothing is replaced for those who still wait. */
  private void replaceRequest(StoreRequest request, Effects effects) {
    if (request == waiters.pending()) {
      waiters.setPending(null);
    }
    Waiter dedicated = waiters.removeDedicated(request);
    if (dedicated != null && dedicated.timedOut()) {
      dedicated.refuse(effects);
    } else if (dedicated != null) {
      sendDedicatedRequest(dedicated, effects);
    }
    serveWaiters(effects);
  }

  // ---- the end -----------------------------------------------------------------------------

  /** Fails the waiters that a shutdown does not admit. */
  final void reject(Predicate<AcquireSpec> admitted, Effects effects) {
    for (Waiter waiter : waiters.all()) {
      if (!admitted.test(waiter.spec())) {
        remove(waiter, effects);
        waiter.fail(closedFailure(), effects);
      }
    }
  }

  /** Fails all waiters and withdraws their requests. */
  final void failAllWaiters(ClosingReleases releases, Effects effects) {
    if (waiters.isEmpty()) {
      return;
    }
    waiters.requests().forEach(request -> releases.add(request.released()));
    reject(spec -> false, effects);
  }

  final HoldfastException closedFailure() {
    return queue.client().closedFailure(queue.resource().name());
  }

  private HoldfastException unavailableFailure() {
    return queue
        .outage()
        .failure(queue.context().store(), queue.resource(), ". Nothing was acquired.");
  }
}
