package dev.holdfast.engine.queue;

import dev.holdfast.engine.queue.UnlockResult.Kind;
import dev.holdfast.engine.request.Effects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The exclusive holder and waiters of one lock within one client. Decides which waiter gets the
 * lease next: by local handoff, which passes the store's grant on without a store call, or through
 * a store request. <i>Coalesced</i> waiters share one store request; the others each have a
 * <i>dedicated</i> request. Guarded by the queue's mutex.
 */
final class ExclusiveState extends ModeState {

  /** The units that a writer keeps when it downgrades. */
  private static final int READER_UNITS = 1;

  private @Nullable EngineLease current;

  ExclusiveState(LocalQueue queue, LockState lockState, @Nullable EngineLease current) {
    super(queue, lockState, LockMode.WRITE);
    this.current = current;
  }

  @Nullable EngineLease current() {
    return current;
  }

  /**
   * The current lease, if there are no waiters, thread holds or coalesced request; otherwise null.
   */
  @Nullable EngineLease soleLease() {
    return super.idle() && waiters.coalescedRequest() == null ? current : null;
  }

  /**
   * Whether yielding the CPU could enable another local handoff: one is still allowed, but the
   * previous holder has not queued again yet. Also clears {@link LocalQueue#handingOff}.
   */
  boolean shouldYieldToPreviousHolder() {
    queue.handingOff = false;
    return current != null
        && waiters.isEmpty()
        && current.request().handoffAllowed(current.handoffs(), queue.client().nanos());
  }

  @Override
  boolean idle() {
    return current == null && super.idle();
  }

  // ---- callers -----------------------------------------------------------------------------

  @Override
  void admit(Waiter waiter, Effects effects) {
    if (queue.client().closed()) {
      waiter.fail(closedFailure(), effects);
    } else if (!waiter.spec().mayWait() && (busy() || lockState.isSharedHeld())) {
      waiter.refuse(effects);
    } else if (!waiter.spec().mayWait() || waiter.spec().options().fair()) {
      lockState.stopSharing(effects);
      sendDedicatedRequest(waiter, effects);
    } else {
      lockState.stopSharing(effects);
      waiters.addCoalesced(waiter);
      serveWaiters(effects);
    }
  }

  /**
   * Whether the lock is known to be busy: this client holds it exclusively, or has waiters for it.
   * Waiters are ignored if their request is still unanswered or the store is unreachable.
   */
  boolean busy() {
    EngineLease lease = current;
    if (lease != null && lease.held(queue.client().nanos())) {
      return true;
    }
    StoreRequest coalescedRequest = waiters.coalescedRequest();
    return waiters.anyCoalesced()
        && (coalescedRequest == null
            || !(coalescedRequest.firstResponsePending() || coalescedRequest.failing()));
  }

  /**
   * Limits local handoffs when a local waiter has a dedicated request. That waiter queues in the
   * store, so unlimited handoffs would starve it like a waiter of another client.
   */
  void markContended() {
    EngineLease lease = current;
    if (lease != null) {
      lease.request().budget().onWaiterReported(queue.client().nanos());
    }
  }

  @Override
  void serveWaiters(Effects effects) {
    Waiter head = waiters.head();
    EngineLease lease = current;
    // Send no request while the current holder is likely to hand the lock off locally. If it does
    // not, its release calls this method again.
    boolean handoffLikely = lease != null && lease.isOpen() && lease.allowsHandoff();
    if (head != null
        && waiters.coalescedRequest() == null
        && !handoffLikely
        && !queue.client().closed()) {
      sendCoalescedRequest(head, effects);
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  @Override
  UnlockResult onLastUnlock(ThreadHold hold, Effects effects) {
    EngineLease lease = hold.lease();
    return new UnlockResult(
        Kind.RELEASING,
        hold,
        lockState.alsoHoldsRead(hold) ? downgrade(lease, effects) : release(lease, effects));
  }

  @Override
  CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects) {
    long nowNanos = queue.client().nanos();
    expireIfDue(lease, nowNanos, effects);
    CompletableFuture<ReleaseOutcome> released = lease.request().released();
    if (lease.isOpen()) {
      lease.release();
      current = null;
      if (tryHandOff(lease, nowNanos, effects)
          || CachedGrant.tryCache(lease, lease.handoffs(), nowNanos)) {
        return CompletableFuture.completedFuture(ReleaseOutcome.HANDED_OFF);
      }
      released = lease.request().releaseState().begin(effects);
    } else {
      releaseLostGrant(lease, effects);
    }
    serveWaiters(effects);
    return released;
  }

  /** Downgrades the lease to a read lease, so that the store admits other readers. */
  private CompletableFuture<ReleaseOutcome> downgrade(EngineLease lease, Effects effects) {
    expireIfDue(lease, queue.client().nanos(), effects);
    if (!lease.isOpen()) {
      serveWaiters(effects);
      return lease.request().released();
    }
    current = null;
    lockState.shared().addDowngraded(lease);
    CompletableFuture<ReleaseOutcome> shrunk = lease.shrink(READER_UNITS, effects);
    serveWaiters(effects);
    return shrunk;
  }

  private boolean tryHandOff(EngineLease lease, long nowNanos, Effects effects) {
    Waiter next = waiters.head();
    StoreRequest request = lease.request();
    if (next == null
        || !lease.allowsHandoff()
        || next.spec().options().leaseTime().isPresent()
        || !next.spec().options().atLeast().isZero()
        || !request.handoffAllowed(lease.handoffs(), nowNanos)) {
      return false;
    }
    waiters.remove(next);
    request.budget().recordHandoff();
    grantLease(next, request, lease.handoffs() + 1, effects);
    queue.handingOff = true;
    effects.add(() -> queue.handingOff = false);
    return true;
  }

  @Override
  void reuseGrant(Waiter waiter, StoreRequest request, int handoffs, Effects effects) {
    grantLease(waiter, request, handoffs, effects);
  }

  private void grantLease(Waiter waiter, StoreRequest request, int handoffs, Effects effects) {
    expireStale(effects);
    lockState.expireShared(effects);
    long nowNanos = queue.client().nanos();
    EngineLease lease = EngineLease.create(request, waiter.spec(), handoffs, nowNanos, effects);
    current = lease;
    if (waiters.anyDedicatedWaiting() || lockState.hasSharedWaiters()) {
      request.budget().onWaiterReported(nowNanos);
    }
    Thread owner = waiter.spec().owner();
    if (owner != null) {
      addHold(owner, lease, effects);
    }
    waiter.grant(lease, handoffs > 0, effects);
    serveWaiters(effects);
  }

  /**
   * Expires the current lease without waiting for its timer, because the store has granted another
   * request.
   */
  void expireStale(Effects effects) {
    EngineLease stale = current;
    if (stale != null && stale.isOpen()) {
      expire(stale, effects);
    }
  }

  @Override
  List<EngineLease> leasesOf(StoreRequest request) {
    EngineLease lease = current;
    return lease != null && lease.request() == request ? List.of(lease) : List.of();
  }

  @Override
  void remove(EngineLease lease) {
    if (current == lease) {
      current = null;
    }
  }

  // ---- request events -------------------------------------------------------------------------

  @Override
  void deliverGrant(StoreRequest request, Effects effects) {
    Waiter dedicatedWaiter = waiters.removeDedicated(request);
    if (dedicatedWaiter != null) {
      grantLease(dedicatedWaiter, request, 0, effects);
      return;
    }
    if (request == waiters.coalescedRequest()) {
      waiters.setCoalescedRequest(null);
      Waiter head = waiters.head();
      if (head != null && leaseTimeMatches(request, head)) {
        waiters.remove(head);
        grantLease(head, request, 0, effects);
        return;
      }
    }
    // Release the grant: either no waiter remains, or the grant carries the lease time of a waiter
    // that has since withdrawn.
    request.withdraw(effects);
    serveWaiters(effects);
  }

  private static boolean leaseTimeMatches(StoreRequest request, Waiter waiter) {
    return !request.leaseTimeStartsAtFirstSend()
        || request.leaseTime().equals(waiter.spec().options().leaseTime());
  }
}
