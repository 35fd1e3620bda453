package dev.holdfast.spring.held;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.support.Steps;
import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ends the holds that no unlock will end. Code may let a lease time run out, or skip the unlock
 * after a loss, and the hold would then burden a pooled thread. Confined to the table's thread.
 */
record LostHolds(ThreadLocks table) {
  private static final Logger LOGGER = System.getLogger(LostHolds.class.getName());

  /** A thread with more locks than this evicts lost ones. */
  private static final int EVICTION_THRESHOLD = 64;

  /**
   * Ends the holds of a lost lock, so that the caller acquires it again instead of reentering it.
   *
   * @throws LockLostException once, unless the lease time has run out and no change is discarded. A
   *     fenced call or hold keeps failing: with a new token, it could store what was read before
   */
  void beforeReentry(LockId id, boolean fenced) {
    HeldLock lock = table.locks.get(id);
    if (lock != null) {
      requireFenceHeld(lock);
    }
    if (lock != null && lock.hasLostPlainHolds()) {
      boolean expected = isExpected(lock) && !lock.hasChanges();
      if (expected) {
        lock.entities.forEach(LockedEntities::stopWatching);
      }
      endOnUse(lock);
      if (!expected && !fenced) {
        throw RecentLosses.failureOfUnlock(lock);
      }
    }
    if (fenced && (lock == null || lock.holds.isEmpty())) {
      table.losses.checkFencedCall(id);
    }
  }

  /** Throws if the oldest fenced hold is lost, so that a thread that never unlocks adds no more. */
  void beforeFencedLock() {
    for (HeldLock lock : table.heldByTasks) {
      if (lock.fence != null) {
        requireFenceHeld(lock);
        return;
      }
    }
  }

  private static void requireFenceHeld(HeldLock lock) {
    if (lock.hasFencedHold() && !lock.lease.isHeld()) {
      throw RecentLosses.failureOfFence(lock);
    }
  }

  /** The lock may be that of an earlier task, which never meant to unlock. */
  private static boolean isExpected(HeldLock lock) {
    return lock.taskHolds == 0 || CommitsUnderLock.hasLeaseTimeEnded(lock.lease);
  }

  /** Ends the unfenced holds of the lost locks. The thread may then skip its unlock. */
  void observe(LockNames names) {
    for (String name : names.names()) {
      HeldLock lock = table.locks.get(names.id(name));
      if (lock != null && lock.hasLostPlainHolds()) {
        endOnUse(lock);
      }
      table.losses.markObserved(names.id(name));
    }
  }

  /** Also prevents the commit, as the unlock would have. */
  void endOnUse(HeldLock lock) {
    if (ThreadTransaction.isOpen() && !isExpected(lock) && lock.fence == null) {
      LockedTransaction.of(table).kept().require(lock);
    }
    end(lock);
  }

  /** Ends the lock's holds, and those of other locks that were taken together with them. */
  private void end(HeldLock lost) {
    Set<HeldLock> affected = new LinkedHashSet<>();
    for (LockNames names : List.copyOf(lost.holds.keySet())) {
      for (String name : names.names()) {
        HeldLock member = table.locks.get(names.id(name));
        Long count = member == null ? null : member.holds.remove(names);
        if (member != null && count != null) {
          table.losses.add(member, lost, /* observed= */ member.taskHolds == 0);
          member.taskHolds = Math.max(0, member.taskHolds - count);
          affected.add(member);
        }
      }
    }
    quietly(() -> afterUnlock(List.copyOf(affected)));
  }

  /** No code awaits the outcome, and an exception would skip a request's other callbacks. */
  static void quietly(Runnable step) {
    try {
      step.run();
    } catch (LockLostException lost) {
      LOGGER.log(Level.DEBUG, "A release after a loss has failed", lost);
    } catch (RuntimeException failure) {
      LOGGER.log(Level.WARNING, "A hold has ended without its unlock", failure);
    }
  }

  /** Called when holds of these locks have ended. Throws if that discards an unsaved change. */
  void afterUnlock(List<HeldLock> unlocked) {
    try (Steps steps = new Steps()) {
      for (HeldLock lock : unlocked) {
        if (lock.taskHolds == 0) {
          lock.task = null;
          table.heldByTasks.remove(lock);
        }
        for (LockedEntities entities : lock.entities) {
          steps.run(() -> entities.afterUnlock(lock));
        }
        if (lock.holds.isEmpty()) {
          lock.entities.clear();
        }
      }
      steps.run(() -> table.leave(unlocked));
    }
  }

  /** Checks two locks for each new hold, so that lost holds cannot accumulate. */
  void evict() {
    for (int i = 0; i < 2 && table.locks.size() > EVICTION_THRESHOLD; i++) {
      HeldLock oldest = table.locks.firstEntry().getValue();
      table.locks.putLast(oldest.id, oldest);
      if (oldest.hasLostPlainHolds()
          && oldest.lease.lossReason().isPresent()
          && !oldest.hasChanges()) {
        oldest.entities.forEach(LockedEntities::stopWatching);
        end(oldest);
      }
    }
  }

  /**
   * Ends the lost holds of a task, a request or the {@link Task#THREAD}. A valid lock stays held.
   *
   * @param running the task that is beginning or ending; null for a request, whose fences all end
   */
  @SuppressWarnings("ReferenceEquality") // Tasks and jobs have no other identity.
  void endTask(Object owner, @Nullable Task running) {
    for (HeldLock lock : table.heldByTasks.stream().filter(it -> it.task == owner).toList()) {
      // After a failed reentry, the hold may have outlasted its unlock.
      boolean failed =
          lock.failedLock != null
              || (running != null && lock.fence != null && lock.fence.rejection() != null);
      boolean unusable = failed || CommitsUnderLock.isKnownLost(lock.lease);
      if (running != null && owner == running) {
        lock.keeper = lock.hasFencedHold() && !lock.mayHaveCooldown() ? running.job : null;
        // An exception may have skipped the unlock.
        lock.remembered = running.returned && !failed;
        lock.elector = lock.remembered && running.polled.contains(lock.id) ? lock.keeper : null;
      } else if (running != null && lock.keeper != null) {
        boolean own = lock.keeper == running.job;
        boolean relocked = own && running.returned && lock.taskHolds > lock.inheritedHolds;
        lock.remembered &= !(own && running.usesLocks);
        if (relocked || running.polled.contains(lock.id)) {
          lock.elector = running.job;
        } else if (own && running.returned && lock.remembered && lock.elector == running.job) {
          lock.elector = null;
        }
      }
      lock.inheritedHolds = lock.taskHolds;
      if (running != null && !unusable && lock.hasFencedHold()) {
        lock.task = Task.THREAD;
        continue;
      }
      if (unusable && lock.keeper != null && lock.remembered) {
        table.lostByJobs.putIfAbsent(lock.keeper, lock);
      }
      if (unusable && lock.elector != null) {
        table.lostByElectors.putIfAbsent(lock.elector, lock);
      }
      lock.taskHolds = 0;
      lock.inheritedHolds = 0;
      if (unusable) {
        end(lock);
      }
      quietly(() -> afterUnlock(List.of(lock)));
    }
    table.losses.markAllObserved(owner);
  }

  /** Fences a task with a lost lock on which it may rely. Returns null if there is none. */
  @Nullable FencedLease resumeFenceFor(@Nullable Object job) {
    HeldLock lost = table.lostByJobs.get(job);
    HeldLock current = lost == null ? null : table.locks.get(lost.id);
    if (current != null && current.hasFencedHold()) {
      // Another task has taken the lock again for this thread.
      current.keeper = job;
      current.remembered = true;
      table.lostByJobs.remove(job);
      lost = null;
    }
    if (lost == null && !table.lostByElectors.containsKey(job)) {
      lost = table.lostByElectors.values().stream().findAny().orElse(null);
    }
    FencedLease fence = lost == null ? null : lost.endedFence;
    if (fence != null) {
      fence.resume(/* canUnlock= */ true);
    }
    return fence;
  }
}
