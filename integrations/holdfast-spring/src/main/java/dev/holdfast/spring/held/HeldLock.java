package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.store.support.KeepableLease;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One lock in the table of {@link ThreadLocks}. Confined to that thread. */
final class HeldLock {

  /** Longer than any healthy transaction, including a Batch chunk, but frees a hung one's locks. */
  static final Duration KEEP_MAX = Duration.ofMinutes(10);

  final LockId id;
  final Lease lease;

  /** The mode of the acquisition, which a reentry does not change. */
  final boolean exclusive;

  /** False for an asynchronous call, which releases its lock when its own work ends. */
  final boolean keepable;

  /** Null if the table does not release the lease, as for such a call or a partition. */
  final @Nullable CallRelease release;

  /** The thread's other lease of this lock, while a publisher's method runs with its own. */
  @Nullable HeldLock hidden;

  /** The running calls that use the lock, and how many of them are fenced. */
  int calls;

  int fencedCalls;

  /**
   * The holds from {@code HoldfastLock}, counted by the lock or multi-lock that has taken them,
   * because those end together after a loss.
   */
  final Map<LockNames, Long> holds = new LinkedHashMap<>(2);

  /** How many of the holds belong to a task that is still running, and that task if it is known. */
  long taskHolds;

  @Nullable Object task;

  /** The scheduled job that has left it held without a lease time. */
  @Nullable Object keeper;

  /** Whether that job may rely on the lock without asking. */
  boolean remembered;

  /** The last job that has asked for the kept lock, and so may be electing a leader for others. */
  @Nullable Object elector;

  /** How many of the {@link #taskHolds} are those of earlier tasks. */
  long inheritedHolds;

  /** What must end with the last hold. */
  final List<LockedEntities> entities = new ArrayList<>(0);

  /** The objects that took the task's first hold, and whose reentry has last failed, if any has. */
  @Nullable Object firstLock;

  @Nullable Object failedLock;

  /** The outermost transaction that keeps the lock. */
  @Nullable LockedTransaction transaction;

  /** Null until code uses the lock without a fence, and for permits. */
  @Nullable LockGuard guard;

  /** Protects the thread's work from the first fenced hold until no code uses the lock. */
  @Nullable FencedLease fence;

  /** How many of the task's holds may remain when the fence ends; -1 if it outlasts every use. */
  long holdsOutsideFence = -1;

  /** The last one that has ended. It also protects the callbacks of the transaction's commit. */
  @Nullable FencedLease endedFence;

  HeldLock(LockedCall call, String name, Lease lease, @Nullable CallRelease release) {
    this.id = call.lockId(name);
    this.lease = lease;
    this.exclusive = call.method().exclusive();
    this.keepable = call.method().result() == ResultKind.VALUE;
    this.release = release;
  }

  /** The rule for the release. A fence outlasts its holds while work that began under it runs. */
  boolean isNeeded() {
    return isInUse() || isKept() || fence != null;
  }

  /** Whether the application's code has the lock, and not just a transaction. */
  boolean isInUse() {
    return calls > 0 || !holds.isEmpty();
  }

  /** Whether a transaction keeps it, even one that Spring does not manage. */
  private boolean isKept() {
    return transaction != null || (guard != null && guard.awaitsConnections());
  }

  boolean isOnlyKept() {
    return isKept() && !isInUse();
  }

  /** Whether a fence reports the lock's loss, with an exception of its own. */
  boolean isFenced() {
    return fence != null || fencedCalls > 0;
  }

  boolean hasFencedHold() {
    return fence != null && taskHolds > Math.max(0, holdsOutsideFence);
  }

  boolean needsFence() {
    return holdsOutsideFence < 0 ? calls + taskHolds > 0 : taskHolds > holdsOutsideFence;
  }

  /** Whether a hold may be a cooldown, which is meant to expire without an unlock. */
  boolean mayHaveCooldown() {
    return taskHolds > 0 && lease instanceof ManagedLease own && own.leaseTimeLeft().isPresent();
  }

  /** Whether it has lost holds that end without an unlock. Fenced ones never do. */
  boolean hasLostPlainHolds() {
    return !holds.isEmpty() && !hasFencedHold() && !lease.isHeld();
  }

  long holdCount(boolean exclusiveHolds) {
    long count = 0;
    for (Map.Entry<LockNames, Long> hold : holds.entrySet()) {
      count += hold.getKey().exclusive() == exclusiveHolds ? hold.getValue() : 0;
    }
    return count;
  }

  void addHold(LockNames names, Object lock, @Nullable Object running) {
    holds.merge(names, 1L, Long::sum);
    holdsOutsideFence = Math.min(holdsOutsideFence, taskHolds);
    if (taskHolds++ == 0) {
      task = running;
      firstLock = lock;
      failedLock = null;
    }
  }

  /** Ends a hold of these names if there is one, and otherwise the newest in their mode. */
  void removeHold(LockNames names) {
    LockNames found = names;
    if (!holds.containsKey(names)) {
      for (LockNames other : holds.keySet()) {
        found = other.exclusive() == names.exclusive() ? other : found;
      }
    }
    holds.computeIfPresent(found, (_, count) -> count > 1 ? count - 1 : null);
    taskHolds = Math.max(0, taskHolds - 1);
  }

  /**
   * Whether an unlock through this object must leave the last fenced hold alone. Code that locks
   * inside its {@code try} block also unlocks after a failed reentry. Only an object other than
   * that of the hold shows this.
   */
  @SuppressWarnings("ReferenceEquality") // The locks of one name are equal.
  boolean ignoresUnlock(Object lock) {
    return fence != null && taskHolds == 1 && lock == failedLock && lock != firstLock;
  }

  /** Whether the end of the holds would discard changes of entities. */
  boolean hasChanges() {
    return entities.stream().anyMatch(LockedEntities::hasChanges);
  }

  /** A lease time limits the application's use of a lock, and not the wait for the commit. */
  void extendIfOnlyKept(Duration time) {
    if (isOnlyKept() && lease instanceof KeepableLease keepable) {
      keepable.keepFor(time);
    }
  }
}
