package dev.holdfast.spring;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A lock from {@link HoldfastTemplate#getLock} that knows the thread's Spring transaction. It is
 * immutable and thread-safe.
 *
 * <pre>{@code
 * // In a @Transactional method:
 * HoldfastLock lock = holdfast.getLock("stock:" + id);
 * if (!lock.tryLock(5, TimeUnit.SECONDS)) {
 *   throw new IllegalStateException("busy");
 * }
 * try {
 *   products.findById(id).orElseThrow().takeOne();
 * } finally {
 *   lock.unlock(); // takes effect when the transaction has ended
 * }
 * }</pre>
 *
 * <p>From {@code lock} to {@code unlock}, it acts as a template call with {@link
 * Locked.Release#AFTER_TRANSACTION}. Acquiring it rereads JPA entities and clears MyBatis's session
 * cache. It is reentrant with {@link Locked} methods and template calls, in both directions. Holds
 * belong to the thread and the name, not to this object, and may end in any order.
 *
 * <ul>
 *   <li><b>It is not fenced.</b> A transaction that keeps it rolls back if it is known to be lost,
 *       but a holder that pauses after that check still commits. A fenced method inside it is
 *       fenced.
 *   <li><b>It lasts until the commit,</b> as a row lock does. Transactions that lock the same names
 *       in opposite orders can wait for each other until one wait ends. Take a lock that protects
 *       no rows from {@link dev.holdfast.LockClient}.
 *   <li><b>It does not refresh a snapshot.</b> At REPEATABLE READ, lock before the transaction's
 *       first statement. Otherwise, a warning is logged.
 * </ul>
 *
 * <p>A method that acquires throws {@link dev.holdfast.LockLostException} if it would reenter a
 * lost lock. It throws {@link dev.holdfast.ReentrantWaitException} if it would upgrade a read lock,
 * including one that the transaction still keeps.
 */
public interface HoldfastLock extends Lock {

  /**
   * Acquires the lock, which is renewed until it is released. An interrupt does not end the wait.
   *
   * <p>Outside a transaction, the wait has no limit. Inside one, it ends after 50 seconds, or after
   * the default wait if that is longer, because locks that last until the commit can deadlock.
   *
   * @throws dev.holdfast.LockNotAcquiredException if the wait ends
   */
  @Override
  void lock();

  /**
   * Like {@link #lock()}, with a lease time.
   *
   * @param leaseTime -1 or 0 for renewal. Otherwise the lock expires after this time, which must
   *     last until the commit. A reentry extends a shorter lease time, but does not start to renew
   * @param unit its unit
   * @throws IllegalArgumentException if the lease time is below -1, or positive and shorter than a
   *     millisecond
   */
  void lock(long leaseTime, TimeUnit unit);

  /**
   * Acquires the lock with a lease time, if it becomes available within the wait.
   *
   * @param wait the longest wait; zero or negative means not to wait
   * @param leaseTime as for {@link #lock(long, TimeUnit)}
   * @param unit the unit of both
   * @return false if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted
   */
  boolean tryLock(long wait, long leaseTime, TimeUnit unit) throws InterruptedException;

  /**
   * Ends one hold of the calling thread. The last one releases the lock: at once, or when the
   * thread's transaction has committed or rolled back.
   *
   * @throws dev.holdfast.LockLostException if the lock was lost. The hold has ended, and a
   *     transaction that keeps the lock cannot commit
   * @throws IllegalMonitorStateException if the thread has no hold; nothing is changed
   */
  @Override
  void unlock();

  /**
   * Whether the calling thread has a hold to {@link #unlock}, and its lease is valid. A lock that
   * only a {@link Locked} method, a template call or the transaction holds does not count.
   *
   * @return false also after a loss, which ends the hold, so that the thread may skip its unlock
   */
  boolean isHeldByCurrentThread();

  /**
   * Queries whether anyone holds the lock, as {@link dev.holdfast.DistributedLock#isLocked} does.
   *
   * @return the state at the time of the query; for a multi-lock, whether any member is held
   */
  boolean isLocked();

  /**
   * Not supported.
   *
   * @return never
   * @throws UnsupportedOperationException always
   */
  @Override
  Condition newCondition();
}
