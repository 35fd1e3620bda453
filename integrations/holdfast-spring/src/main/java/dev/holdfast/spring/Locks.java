package dev.holdfast.spring;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.held.ThreadLocks;
import dev.holdfast.spring.template.TransactionLocks;
import java.time.Duration;
import java.util.Optional;

/**
 * Access to the lease that the calling thread holds through {@link Locked}, and locks that last as
 * long as its Spring transaction. Such locks protect its commit as an unfenced {@link Locked}
 * method does. Most code can use {@link HoldfastTemplate#getLock} instead.
 */
public final class Locks {

  private Locks() {}

  /**
   * Returns the lease of the calling thread's innermost {@link Locked} method. The lease is visible
   * only to that thread, not to threads that the method starts or to asynchronous stages of its
   * result. A {@code suspend} function or {@code Flow} needs a {@link Lease} parameter instead.
   *
   * @return the lease; empty outside of such methods
   */
  public static Optional<Lease> currentLease() {
    return ThreadLocks.currentLease();
  }

  /**
   * Acquires a lock and holds it until the calling thread's transaction has committed or rolled
   * back, like a method with {@link Locked.Release#AFTER_TRANSACTION}. Later calls of this method,
   * and {@link Locked} methods, can reenter the lock. Entities that the transaction has loaded are
   * reread, and MyBatis's session cache is cleared. If the lease is lost before the commit, the
   * transaction is rolled back with a {@link dev.holdfast.LockLostException}.
   *
   * @param client the client that provides the lock
   * @param name the lock's full name; {@link LockedSettings#keyPrefix} is not added
   * @param wait the longest wait, not negative
   * @return the lease, which must not be closed
   * @throws IllegalStateException if the thread has no open transaction
   * @throws dev.holdfast.LockNotAcquiredException if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted while it waited
   */
  public static Lease acquireForTransaction(LockClient client, String name, Duration wait)
      throws InterruptedException {
    return TransactionLocks.acquire(client, name, wait);
  }
}
