package dev.holdfast.engine.queue;

import dev.holdfast.engine.queue.UnlockResult.Kind;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The readers of a lock, or the permit holders of a semaphore, and their waiters. Guarded by the
 * queue's mutex.
 *
 * <p>Overlapping readers share one grant from the store within the limits of {@link HandoffBudget},
 * but only while no writer is known to wait. Each has its own lease and token, and the last one
 * releases the grant. Readers that arrive while a request is in flight are <i>coalesced</i>: they
 * await its response. If they cannot share the grant, each sends its own <i>dedicated</i> request,
 * as permit holders always do.
 *
 * <p>A reader that also holds the write lock has no request here: it uses the write lease, and
 * keeps it if the write lock is unlocked first.
 */
final class SharedState extends ModeState {

  private final Map<StoreRequest, List<EngineLease>> leases = new LinkedHashMap<>(4);

  // The grant that new readers may join, and how many have joined it.
  private @Nullable StoreRequest joinableRequest;
  private int joinCount;

  // Leases acquired as handles, which no thread owns, indexed by acquiring thread. Null until a
  // writer first checks whether its own handle would block it.
  private @Nullable IdentityHashMap<Thread, Set<EngineLease>> handles;

  SharedState(LocalQueue queue, LockState lockState) {
    super(queue, lockState, LockMode.READ);
  }

  @Override
  boolean idle() {
    return leases.isEmpty() && super.idle();
  }

  @Override
  void admit(Waiter waiter, Effects effects) {
    if (queue.client().closed()) {
      waiter.fail(closedFailure(), effects);
    } else if (!waiter.spec().mayWait() && lockState.exclusive().busy()) {
      waiter.refuse(effects);
    } else if (!mayShareGrant(waiter)) {
      splitCoalescedRequest(effects);
      sendDedicatedRequest(waiter, effects);
    } else if (!tryJoinGrant(waiter, effects)) {
      waiters.addCoalesced(waiter);
      if (waiters.coalescedRequest() == null) {
        sendCoalescedRequest(waiter, effects);
      }
    }
  }

  private boolean mayShareGrant(Waiter waiter) {
    return waiter.spec().mayShareGrant() && isLockWithoutLocalWriters();
  }

  /**
   * Whether later readers may join this reader's grant. A non-waiting reader normally neither joins
   * a grant nor offers its own. It does offer a cacheable grant, because only a joinable grant can
   * be cached.
   */
  private boolean mayOfferGrant(AcquireSpec spec) {
    return (spec.mayShareGrant() || (spec.options().isCacheable() && spec.hasShareableOptions()))
        && isLockWithoutLocalWriters();
  }

  private boolean isLockWithoutLocalWriters() {
    ExclusiveState writers = lockState.exclusive();
    return queue.resource().kind() == ResourceKind.LOCK
        && writers.current() == null
        && writers.waiters.isEmpty();
  }

  private boolean tryJoinGrant(Waiter waiter, Effects effects) {
    StoreRequest request = joinableRequest;
    long nowNanos = queue.client().nanos();
    if (request == null
        || request.budget().contended()
        || request.failing()
        || request.remainingNanos(nowNanos) <= 0
        || !request.handoffAllowed(joinCount, nowNanos)) {
      return false;
    }
    grantLease(waiter, request, ++joinCount, nowNanos, effects);
    return true;
  }

  @Override
  void reuseGrant(Waiter waiter, StoreRequest request, int handoffs, Effects effects) {
    joinableRequest = request;
    joinCount = handoffs;
    grantLease(waiter, request, handoffs, queue.client().nanos(), effects);
  }

  /**
   * Stops sharing grants and requests. Called when a writer is or may be waiting, so that no reader
   * overtakes it by sharing an earlier request.
   */
  void stopSharing(Effects effects) {
    joinableRequest = null;
    splitCoalescedRequest(effects);
  }

  /** Gives each coalesced reader a dedicated request, in their order of arrival. */
  private void splitCoalescedRequest(Effects effects) {
    if (waiters.dedicateCoalescedRequestToHead()) {
      serveWaiters(effects);
    }
  }

  @Override
  void serveWaiters(Effects effects) {
    if (waiters.coalescedRequest() == null && waiters.anyCoalesced()) {
      for (Waiter waiter : waiters.drain()) {
        if (!tryJoinGrant(waiter, effects)) {
          sendDedicatedRequest(waiter, effects);
        }
      }
    }
  }

  /** Whether any shared lease is valid. */
  boolean anyHeld() {
    long nowNanos = queue.client().nanos();
    return leases().anyMatch(lease -> lease.held(nowNanos));
  }

  boolean hasLeases() {
    return !leases.isEmpty();
  }

  Stream<EngineLease> leases() {
    return leases.values().stream().flatMap(List::stream);
  }

  /** A lease that a thread has acquired as a handle; null if there is none. */
  @Nullable EngineLease handleOf(Thread caller) {
    if (handles == null) {
      handles = new IdentityHashMap<>(2);
      leases().forEach(this::indexHandle);
    }
    Set<EngineLease> callerHandles = handles.get(caller);
    return callerHandles == null ? null : callerHandles.iterator().next();
  }

  private void indexHandle(EngineLease lease) {
    if (handles != null && lease.spec().owner() == null) {
      handles.computeIfAbsent(lease.spec().caller(), caller -> new LinkedHashSet<>(2)).add(lease);
    }
  }

  private void unindexHandle(EngineLease lease) {
    if (handles != null) {
      handles.computeIfPresent(
          lease.spec().caller(),
          (caller, callerHandles) ->
              callerHandles.remove(lease) && callerHandles.isEmpty() ? null : callerHandles);
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  /** Adds a read hold for the thread that holds the write lock. */
  void addReadHoldForWriter(ThreadHold writeHold, Effects effects) {
    addHold(writeHold.owner(), writeHold.lease(), effects);
  }

  /** Converts the writer's lease into a read lease. */
  void addDowngraded(EngineLease lease) {
    add(lease);
    lease.request().downgrade();
  }

  @Override
  UnlockResult onLastUnlock(ThreadHold hold, Effects effects) {
    return lockState.alsoHoldsWrite(hold)
        ? new UnlockResult(Kind.DECREMENTED, hold, null)
        : new UnlockResult(Kind.RELEASING, hold, release(hold.lease(), effects));
  }

  @Override
  CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects) {
    long nowNanos = queue.client().nanos();
    expireIfDue(lease, nowNanos, effects);
    if (lease.isOpen()) {
      // Only the joinable grant can be cached: reusing a grant needs its join count, to issue a
      // higher token, and that count is not kept for other grants.
      boolean joinable = lease.request() == joinableRequest;
      lease.release();
      remove(lease);
      if (lease.stopUsingGrant()) {
        return joinable && CachedGrant.tryCache(lease, joinCount, nowNanos)
            ? CompletableFuture.completedFuture(ReleaseOutcome.HANDED_OFF)
            : lease.request().releaseState().begin(effects);
      }
    }
    releaseLostGrant(lease, effects);
    return lease.stopUsingGrant()
        ? lease.request().released()
        : CompletableFuture.completedFuture(ReleaseOutcome.HANDED_OFF);
  }

  /** Releases some units; returns null and changes nothing if the lease has fewer. */
  @Nullable CompletableFuture<ReleaseOutcome> release(
      EngineLease lease, int units, Effects effects) {
    int remainingUnits = lease.units() - units;
    if (remainingUnits < 0) {
      return null;
    }
    boolean valid = lease.remainingNanos(queue.client().nanos()) > 0;
    return valid && remainingUnits > 0
        ? lease.shrink(remainingUnits, effects)
        : release(lease, effects);
  }

  /**
   * Expires all leases without waiting for their timers, because the store has granted the lock
   * exclusively.
   */
  void expireAll(Effects effects) {
    for (EngineLease lease : leases().toList()) {
      expire(lease, effects);
    }
  }

  @Override
  List<EngineLease> leasesOf(StoreRequest request) {
    return List.copyOf(leases.getOrDefault(request, List.of()));
  }

  private void add(EngineLease lease) {
    leases.computeIfAbsent(lease.request(), request -> new ArrayList<>(1)).add(lease);
    indexHandle(lease);
  }

  @Override
  void remove(EngineLease lease) {
    unindexHandle(lease);
    List<EngineLease> grantLeases = leases.get(lease.request());
    if (grantLeases != null && grantLeases.remove(lease) && grantLeases.isEmpty()) {
      leases.remove(lease.request());
      if (joinableRequest == lease.request()) {
        joinableRequest = null;
      }
    }
  }

  // ---- request events -------------------------------------------------------------------------

  @Override
  void onQueued(StoreRequest request, Effects effects) {
    super.onQueued(request, effects);
    stopSharing(effects);
  }

  @Override
  void onRefused(StoreRequest request, Effects effects) {
    super.onRefused(request, effects);
    stopSharing(effects);
  }

  @Override
  void deliverGrant(StoreRequest request, Effects effects) {
    if (request == waiters.coalescedRequest()) {
      waiters.dedicateCoalescedRequestToHead();
    }
    Waiter waiter = waiters.removeDedicated(request);
    if (waiter == null) {
      request.withdraw(effects);
      return;
    }
    lockState.exclusive().expireStale(effects);
    grantLease(waiter, request, 0, queue.client().nanos(), effects);
    if (mayOfferGrant(waiter.spec())) {
      joinableRequest = request;
      joinCount = 0;
    }
    serveWaiters(effects);
  }

  private void grantLease(
      Waiter waiter, StoreRequest request, int joinIndex, long nowNanos, Effects effects) {
    EngineLease lease = EngineLease.create(request, waiter.spec(), joinIndex, nowNanos, effects);
    add(lease);
    Thread owner = waiter.spec().owner();
    if (owner != null) {
      addHold(owner, lease, effects);
    }
    waiter.grant(lease, joinIndex > 0, effects);
  }
}
