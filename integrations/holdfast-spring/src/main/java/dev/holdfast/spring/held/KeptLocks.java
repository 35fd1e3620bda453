package dev.holdfast.spring.held;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.fence.TransactionProtection;
import dev.holdfast.store.support.KeepableLease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The locks that one {@link LockedTransaction} keeps until it ends, and those that its commit
 * requires. Confined to its thread, except for {@link #abort}.
 */
final class KeptLocks {
  private static final Logger LOGGER = System.getLogger(KeptLocks.class.getName());

  private final ThreadLocks table;
  private final LockedTransaction transaction;
  private final Queue<HeldLock> locks = new ConcurrentLinkedQueue<>();
  private final Set<HeldLock> required = new LinkedHashSet<>();

  KeptLocks(ThreadLocks table, LockedTransaction transaction) {
    this.table = table;
    this.transaction = transaction;
  }

  /** Takes the lock over, unless an enclosing transaction keeps it. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void add(HeldLock lock) {
    if (lock.transaction != transaction.orIfOuter(lock.transaction)) {
      lock.transaction = transaction;
      locks.add(lock);
    }
  }

  void require(HeldLock lock) {
    required.add(lock);
  }

  boolean requiresAny() {
    return !required.isEmpty();
  }

  /** Throws if a required lease is lost. It prefers one under which other work was committed. */
  void check() {
    for (HeldLock lock : required) {
      if (!lock.lease.isHeld() && !CommitsUnderLock.warning(lock.lease).isEmpty()) {
        CommitsUnderLock.requireHeldAtCommit(lock.lease);
      }
    }
    required.forEach(it -> CommitsUnderLock.requireHeldAtCommit(it.lease));
  }

  /** The commit's callbacks may wait for a lock's next holder, unless that lock fences them. */
  void stopExtensions() {
    for (HeldLock lock : owned()) {
      if (lock.isOnlyKept() && lock.fence == null && lock.lease instanceof KeepableLease keepable) {
        keepable.expectExpiry();
      }
    }
  }

  /** Fences the after-commit callbacks with the unlocked locks that have fenced the transaction. */
  void resumeFences(TransactionProtection protection) {
    for (HeldLock lock : owned()) {
      if (lock.fence == null && lock.endedFence != null && protection.covers(lock.lease)) {
        lock.fence = lock.endedFence;
        lock.fence.resume(/* canUnlock= */ false);
      }
    }
  }

  void endFences() {
    table.settle(owned(), Runnable::run);
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private List<HeldLock> owned() {
    return locks.stream().filter(it -> it.transaction == transaction).toList();
  }

  /** Releases the locks that nothing else needs. It is too late to throw a failure. */
  void release(boolean rolledBack) {
    List<HeldLock> owned = owned();
    locks.clear();
    owned.forEach(it -> it.transaction = null);
    settleAfterTransaction(table, owned, rolledBack);
  }

  static void settleAfterTransaction(ThreadLocks table, List<HeldLock> owned, boolean rolledBack) {
    table.settle(
        owned,
        release -> {
          try {
            release.run();
          } catch (RuntimeException failure) {
            LOGGER.log(
                Level.WARNING,
                failure instanceof LockLostException lost && rolledBack
                    ? "Lock '%s' was lost (%s), and its transaction was rolled back%s"
                        .formatted(lost.lockName(), lost.reason(), commitsUnder(owned, lost))
                    : failure.getMessage());
          }
        });
  }

  private static String commitsUnder(List<HeldLock> owned, LockLostException lost) {
    return owned.stream()
        .filter(it -> it.id.name().equals(lost.lockName()))
        .map(it -> CommitsUnderLock.warningAfterRollback(it.lease))
        .findFirst()
        .orElse("");
  }

  /** A JTA server has ended the transaction on its own thread, which must not touch the table. */
  void abort() {
    for (HeldLock lock : locks) {
      KeptByWrites.remove(lock);
      if (lock.release != null) {
        var _ = lock.release.releaseAsync(lock.release.lease(), null);
      }
    }
  }
}
