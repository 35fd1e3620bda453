package dev.holdfast.spring.held;

import dev.holdfast.guard.fence.lease.GuardedLease;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Ends the protection of holds that may never be unlocked, so that they do not burden their
 * thread's later work. Confined to that thread.
 */
final class HoldGuards {
  /** Each commit checks all guarded leases, and a loop can take any number of cooldowns. */
  private static final int MAX_USED_COOLDOWNS = 8;

  private static final int MAX_COOLDOWNS = 64;

  private final ThreadLocks table;

  /** The acquisitions that may be cooldowns, oldest first. */
  private final SequencedMap<CallRelease, List<LockGuard>> cooldowns = new LinkedHashMap<>(0);

  HoldGuards(ThreadLocks table) {
    this.table = table;
  }

  void addCooldown(CallRelease acquisition, List<LockGuard> guards) {
    while (cooldowns.size() >= MAX_USED_COOLDOWNS) {
      Map.Entry<CallRelease, List<LockGuard>> oldest = cooldowns.firstEntry();
      if (!oldest.getValue().getFirst().sawStatement && cooldowns.size() < MAX_COOLDOWNS) {
        break;
      }
      cooldowns.pollFirstEntry().getValue().forEach(this::dismiss);
    }
    cooldowns.put(acquisition, guards);
  }

  /**
   * A lost hold fails every write of its task. It fails only one transaction if no task's end will
   * follow, or if the code may have meant its lease time to run out.
   */
  void afterRejection() {
    for (GuardedLease lease : table.guards.all()) {
      LockGuard guard = (LockGuard) lease;
      HeldLock lock = guard.lock;
      if (lock.hasLostPlainHolds() && (lock.task == null || guard.hasLeaseTimeEnded())) {
        dismiss(guard);
      }
    }
  }

  void dismissAll() {
    table.guards.all().forEach(it -> dismiss((LockGuard) it));
  }

  private void dismiss(LockGuard guard) {
    guard.dismissed = true;
    removeIfUnused(guard);
  }

  /** A hold of an earlier task protects this one too if it asks for the lock. */
  void adopt(HeldLock lock) {
    if (lock.guard != null
        && lock.fence == null
        && lock.taskHolds == 0
        && table.heldByTasks.add(lock)) {
      lock.task = Task.current();
      lock.guard.use(lock.guard.policy());
      table.bind();
    }
  }

  void removeIfUnused(LockGuard guard) {
    if (!guard.isInUse() && guard.lock.transaction == null) {
      table.guards.remove(guard);
      cooldowns.remove(guard.lock.release);
    }
  }
}
