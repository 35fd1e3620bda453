package dev.holdfast.spring;

import dev.holdfast.Lease;
import java.util.Optional;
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
 *   <li><b>A loss rolls back the JDBC writes under it,</b> with one exception. A lease time without
 *       a wait may be a cooldown, so its end fails only a transaction that has locked or unlocked
 *       it. Use {@link #fenced()} if such a lock protects rows.
 *   <li><b>It lasts until the commit,</b> as a row lock does. Transactions that lock the same names
 *       in opposite orders can wait for each other until one wait ends. Take a lock that protects
 *       no rows from {@link dev.holdfast.LockClient}.
 *   <li><b>It does not refresh a snapshot.</b> At REPEATABLE READ, lock before the transaction's
 *       first statement. Otherwise, a write that follows a query under the lock is refused.
 * </ul>
 *
 * <p>A method that acquires throws {@link dev.holdfast.LockLostException} if it would reenter a
 * lost lock. It throws {@link dev.holdfast.ReentrantWaitException} if it would upgrade a read lock,
 * including one that the transaction still keeps.
 */
public interface HoldfastLock extends Lock {

  /**
   * Returns this lock with fencing. From its {@code lock} to its {@code unlock}, the thread's JDBC
   * work is fenced as in a {@linkplain Locked#fenced fenced method}. That includes the whole of
   * each transaction that is open meanwhile, and statements outside a transaction.
   *
   * <p>Once the lock is lost, statements and commits throw {@link FencedRollbackException}, or
   * {@link PartialCommitException} if an earlier write may have been committed. They keep failing
   * until each hold has ended: by {@link #unlock}, by a false result of {@link
   * #isHeldByCurrentThread}, or with the web request, task or message delivery that is running. So
   * do not fence a lock that is meant to expire, such as a cooldown.
   *
   * <p>It needs the guard table. What cannot be fenced throws {@link LockedDeclarationException}
   * before it writes.
   *
   * @return a lock with the same name and mode, not yet acquired
   */
  HoldfastLock fenced();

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
   * @param leaseTime -1 or 0 for renewal. Otherwise the lock expires after this time, unless it is
   *     unlocked before. A transaction that then keeps the lock extends the lease until it ends,
   *     for up to 10 minutes. A reentry extends a shorter lease time, but does not start to renew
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
   * @return false if the lock stayed busy, or its lease has ended at once
   * @throws InterruptedException if the thread was interrupted
   */
  boolean tryLock(long wait, long leaseTime, TimeUnit unit) throws InterruptedException;

  /**
   * Ends one hold of the calling thread. The last one releases the lock: at once, or when the
   * thread's transaction has committed or rolled back.
   *
   * @throws dev.holdfast.LockLostException if the lock was lost. The hold has ended, and a
   *     transaction that keeps the lock cannot commit. The loss of a {@linkplain #fenced fenced}
   *     lock is only logged if the fence has already thrown, or while the thread has another one to
   *     unlock
   * @throws LockedDeclarationException if a JPA entity of an open view has changed during the hold,
   *     and no transaction stores that under the lock. The change is discarded, and the hold has
   *     ended
   * @throws IllegalMonitorStateException if the thread has no hold; nothing is changed
   */
  @Override
  void unlock();

  /**
   * Whether the calling thread has a hold to {@link #unlock}, and its lease is valid. A lock that
   * only a {@link Locked} method, a template call or the transaction holds does not count.
   *
   * @return false also after a loss, which ends the hold, so that the thread may skip its unlock. A
   *     {@linkplain #fenced fenced} lock does not fence the transactions that begin after that
   */
  boolean isHeldByCurrentThread();

  /**
   * Queries whether anyone holds the lock, as {@link dev.holdfast.DistributedLock#isLocked} does.
   *
   * @return the state at the time of the query; for a multi-lock, whether any member is held. A
   *     {@linkplain #fenced fenced} hold of the calling thread counts until it ends, even if it is
   *     lost
   */
  boolean isLocked();

  /** {@return the name without the key prefix; for a multi-lock, all names, separated by commas} */
  String getName();

  /**
   * How many holds the calling thread has to {@link #unlock}. Does not query the store.
   *
   * @return zero after a loss, except that a {@linkplain #fenced fenced} hold counts until it ends
   */
  int getHoldCount();

  /**
   * Queries how long the lock lasts without renewal. The thread that holds it with a lease time
   * gets the rest of that time. Others see no more of it than the holder's session TTL.
   *
   * @return milliseconds; -2 if the lock is free; -1 for a held lock of a unit test
   */
  long remainTimeToLive();

  /**
   * Frees the lock, regardless of its holder. The calling thread's own holds all end as by {@link
   * #unlock}, so their release still waits for the commit. Other holders are revoked, as by {@link
   * dev.holdfast.DistributedLock#forceUnlock}. <b>That includes the next holder, if the calling
   * thread has lost the lock</b>, so end a critical section with {@code unlock()}.
   *
   * @return false if the lock was free
   */
  boolean forceUnlock();

  /**
   * The lease of the calling thread's hold, for the guards of Redis, files and HTTP. It may be
   * passed to other threads, but cannot be closed: {@link #unlock} releases it.
   *
   * @return the lease, even if it was lost; empty if the hold has ended, or Holdfast is disabled
   */
  Optional<Lease> currentLease();

  /**
   * Not supported.
   *
   * @return never
   * @throws UnsupportedOperationException always
   */
  @Override
  Condition newCondition();
}
