package dev.holdfast.spring.held;

import dev.holdfast.LockNotAcquiredException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Explains a timeout behind a lock that outlasts its method, which the code does not show.
 * Thread-safe.
 */
public final class KeptByWrites {
  private static final String ADVICE =
      " A transaction keeps a lock until it ends if it may have written under it. Acquire locks in"
          + " one order, or declare release = AFTER_METHOD if this lock protects no rows.";

  /** The entries of all threads that a transaction keeps for that reason. */
  private static final Map<LockId, HeldLock> LOCKS = new ConcurrentHashMap<>();

  private KeptByWrites() {}

  static void add(HeldLock lock) {
    LOCKS.put(lock.id, lock);
  }

  static void remove(HeldLock lock) {
    LOCKS.remove(lock.id, lock);
  }

  /** Adds advice if this process keeps the busy lock, or the waiting thread keeps another. */
  public static LockNotAcquiredException explain(LockedCall call, LockNotAcquiredException busy) {
    boolean involved =
        !LOCKS.isEmpty()
            && !call.waitFor().isZero()
            && (call.names().stream().map(call::lockId).anyMatch(LOCKS::containsKey)
                || ThreadLocks.current().locks.keySet().stream().anyMatch(LOCKS::containsKey));
    return involved
        ? new LockNotAcquiredException(
            busy.getMessage() + ADVICE, busy.lockName(), busy.store(), busy.view().orElse(null))
        : busy;
  }
}
