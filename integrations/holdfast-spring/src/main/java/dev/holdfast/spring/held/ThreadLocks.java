package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.guard.fence.lease.ThreadLeases;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.fence.ThreadFence;
import dev.holdfast.spring.fence.TransactionProtection;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.support.Steps;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The locks of one thread, with an entry for each. Every call, hold and worker enters and leaves
 * through a {@link LockScope}, a {@link LockedTransaction} may keep an entry, and {@link #settle}
 * releases it when it has neither. Confined to the thread. This class loads without spring-tx.
 */
public final class ThreadLocks {
  private static final ThreadLocal<@Nullable ThreadLocks> CURRENT = new ThreadLocal<>();

  final SequencedMap<LockId, HeldLock> locks = new LinkedHashMap<>(4);

  /** The locks that have {@linkplain HeldLock#taskHolds holds of a running task}, oldest first. */
  final Set<HeldLock> heldByTasks = new LinkedHashSet<>(2);

  /** For each keeper that remembers a lost lock, and each elector of one, the removed entry. */
  final Map<Object, HeldLock> lostByJobs = new HashMap<>(0);

  final Map<Object, HeldLock> lostByElectors = new HashMap<>(0);

  final RecentLosses losses = new RecentLosses();

  /** The {@link LockGuard}s that may apply to the thread's statements. */
  final ThreadLeases guards = new ThreadLeases();

  final HoldGuards holdGuards = new HoldGuards(this);

  /** The last exception of a guard, which a library may wrap. */
  @Nullable RuntimeException rejection;

  /** The innermost running call and transaction. Each refers to the one around it. */
  @Nullable LockScope scope;

  @Nullable LockedTransaction transaction;

  /** Null until something is fenced. */
  @Nullable ThreadFence fence;

  private ThreadLocks() {}

  /** The thread's table. A new one is dropped again unless {@link #bind} follows a change. */
  static ThreadLocks current() {
    ThreadLocks table = CURRENT.get();
    if (table == null) {
      return new ThreadLocks();
    }
    while (table.transaction != null && table.transaction.isOver()) {
      table.transaction.remove();
    }
    return table;
  }

  /** An empty table must not keep our class loader in a pooled thread. */
  void bind() {
    boolean empty = locks.isEmpty() && losses.isEmpty() && transaction == null;
    CURRENT.set(empty && lostByJobs.isEmpty() && lostByElectors.isEmpty() ? null : this);
    ThreadLeases.setCurrent(guards.isEmpty() ? null : guards);
  }

  RuntimeException onRejected(RuntimeException failure) {
    rejection = failure;
    if (transaction != null) {
      transaction.onRejected(failure);
    }
    return failure;
  }

  ThreadFence fence() {
    if (fence == null) {
      fence = new ThreadFence();
    }
    return fence;
  }

  /** The lease of the innermost running call that holds a lock, rather than a permit. */
  public static Optional<Lease> currentLease() {
    return Stream.iterate(current().scope, Objects::nonNull, it -> it.outer)
        .filter(it -> !it.call.method().usesPermits())
        .findFirst()
        .map(LockScope::exposeLease);
  }

  /**
   * Returns the call with the leases that the thread already holds for any of its names, and with
   * the decision whether its transaction keeps the locks.
   *
   * @throws ReentrantWaitException if the call would upgrade a read lock
   * @throws LockLostException if it would reenter a lost hold
   */
  public static LockedCall within(LockedCall call, Release defaultRelease) {
    ThreadLocks table = current();
    Map<String, Lease> held = table.locks.isEmpty() ? Map.of() : new HashMap<>();
    boolean allKept = true;
    for (String name : call.names()) {
      LockId id = call.lockId(name);
      new LostHolds(table).beforeReentry(id, call.options().fenced());
      HeldLock lock = table.reenterable(id);
      if (lock != null) {
        requireNoUpgrade(lock, call);
        held.put(name, lock.lease);
      }
      allKept &= lock != null && lock.transaction != null;
    }
    Release release = call.options().release();
    boolean asked =
        release == Release.AFTER_TRANSACTION
            || (!call.method().suspendsTransaction()
                && (allKept
                    || (release == Release.DEFAULT
                        && defaultRelease == Release.AFTER_TRANSACTION)));
    // A fenced call in a completion callback commits its own writes before it returns.
    boolean possible = call.options().fenced() ? ThreadTransaction.isOpen() : table.canKeep();
    boolean keepsWrites =
        (release == Release.DEFAULT ? defaultRelease : release) != Release.AFTER_METHOD;
    return call.within(held, asked && possible, keepsWrites);
  }

  private @Nullable HeldLock reenterable(LockId id) {
    HeldLock lock = locks.get(id);
    if (lock == null || lock.guard == null) {
      return lock;
    }
    if (lock.guard.isAbandoned()) {
      KeptLocks.settleAfterTransaction(this, List.of(lock), /* rolledBack= */ false);
      return locks.get(id);
    }
    return lock.guard.hasMinimumHoldLeft() ? null : lock;
  }

  private static void requireNoUpgrade(HeldLock lock, LockedCall call) {
    if (call.method().exclusive() && !lock.exclusive) {
      String message =
          ("Lock '%s': this thread holds the read lock and would wait for itself to acquire the"
                  + " write lock; use mode WRITE in the %s, or writeLock() with getReadWriteLock")
              .formatted(
                  lock.id.name(),
                  lock.transaction != null ? "transaction's first call" : "outer method");
      throw new ReentrantWaitException(message, lock.id.name(), call.client().store(), null);
    }
  }

  /** Refuses asynchronous work under a lock that the calling thread holds. */
  public static void refuseIfHeld(LockedCall call) {
    if (!within(call, Release.AFTER_METHOD).reentered().isEmpty()) {
      String message =
          "%s: this thread holds '%s' already, and would release it before this method's"
                  .formatted(call.method().methodName(), call.name())
              + " asynchronous work completes";
      throw new ReentrantWaitException(message, call.name(), call.client().store(), null);
    }
  }

  /** Whether the thread's transaction can keep a lock until it has stored all of its writes. */
  boolean canKeep() {
    return ThreadTransaction.isOpen() || (transaction != null && transaction.hasPendingReset());
  }

  /** The protection of the thread's transaction; null if there is none, or it cannot be joined. */
  @Nullable TransactionProtection joinable() {
    return ThreadTransaction.isOpen() ? LockedTransaction.of(this).joinable() : null;
  }

  /** Returns the entry for one name of a call, which is new unless the call reenters it. */
  HeldLock enter(LockedCall call, String name, Lease lease, @Nullable CallRelease release) {
    HeldLock lock = locks.get(call.lockId(name));
    if (lock == null || !call.reentered().containsKey(name)) {
      HeldLock added = new HeldLock(call, name, lease, release);
      added.hidden = locks.put(added.id, added);
      if (release != null) {
        release.onEntered();
      }
      return added;
    }
    return lock;
  }

  /** Called when code has stopped using these locks. */
  void leave(List<HeldLock> left) {
    for (HeldLock lock : left) {
      if (lock.guard != null) {
        lock.guard.afterUse();
        // What the code has read matters only if it has left a write to the commit.
        if (!lock.guard.isInUse()
            && guards.hasReadOldSnapshot(lock.guard)
            && !lock.guard.hasDeferredWrite
            && !PersistenceContexts.mayHaveChanges()) {
          guards.forgetOldSnapshot(lock.guard);
        }
      }
      lock.extendIfOnlyKept(HeldLock.KEEP_MAX);
    }
    settle(left, Runnable::run);
  }

  /**
   * Ends the fences that no code needs, and releases the locks that nothing needs.
   *
   * @param reporting runs each wait for a release, and may handle its failure
   */
  void settle(Collection<HeldLock> changed, Consumer<Runnable> reporting) {
    try (Steps steps = new Steps()) {
      // These come first, because a fence's last check needs the locks of its whole chain.
      for (HeldLock lock : changed) {
        FencedLease ended = lock.fence;
        if (ended != null
            && !lock.needsFence()
            && ended.tryEnd(() -> settle(List.of(lock), reporting))) {
          lock.fence = null;
          lock.endedFence = ended;
          steps.run(ended::end);
        }
      }
      Map<CallRelease, List<Lease>> freed = new LinkedHashMap<>(2);
      for (HeldLock lock : changed) {
        if (lock.guard != null) {
          holdGuards.removeIfUnused(lock.guard);
        }
        if (!lock.isNeeded() && remove(lock) && lock.release != null) {
          freed.computeIfAbsent(lock.release, _ -> new ArrayList<>(1)).add(lock.lease);
        }
      }
      bind();
      List<Runnable> waits = new ArrayList<>(2);
      freed.forEach((release, members) ->
          steps.run(() -> waits.addAll(release.onLeft(members, freed.size() > 1))));
      waits.forEach(wait -> steps.run(() -> reporting.accept(wait)));
    }
  }

  private boolean remove(HeldLock lock) {
    KeptByWrites.remove(lock);
    boolean removed = locks.remove(lock.id, lock);
    if (removed && lock.hidden != null) {
      locks.put(lock.id, lock.hidden);
    }
    return removed;
  }
}
