package dev.holdfast.engine.queue;

import dev.holdfast.engine.queue.Unlock.Kind;
import dev.holdfast.engine.request.Effects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The transitions of those who want a lock alone: who gets the lease next, and what is asked of the
 * store for whom. Guarded by the queue.
 */
final class ExclusiveCore extends QueueCore {

  /** What the writer that reads on keeps of all units. */
  private static final int UNITS_OF_A_READER = 1;

  private @Nullable EngineLease current;

  ExclusiveCore(LocalQueue queue, Cores cores, @Nullable EngineLease current) {
    super(queue, cores, LockMode.WRITE);
    this.current = current;
  }

  @Nullable EngineLease current() {
    return current;
  }

  /** The current lease, if this core has no other state. */
  @Nullable EngineLease soleLease() {
    return super.idle() && waiting.pending() == null ? current : null;
  }

  /** Clears the hint, and returns whether only a waiter is missing for another handoff. */
  boolean takeYield() {
    queue.handingOff = false;
    return current != null
        && waiting.isEmpty()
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
      waiter.fail(closed(), effects);
    } else if (!waiter.spec().mayWait() && (busy() || cores.sharedNow())) {
      waiter.refuse(effects);
    } else if (!waiter.spec().mayWait() || waiter.spec().options().fair()) {
      cores.stopSharing(effects);
      requestFor(waiter, effects);
    } else {
      cores.stopSharing(effects);
      waiting.share(waiter);
      proceed(effects);
    }
  }

  /**
   * Whether somebody here holds the lock alone, or is next. That somebody asks for it says nothing
   * of the lock as long as the store has not answered, or can't be reached.
   */
  boolean busy() {
    EngineLease lease = current;
    if (lease != null && lease.held(queue.client().nanos())) {
      return true;
    }
    StoreRequest pending = waiting.pending();
    return waiting.anySharing()
        && (pending == null || !(pending.firstAnswerPending() || pending.failing()));
  }

  /** Whoever has a request of its own here counts like a waiter of another client. */
  void othersWait() {
    EngineLease lease = current;
    if (lease != null) {
      lease.request().budget().othersWait(queue.client().nanos());
    }
  }

  @Override
  void proceed(Effects effects) {
    Waiter head = waiting.head();
    EngineLease lease = current;
    // What may be handed on is waited for; if it is not, its release sends the next request.
    boolean handoffLikely = lease != null && lease.open() && lease.mayBeHandedOn();
    if (head != null && waiting.pending() == null && !handoffLikely && !queue.client().closed()) {
      requestForAll(head, effects);
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  @Override
  Unlock ended(ThreadHold hold, Effects effects) {
    EngineLease lease = hold.lease();
    return new Unlock(
        Kind.RELEASING,
        hold,
        cores.readsOn(hold) ? downgrade(lease, effects) : release(lease, effects));
  }

  @Override
  CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects) {
    long nowNanos = queue.client().nanos();
    expireIfOver(lease, nowNanos, effects);
    CompletableFuture<ReleaseOutcome> released = lease.request().released();
    if (lease.open()) {
      lease.release();
      current = null;
      if (handedOn(lease, nowNanos, effects)) {
        return CompletableFuture.completedFuture(ReleaseOutcome.HANDED_ON);
      }
      released = lease.request().releasing().begin(effects);
    } else {
      endWork(lease, effects);
    }
    proceed(effects);
    return released;
  }

  /** The thread goes on reading: its lease stays, and the store lets other readers in. */
  private CompletableFuture<ReleaseOutcome> downgrade(EngineLease lease, Effects effects) {
    expireIfOver(lease, queue.client().nanos(), effects);
    if (!lease.open()) {
      proceed(effects);
      return lease.request().released();
    }
    current = null;
    cores.shared().adopt(lease);
    CompletableFuture<ReleaseOutcome> shrunk = lease.shrink(UNITS_OF_A_READER, effects);
    proceed(effects);
    return shrunk;
  }

  private boolean handedOn(EngineLease lease, long nowNanos, Effects effects) {
    Waiter next = waiting.head();
    StoreRequest request = lease.request();
    if (next == null
        || !lease.mayBeHandedOn()
        || next.spec().options().leaseTime().isPresent()
        || !next.spec().options().atLeast().isZero()
        || !request.handoffAllowed(lease.handoffs(), nowNanos)) {
      return false;
    }
    waiting.remove(next);
    request.budget().count();
    give(next, request, lease.handoffs() + 1, effects);
    queue.handingOff = true;
    effects.add(() -> queue.handingOff = false);
    return true;
  }

  private void give(Waiter waiter, StoreRequest request, int handoffs, Effects effects) {
    expireStale(effects);
    cores.expireShared(effects);
    long nowNanos = queue.client().nanos();
    EngineLease lease = EngineLease.begin(request, waiter.spec(), handoffs, nowNanos, effects);
    current = lease;
    if (waiting.anyFair() || cores.sharersWait()) {
      request.budget().othersWait(nowNanos);
    }
    Thread owner = waiter.spec().owner();
    if (owner != null) {
      begin(owner, lease, effects);
    }
    waiter.give(lease, handoffs > 0, effects);
    proceed(effects);
  }

  /** The store has given the lock to another request, so what is held is over, timer or not. */
  void expireStale(Effects effects) {
    EngineLease stale = current;
    if (stale != null && stale.open()) {
      expire(stale, effects);
    }
  }

  @Override
  List<EngineLease> leasesOf(StoreRequest request) {
    EngineLease lease = current;
    return lease != null && lease.request() == request ? List.of(lease) : List.of();
  }

  @Override
  void drop(EngineLease lease) {
    if (current == lease) {
      current = null;
    }
  }

  // ---- events of requests ------------------------------------------------------------------

  @Override
  void serve(StoreRequest request, Effects effects) {
    Waiter own = waiting.disown(request);
    if (own != null) {
      give(own, request, 0, effects);
      return;
    }
    if (request == waiting.pending()) {
      waiting.setPending(null);
      Waiter head = waiting.head();
      if (head != null && fits(request, head)) {
        waiting.remove(head);
        give(head, request, 0, effects);
        return;
      }
    }
    // Nobody wants it any more, or its bound was meant for somebody who has left.
    request.withdraw(effects);
    proceed(effects);
  }

  private static boolean fits(StoreRequest request, Waiter waiter) {
    return !request.boundedFromFirstSending()
        || request.leaseTime().equals(waiter.spec().options().leaseTime());
  }
}
