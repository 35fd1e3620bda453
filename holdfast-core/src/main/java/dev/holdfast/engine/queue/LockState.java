package dev.holdfast.engine.queue;

import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The local state of one lock: its {@link ExclusiveState}, its {@link SharedState}, and the
 * operations that involve both. A <i>hold</i> is a thread's ownership of the lock; a lease that was
 * acquired as a <i>handle</i> belongs to no thread and has no hold. Guarded by the queue's mutex.
 */
final class LockState {

  private final LocalQueue queue;
  private final ExclusiveState exclusive;
  private final OutageTracker outage = new OutageTracker();
  // Created on first use, so that a lock without readers needs no memory for it.
  private @Nullable SharedState shared;
  // Null unless a grant is cached. Then there is no lease and no waiter.
  private @Nullable CachedGrant cachedGrant;

  /** Creates an empty state, or rebuilds a dropped one from its {@link #soleLease}. */
  LockState(LocalQueue queue, @Nullable EngineLease soleLease) {
    this.queue = queue;
    this.exclusive = new ExclusiveState(queue, this, soleLease);
  }

  /** The exclusive lease, if this state can be rebuilt from it alone; otherwise null. */
  @Nullable EngineLease soleLease() {
    return shared == null && outage.isAvailable() ? exclusive.soleLease() : null;
  }

  OutageTracker outage() {
    return outage;
  }

  ExclusiveState exclusive() {
    return exclusive;
  }

  SharedState shared() {
    if (shared == null) {
      shared = new SharedState(queue, this);
    }
    return shared;
  }

  /** Selects the exclusive or shared state. */
  ModeState stateFor(AcquireSpec spec) {
    ResourceId resource = queue.resource();
    boolean exclusiveLock = resource.kind() == ResourceKind.LOCK && spec.units() == Request.ALL;
    return exclusiveLock ? exclusive : shared();
  }

  /** Grants, queues or refuses a new waiter. */
  void admit(Waiter waiter, Effects effects) {
    if (cachedGrant == null || !cachedGrant.reuseOrRelease(waiter, effects)) {
      stateFor(waiter.spec()).admit(waiter, effects);
    }
  }

  @Nullable CachedGrant cachedGrant() {
    return cachedGrant;
  }

  void setCachedGrant(@Nullable CachedGrant grant) {
    cachedGrant = grant;
  }

  private void releaseCachedGrant(Effects effects) {
    if (cachedGrant != null) {
      cachedGrant.release(effects);
    }
  }

  boolean hasLeasesOrWaiters() {
    return exclusive.current() != null
        || waiterCount() > 0
        || (shared != null && shared.hasLeases());
  }

  boolean idle() {
    return exclusive.idle() && (shared == null || shared.idle());
  }

  /** The number of waiters in both modes. */
  int waiterCount() {
    return exclusive.waiters.size() + (shared == null ? 0 : shared.waiters.size());
  }

  /** The open leases in both modes, including any whose validity has run out. */
  List<EngineLease> leases() {
    List<EngineLease> leases = new ArrayList<>();
    EngineLease exclusiveLock = exclusive.current();
    if (exclusiveLock != null) {
      leases.add(exclusiveLock);
    }
    if (shared != null) {
      shared.leases().forEach(leases::add);
    }
    return leases;
  }

  // ---- holds -------------------------------------------------------------------------------

  /** The thread holds of a mode; null if the mode was never used. */
  @Nullable ThreadHolds holds(LockMode mode) {
    if (mode == LockMode.WRITE) {
      return exclusive.holds;
    }
    return shared == null ? null : shared.holds;
  }

  /** A thread's hold, valid or lost; null if there is none or it is being released. */
  @Nullable ThreadHold hold(Thread thread, LockMode mode) {
    ThreadHolds holds = holds(mode);
    return holds == null ? null : holds.get(thread);
  }

  /** As {@link #hold}, or else the thread's hold in the other mode. */
  @Nullable ThreadHold anyHold(Thread thread, LockMode mode) {
    ThreadHold hold = hold(thread, mode);
    return hold == null ? hold(thread, mode.other()) : hold;
  }

  /** The holds that use a lease: none for a handle, two if the writer also holds the read lock. */
  List<ThreadHold> holdsOf(EngineLease lease) {
    List<ThreadHold> found = new ArrayList<>(2);
    for (LockMode mode : LockMode.values()) {
      ThreadHolds holds = holds(mode);
      ThreadHold hold = holds == null ? null : holds.of(lease);
      if (hold != null) {
        found.add(hold);
      }
    }
    return found;
  }

  /** The holds of threads that terminated without unlocking; each is returned once. */
  List<ThreadHold> findLeakedHolds() {
    List<ThreadHold> leaked = exclusive.holds.findLeaked(queue.context());
    if (shared != null) {
      leaked.addAll(shared.holds.findLeaked(queue.context()));
    }
    return leaked;
  }

  /**
   * Marks the holds of a lost lease as superseded. The thread can then lock again, and its
   * remaining unlocks of the old lease still report the loss.
   */
  void supersede(EngineLease lease, Effects effects) {
    for (ThreadHold hold : holdsOf(lease)) {
      ThreadHolds holds = holds(hold.mode());
      ThreadHold merged = holds == null ? null : holds.supersede(hold);
      if (merged != null) {
        effects.add(() -> queue.client().untrackLostHold(merged));
      }
    }
  }

  UnlockResult unlock(Thread thread, LockMode mode, Effects effects) {
    if (mode == LockMode.WRITE) {
      return exclusive.unlock(thread, effects);
    }
    return shared == null ? UnlockResult.NOT_HELD : shared.unlock(thread, effects);
  }

  /** Whether the writer also holds the read lock, and so keeps the lease after its write unlock. */
  boolean alsoHoldsRead(ThreadHold writeHold) {
    ThreadHold readHold = hold(writeHold.owner(), LockMode.READ);
    return readHold != null && readHold.lease() == writeHold.lease();
  }

  /** Whether the reader also holds the write lock through the same lease. */
  boolean alsoHoldsWrite(ThreadHold readHold) {
    ThreadHold writeHold = hold(readHold.owner(), LockMode.WRITE);
    return writeHold != null && writeHold.lease() == readHold.lease();
  }

  // ---- interaction of the two modes -----------------------------------------------------------

  /** Whether this client has a valid shared lease. */
  boolean isSharedHeld() {
    return shared != null && shared.anyHeld();
  }

  /**
   * Makes later readers send their own store requests instead of sharing a local reader's grant.
   */
  void stopSharing(Effects effects) {
    if (shared != null) {
      shared.stopSharing(effects);
    }
  }

  /** Whether a local reader waits with a store request of its own. */
  boolean hasSharedWaiters() {
    return shared != null && shared.waiters.anyDedicatedWaiting();
  }

  /** Expires the local shared leases, because the store has granted the lock exclusively. */
  void expireShared(Effects effects) {
    if (shared != null) {
      shared.expireAll(effects);
    }
  }

  /**
   * Returns the calling thread's own open handle if that would block this acquisition; otherwise
   * null.
   */
  @Nullable EngineLease blockingHandle(Thread caller, LockMode mode) {
    EngineLease lease = exclusive.current();
    if (lease != null && lease.spec().isHandleOf(caller)) {
      return lease;
    }
    return shared == null || mode == LockMode.READ ? null : shared.handleOf(caller);
  }

  /**
   * Fails the waiters that do not match the predicate, because the client is shutting down. Also
   * releases a cached grant.
   */
  void rejectWaitersUnless(Predicate<AcquireSpec> admitted, Effects effects) {
    releaseCachedGrant(effects);
    exclusive.rejectWaitersUnless(admitted, effects);
    if (shared != null) {
      shared.rejectWaitersUnless(admitted, effects);
    }
  }
}
