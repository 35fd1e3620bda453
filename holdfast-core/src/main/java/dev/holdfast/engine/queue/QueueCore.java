package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.engine.request.Effects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The transitions of one {@link LocalQueue}, as far as they are the same for those who want the
 * lock alone ({@link ExclusiveCore}) and those who share it ({@link SharedCore}): how waits end,
 * and how leases end. Every method is called under the queue's mutex, and what it wants done
 * outside goes into the {@link Effects}.
 */
abstract class QueueCore {

  final LocalQueue queue;
  final Cores cores;

  final WaitList waiting = new WaitList();
  final ThreadHolds holds;

  QueueCore(LocalQueue queue, Cores cores, LockMode mode) {
    this.queue = queue;
    this.cores = cores;
    this.holds = new ThreadHolds(mode);
  }

  /** Whether nobody waits or owns here, in the mode of this core. */
  boolean idle() {
    return waiting.isEmpty() && holds.isEmpty();
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Lets a caller in. */
  abstract void admit(Waiter waiter, Effects effects);

  /** Asks for somebody alone. */
  final void requestFor(Waiter waiter, Effects effects) {
    StoreRequest request = newRequest(waiter);
    waiting.own(request, waiter);
    if (waiter.spec().mayWait()) {
      cores.exclusive().othersWait();
    }
    request.advance(effects);
  }

  /** Sends the pending request, which serves all waiters that have none of their own. */
  final void requestForAll(Waiter head, Effects effects) {
    StoreRequest request = newRequest(head);
    waiting.setPending(request);
    request.advance(effects);
  }

  private StoreRequest newRequest(Waiter waiter) {
    queue.requestBegins();
    return new StoreRequest(queue, this != cores.exclusive(), waiter.spec(), waiter.boundLater());
  }

  /** Goes on for those who wait, when what was on its way for them has ended. */
  void proceed(Effects effects) {
    // Whoever has a request of its own waits for nothing else.
  }

  /** Ends a late waiter; false if only the answer to its first call is awaited, which ends it. */
  final boolean waitOver(Waiter waiter, Effects effects) {
    if (!waiter.waiting()) {
      return true;
    }
    waiter.setLate();
    StoreRequest request = waiting.requestOf(waiter);
    if (request != null && request.firstAnswerPending()) {
      waiting.keepLate(waiter);
      return false;
    }
    // A grant that waits for the session's confirmation does not mean that the lock is busy.
    boolean failing =
        request != null && (request.failing() || request.state() == RequestState.HELD_BACK);
    drop(waiter, effects);
    if (failing) {
      waiter.fail(unreachable(), effects);
    } else {
      waiter.refuse(effects);
    }
    return true;
  }

  final void fail(Waiter waiter, Effects effects) {
    failIfBacklogged(waiter, effects);
    if (waiter.waiting()) {
      drop(waiter, effects);
      waiter.fail(unreachable(), effects);
    }
  }

  final void failIfBacklogged(Waiter waiter, Effects effects) {
    StoreRequest request = waiter.waiting() ? waiting.requestOf(waiter) : null;
    if (request != null && request.backlogged()) {
      drop(waiter, effects);
      waiter.fail(queue.client().backlog().late(queue.resource().name()), effects);
    }
  }

  final boolean withdraw(Waiter waiter, Effects effects) {
    if (!waiter.waiting()) {
      return false;
    }
    waiter.withdraw();
    drop(waiter, effects);
    return true;
  }

  /** Takes a waiter out; what is asked for it alone is taken back. */
  final void drop(Waiter waiter, Effects effects) {
    StoreRequest own = waiter.own();
    if (own != null) {
      waiting.disown(own);
      own.withdraw(effects);
      waiter.addWithdrawal(own.released());
      return;
    }
    waiting.remove(waiter);
    StoreRequest pending = waiting.pending();
    if (!waiting.anySharing() && pending != null) {
      waiting.setPending(null);
      pending.withdraw(effects);
      waiter.addWithdrawal(pending.released());
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  /** Counts one hold of a thread down; the last one gives back. */
  final Unlock unlock(Thread thread, Effects effects) {
    Unlock unlock = holds.unlock(thread);
    ThreadHold hold = unlock.hold();
    if (unlock.kind() != Unlock.Kind.LAST || hold == null) {
      return unlock;
    }
    if (!hold.lease().open()) {
      effects.add(() -> queue.client().unkept(hold));
    }
    return ended(hold, effects);
  }

  /** The last hold of a thread is given up. */
  abstract Unlock ended(ThreadHold hold, Effects effects);

  /** Gives a lease back. Only the first call has an effect. */
  abstract CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects);

  /** A thread owns a lease. */
  final void begin(Thread owner, EngineLease lease, Effects effects) {
    ThreadHold replaced = holds.begin(owner, lease);
    if (replaced != null) {
      effects.add(() -> queue.client().unkept(replaced));
    }
  }

  /** A snapshot of the open leases of a request. Only readers have several. */
  abstract List<EngineLease> leasesOf(StoreRequest request);

  /** Keeps a lease no longer. */
  abstract void drop(EngineLease lease);

  /** The lease's own bound has come. */
  final void deadline(EngineLease lease, Effects effects) {
    if (lease.open()) {
      expire(lease, effects);
      proceed(effects);
    }
  }

  final void expireIfOver(EngineLease lease, long nowNanos, Effects effects) {
    if (lease.open() && lease.remainingNanos(nowNanos) <= 0) {
      expire(lease, effects);
    }
  }

  /** Ends a lease whose time is over, and gives back what the store may still have of it. */
  final void expire(EngineLease lease, Effects effects) {
    lose(lease, LossReason.EXPIRED, effects);
    endWork(lease, effects);
  }

  /** Releases the grant of a lost lease, unless another reader may still be working under it. */
  final void endWork(EngineLease lease, Effects effects) {
    if (lease.lossReason() != null && lease.leaveRequest()) {
      lease.request().withdraw(effects);
    }
  }

  private void lose(EngineLease lease, LossReason reason, Effects effects) {
    drop(lease);
    lease.lose(reason, effects);
    List<ThreadHold> lost = cores.holdsOf(lease);
    for (ThreadHold hold : lost) {
      effects.add(() -> queue.client().remember(hold));
    }
    if (!lost.isEmpty() && queue.client().interruptOnLoss()) {
      effects.add(queue.context().callbacks().interrupts().request(lost.get(0).owner()));
    }
  }

  // ---- events of requests ------------------------------------------------------------------

  /**
   * The store has granted a request. When the answer took longer than the lease lasts, nobody gets
   * it: it goes back, and whoever can still wait is asked for anew. The new request is bounded only
   * once it is granted, so that a store which stays slow can't keep the caller out for ever.
   */
  final void onGranted(StoreRequest request, Effects effects) {
    if (!EngineLease.overOnArrival(request, queue.client().nanos())) {
      serve(request, effects);
      return;
    }
    for (Waiter waiter : waiting.servedBy(request)) {
      waiter.addWithdrawal(request.released());
      if (waiter.impatient()) {
        drop(waiter, effects);
        waiter.refuse(effects);
      } else {
        waiter.setBoundLater();
      }
    }
    request.withdraw(effects);
    replaceRequest(request, effects);
  }

  /** Gives the lease of a granted request to whom it is for. */
  abstract void serve(StoreRequest request, Effects effects);

  void onQueued(StoreRequest request, Effects effects) {
    for (Waiter waiter : waiting.lateOrOwn(request)) {
      if (waiter.late()) {
        drop(waiter, effects);
        waiter.refuse(effects);
      }
    }
  }

  void onRefused(StoreRequest request, Effects effects) {
    for (Waiter waiter : part(request)) {
      waiter.refuse(effects);
    }
  }

  final void onFailed(StoreRequest request, HoldfastException failure, Effects effects) {
    for (Waiter waiter : part(request)) {
      waiter.fail(failure, effects);
    }
  }

  /** Parts a request from those whom it served. */
  private List<Waiter> part(StoreRequest request) {
    if (request == waiting.pending()) {
      waiting.setPending(null);
      return waiting.drain();
    }
    Waiter own = waiting.disown(request);
    return own == null ? List.of() : List.of(own);
  }

  final void onUnreachable(StoreRequest request, HoldfastException failure, Effects effects) {
    long nowNanos = queue.client().nanos();
    effects.add(
        queue.outage().failed(queue.context().store(), queue.resource(), nowNanos, failure));
    for (Waiter waiter : waiting.lateOrOwn(request)) {
      if (waiter.impatient()) {
        fail(waiter, effects);
      }
    }
    onStillDetached(request, effects);
  }

  /** There is still no connection, and so no failure either that would tell of it. */
  final void onStillDetached(StoreRequest request, Effects effects) {
    if (!queue.outage().tooLong(queue.client().nanos())) {
      return;
    }
    for (Waiter waiter : waiting.servedBy(request)) {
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
    if (request == waiting.pending()) {
      waiting.setPending(null);
    }
    Waiter own = waiting.disown(request);
    if (own != null && own.late()) {
      own.refuse(effects);
    } else if (own != null) {
      requestFor(own, effects);
    }
    proceed(effects);
  }

  // ---- the end -----------------------------------------------------------------------------

  /** Fails the waiters that a shutdown does not admit. */
  final void reject(Predicate<AcquireSpec> admitted, Effects effects) {
    for (Waiter waiter : waiting.all()) {
      if (!admitted.test(waiter.spec())) {
        drop(waiter, effects);
        waiter.fail(closed(), effects);
      }
    }
  }

  /** Fails all waiters and withdraws their requests. */
  final void endWaits(ClosingReleases releases, Effects effects) {
    if (waiting.isEmpty()) {
      return;
    }
    waiting.requests().forEach(request -> releases.add(request.released()));
    reject(spec -> false, effects);
  }

  final HoldfastException closed() {
    return queue.client().closedFailure(queue.resource().name());
  }

  private HoldfastException unreachable() {
    return queue
        .outage()
        .failure(queue.context().store(), queue.resource(), ". Nothing was acquired.");
  }
}
