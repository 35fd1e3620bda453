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
 * The two ways to have the lock of one queue, and what each must know of the other: alone, or
 * shared. Guarded by the queue.
 */
final class LockState {

  private final LocalQueue queue;
  private final ExclusiveState exclusive;
  private final OutageTracker outage = new OutageTracker();
  // Null until somebody asks to share, so that a lock that nobody shares costs nothing more.
  private @Nullable SharedState shared;

  /** Starts empty, or with the result of an earlier {@link #soleLease}. */
  LockState(LocalQueue queue, @Nullable EngineLease soleLease) {
    this.queue = queue;
    this.exclusive = new ExclusiveState(queue, this, soleLease);
  }

  /** The exclusive lease, if equal cores can be rebuilt from it alone. */
  @Nullable EngineLease soleLease() {
    return shared == null && outage.serving() ? exclusive.soleLease() : null;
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

  /** Who serves such an ask. */
  ModeState stateFor(AcquireSpec spec) {
    ResourceId resource = queue.resource();
    boolean exclusiveLock = resource.kind() == ResourceKind.LOCK && spec.units() == Request.ALL;
    return exclusiveLock ? exclusive : shared();
  }

  boolean idle() {
    return exclusive.idle() && (shared == null || shared.idle());
  }

  /** How many wait, in both ways. */
  int waiterCount() {
    return exclusive.waiters.size() + (shared == null ? 0 : shared.waiters.size());
  }

  /** What is held, in both ways, whatever the clock says. */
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

  /** The threads that own it in a mode; null if none ever did. */
  @Nullable ThreadHolds holds(LockMode mode) {
    if (mode == LockMode.WRITE) {
      return exclusive.holds;
    }
    return shared == null ? null : shared.holds;
  }

  /** The hold of a thread, held or lost; null if there is none or it is only being released. */
  @Nullable ThreadHold hold(Thread thread, LockMode mode) {
    ThreadHolds holds = holds(mode);
    return holds == null ? null : holds.get(thread);
  }

  /** As {@link #hold}, or else the thread's hold in the other mode. */
  @Nullable ThreadHold anyHold(Thread thread, LockMode mode) {
    ThreadHold hold = hold(thread, mode);
    return hold == null ? hold(thread, mode.other()) : hold;
  }

  /** The holds that hang on a lease: none if it is a handle's, two if its owner reads inside. */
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

  /** The threads that have ended without unlocking; each is returned once. */
  List<ThreadHold> leaked() {
    List<ThreadHold> leaked = exclusive.holds.leaked(queue.context());
    if (shared != null) {
      leaked.addAll(shared.holds.leaked(queue.context()));
    }
    return leaked;
  }

  /** Sets the holds of a lost lease aside, so that their thread can lock again. */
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

  /** Whether the owner of the lock reads inside, and so goes on when it owns it no longer alone. */
  boolean alsoHoldsRead(ThreadHold writeHold) {
    ThreadHold readHold = hold(writeHold.owner(), LockMode.READ);
    return readHold != null && readHold.lease() == writeHold.lease();
  }

  /** Whether the owner of the lock, who reads inside, owns it alone still. */
  boolean alsoHoldsWrite(ThreadHold readHold) {
    ThreadHold writeHold = hold(readHold.owner(), LockMode.WRITE);
    return writeHold != null && writeHold.lease() == readHold.lease();
  }

  // ---- what one knows of the other ---------------------------------------------------------

  /** Whether somebody here shares the lock now. */
  boolean isSharedHeld() {
    return shared != null && shared.anyHeld();
  }

  /** Makes later readers queue in the store. */
  void stopSharing(Effects effects) {
    if (shared != null) {
      shared.stopSharing(effects);
    }
  }

  /** Whether somebody here waits to share the lock. */
  boolean hasSharedWaiters() {
    return shared != null && shared.waiters.anyDedicatedWaiting();
  }

  /** The store has given the lock to one alone, so whoever shares it here does no more. */
  void expireShared(Effects effects) {
    if (shared != null) {
      shared.expireAll(effects);
    }
  }

  /** A lease that a thread has acquired as a handle and would wait for to end; null if none. */
  @Nullable EngineLease blockingHandle(AcquireSpec spec) {
    EngineLease lease = exclusive.current();
    if (lease != null && lease.spec().isHandleOf(spec.caller())) {
      return lease;
    }
    return shared == null || stateFor(spec) == shared ? null : shared.handleOf(spec.caller());
  }

  /** Fails the waiters that a shutdown does not admit. */
  void reject(Predicate<AcquireSpec> admitted, Effects effects) {
    exclusive.reject(admitted, effects);
    if (shared != null) {
      shared.reject(admitted, effects);
    }
  }

  /** Ends all waits, and then all leases, so that none is handed off. */
  void close(ClosingReleases releases, Effects effects) {
    exclusive.failAllWaiters(releases, effects);
    EngineLease writer = exclusive.current();
    if (writer != null) {
      releases.release(writer, effects);
    }
    if (shared != null) {
      shared.failAllWaiters(releases, effects);
      shared.leases().toList().forEach(lease -> releases.release(lease, effects));
    }
  }
}
