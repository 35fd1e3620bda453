package dev.holdfast;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A lock shared by all threads and processes that use the same store and name.
 *
 * <pre>{@code
 * DistributedLock lock = locks.lock("order:42"); // locks is a LockClient
 * if (lock.tryLock(5, TimeUnit.SECONDS)) {
 *   try {
 *     System.out.println("Processing the order");
 *   } finally {
 *     lock.unlock();
 *   }
 * } else {
 *   System.out.println("The lock stayed busy for five seconds");
 * }
 * }</pre>
 *
 * <p>With a {@link Lease}, the end of the block releases the lock. If the lock stays busy, {@link
 * #acquire(Duration)} throws {@link LockNotAcquiredException}:
 *
 * <pre>{@code
 * try (Lease lease = locks.lock("order:42").acquire(Duration.ofSeconds(5))) {
 *   System.out.println("Processing the order with fencing token " + lease.fencingToken());
 * }
 * }</pre>
 *
 * <p><b>The lock is renewed automatically</b> until it is released, unless you set a fixed
 * {@linkplain #leaseTime lease time}. The five seconds above limit only the wait, so the work may
 * take much longer. If the process crashes, the lock becomes free when its session expires. The
 * session TTL is 30 seconds by default.
 *
 * <p>The lock can be used in two ways. A holder of either kind blocks holders of the other kind:
 *
 * <ul>
 *   <li><b>As a {@link Lock}</b>: reentrant, owned by the locking thread, and released by that
 *       thread's {@link #unlock()}. Reentry needs no round trip, unless it extends a lease time.
 *       {@link #currentLease()} provides the fencing token.
 *   <li><b>As a handle</b>: the {@link #acquire} methods return a {@link Lease}, which any thread
 *       may use and close. Handles are not reentrant, and suit asynchronous code.
 * </ul>
 *
 * <p><b>Loss.</b> See {@link Lease} for the guarantees and their limits. A loss is reported by
 * {@link #isHeldByCurrentThread()}, by {@link LockLostException} from {@code lock()} and {@code
 * unlock()}, and by {@link Lease#onLost}.
 *
 * <p><b>Ordering.</b> Requests queue in the store in FIFO order, except with plain Redis locks and
 * Redlock, which have no queue. A released lock may be handed off directly to a waiting thread of
 * the same client. While other clients wait, the number of such handoffs is limited. {@link
 * #fair()} disables this local handoff.
 *
 * <p><b>Waiting.</b> With a zero wait, or a negative one in the methods of {@link Lock}, a request
 * neither queues nor overtakes waiters. A negative {@link Duration} is rejected, and waits are
 * capped at 100 years. If the store is unreachable, a timed acquisition fails within its wait plus
 * two command timeouts (2 seconds each by default) and half a second; an untimed one fails after
 * about 30 to 60 seconds without contact. A pause of Redis's grants can add 4 seconds to a timed
 * acquisition. A query takes at most two command timeouts, after waiting up to 3 seconds for this
 * client's asynchronous releases of the lock.
 *
 * <p><b>Threads.</b> Instances are immutable and thread-safe. Locking and unlocking have the memory
 * effects of {@link Lock} between threads of the same client. Across JVMs, only the store and the
 * resource provide ordering.
 *
 * <p>Methods that contact the store throw {@link StoreUnavailableException} if it does not respond,
 * {@link StoreRefusedException} if it returns an error, and {@link ClientClosedException} after
 * {@link LockClient#close()}.
 */
public interface DistributedLock extends Lock {

  /**
   * The name of the lock.
   *
   * @return the name as given
   */
  String name();

  /**
   * Returns a fair view of this lock: the same lock, with the option set. Its leases are never
   * handed off locally, and in a store with queues its requests are served in strict FIFO order
   * across all clients.
   *
   * <p>Each waiting thread has its own queue entry, and keeps its turn while it is disconnected.
   * Fair and default requests share one queue, but a default holder's local handoffs can overtake a
   * fair waiter.
   *
   * @return a view with the option set; it and this lock exclude each other
   */
  DistributedLock fair();

  /**
   * Returns a view whose leases expire after a fixed time, unless a method specifies another. They
   * are neither renewed nor handed off locally, and end earlier if their session does. The time
   * counts from when the request was sent or, after queueing, from when the client learned of the
   * grant. Reentry ignores the view's lease time, unlike that of {@link #lock(long, TimeUnit)}.
   *
   * @param leaseTime at least a millisecond; capped at 36,500 days. A lease that expires before the
   *     store's response arrives is released, and requested again if wait time remains
   * @return a view with the option set
   * @throws IllegalArgumentException if the lease time is shorter than a millisecond
   */
  DistributedLock leaseTime(Duration leaseTime);

  /**
   * Returns a view with a minimum hold time: after each acquisition through the view, the lock
   * stays held for at least this long, even if it is released, the client is closed or the process
   * crashes. Use it for jobs that must run once per period.
   *
   * <p>The minimum is written to the store before the caller gets the lease, and a release does not
   * wait for it to elapse. Work that takes longer continues under the ordinary lease. Reentry
   * ignores the minimum, a cancelled acquisition removes it, and {@link LockClient#revoke} ends it
   * early. If the store cannot enforce the minimum, as with {@code layout=curator}, the client logs
   * a warning and the minimum applies only while the client is open.
   *
   * <p>Waiters, including threads of the same client, keep their order and acquire once both the
   * lease and the minimum have ended. The minimum of a read lock or a downgraded writer excludes
   * only writers. A multi-lock stores it for each member once all are acquired. A failed
   * acquisition leaves its minimum behind only if the session ends before the store can be reached.
   *
   * @param minimum the minimum hold time, counted from the acquisition; zero for none
   * @return a view with the option set
   * @throws IllegalArgumentException if the minimum is negative or longer than the lease time
   */
  DistributedLock atLeast(Duration minimum);

  /**
   * Returns a view that caches the lock after its release, overriding the {@linkplain
   * LockClientBuilder#lockCache client's default}. After a release with nobody waiting, the client
   * keeps the lock in the store for this long. Its next acquisition in the same mode and with the
   * same options then needs no round trip, and gets a higher fencing token.
   *
   * <p>To other clients a cached lock is held: their {@link #tryLock()} fails, and if this process
   * crashes they wait for its session TTL. The lock is released in the store as soon as another
   * client starts to wait for it. If that notification is lost, it is released when the time ends,
   * and despite constant reuse after 1,023 acquisitions or a third of the session TTL. It is also
   * released when this client requests it in another mode or with other options, loses its
   * connection, has an overdue renewal, or shuts down.
   *
   * <p>Fair locks, multi-locks, read locks with a note, leases with a lease time or a minimum hold
   * time, and leases that a transaction checks against the lock's own SQL row are never cached. A
   * client caches at most 4,096 locks, and releases further ones in the store.
   *
   * @param time at most one hour; zero to release in the store every time
   * @return a view with the option set
   * @throws IllegalArgumentException if the time is negative or too long
   * @throws UnsupportedOperationException if the store cannot notify holders of waiters, or this is
   *     a multi-lock
   */
  DistributedLock cached(Duration time);

  /**
   * Returns a view with a note that operators see beside the holder or waiter.
   *
   * @param note the text, at most 256 characters
   * @return a view with the option set
   * @throws IllegalArgumentException if the text is longer
   */
  DistributedLock note(String note);

  /**
   * Acquires the lock for the calling thread, waiting indefinitely. An interrupt does not end the
   * wait; the interrupt status is preserved.
   *
   * <p>If the thread already owns the lock, its hold count is incremented without a round trip, and
   * the lease keeps any time limit that it has. A thread that has locked 2,147,483,647 times
   * without unlocking gets an {@link Error} from every locking method, as with {@link
   * java.util.concurrent.locks.ReentrantLock}.
   *
   * <p>If the thread has lost the lock, this method acquires a new lease, provided that the lease
   * time ran out or the thread has already observed the loss. A thread observes a loss through
   * {@link #isHeldByCurrentThread}, a {@link LockLostException}, or by revoking its own hold. An
   * {@link #unlock} of the lost hold still throws.
   *
   * <p>A thread that ends without unlocking keeps the lock until the client is closed. A warning
   * names the thread and the lock within one session TTL.
   *
   * @throws LockLostException once, if the calling thread lost the lock and has not observed the
   *     loss: the enclosing critical section is no longer protected
   * @throws ReentrantWaitException if the thread holds the lock through Spring's {@code @Locked} or
   *     {@code HoldfastTemplate}, and nothing else could end that lease
   * @throws StoreUnavailableException after about 30 to 60 seconds without contact with the store
   */
  @Override
  void lock();

  /**
   * Like {@link #lock()}, with a lease time.
   *
   * <p>If the thread already owns the lock and its lease time would end sooner, the lease is
   * extended in the store first. It keeps its fencing token, and {@link #unlock} does not undo the
   * extension. A longer or renewed lease is never shortened. If the store does not confirm within
   * two command timeouts, this method throws, the hold count is unchanged, and only the earlier
   * lease time is guaranteed.
   *
   * @param leaseTime how long the lease lasts, positive; or 0 or -1, which is the same as omitting
   *     it: the lease is renewed, unless this is a {@link #leaseTime} view
   * @param unit its unit
   * @throws IllegalArgumentException if the lease time is below -1, or positive and shorter than a
   *     millisecond
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException after about 30 to 60 seconds without contact with the store
   */
  @SuppressWarnings("InterruptedInCatchBlock") // The finally block restores the status.
  void lock(long leaseTime, TimeUnit unit);

  /**
   * Like {@link #lock()}, but throws if the thread is interrupted before or during the wait. A
   * grant that races with the interrupt is released.
   *
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException after about 30 to 60 seconds without contact with the store
   */
  @Override
  void lockInterruptibly() throws InterruptedException;

  /**
   * Like {@link #lockInterruptibly()}, with a lease time.
   *
   * @param leaseTime as for {@link #lock(long, TimeUnit)}
   * @param unit its unit
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the lease time is below -1, or positive and shorter than a
   *     millisecond
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException after about 30 to 60 seconds without contact with the store
   */
  void lockInterruptibly(long leaseTime, TimeUnit unit) throws InterruptedException;

  /**
   * Acquires the lock if it is free and has no waiters. Preserves the interrupt status.
   *
   * @return true if the calling thread owns the lock
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException if the store is unreachable: within two command timeouts and
   *     half a second, which is 4.5 seconds by default. A pause of Redis's grants can add 4 seconds
   */
  @Override
  boolean tryLock();

  /**
   * Acquires the lock if it becomes available within the wait.
   *
   * @param wait the longest wait; zero or negative means not to wait
   * @param unit its unit
   * @return true if the calling thread owns the lock; false if it stayed busy
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  @Override
  boolean tryLock(long wait, TimeUnit unit) throws InterruptedException;

  /**
   * Acquires the lock with a fixed lease time, if it becomes available within the wait. Reentry
   * extends the lease, as in {@link #lock(long, TimeUnit)}.
   *
   * @param wait the longest wait; zero or negative means not to wait
   * @param leaseTime how long the lease lasts, positive; or 0 or -1, as for {@link #lock(long,
   *     TimeUnit)}
   * @param unit the unit of both
   * @return true if the calling thread owns the lock; false if it stayed busy, or if the store took
   *     longer to respond than the lease lasts
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the lease time is below -1, or positive and shorter than a
   *     millisecond
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  boolean tryLock(long wait, long leaseTime, TimeUnit unit) throws InterruptedException;

  /**
   * Acquires the lock if it becomes available within the wait.
   *
   * @param wait the longest wait, not negative; zero means not to wait
   * @return true if the calling thread owns the lock; false if it stayed busy
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the wait is negative
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  boolean tryLock(Duration wait) throws InterruptedException;

  /**
   * Acquires the lock with a fixed lease time, if it becomes available within the wait. Reentry
   * extends the lease, as in {@link #lock(long, TimeUnit)}.
   *
   * @param wait the longest wait, not negative; zero means not to wait
   * @param leaseTime how long the lease lasts, positive
   * @return true if the calling thread owns the lock; false if it stayed busy, or if the store took
   *     longer to respond than the lease lasts
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the wait is negative, or the lease time not positive
   * @throws LockLostException as for {@link #lock()}
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  boolean tryLock(Duration wait, Duration leaseTime) throws InterruptedException;

  /**
   * Releases one hold of the calling thread; the last one releases the lock. Returns once the store
   * has confirmed the release, so that later requests see it, or immediately if the lock is handed
   * off locally or {@linkplain #cached cached}. With {@linkplain LockClientBuilder#asyncRelease
   * asynchronous release}, it returns once the release has started.
   *
   * <p>Waits uninterruptibly for at most 3 seconds. The interrupt status is preserved. A lease time
   * that ends during this wait is not a loss.
   *
   * @throws LockLostException if the hold was lost; its reason distinguishes an expired lease from
   *     one that another client has taken. The hold count is still decremented
   * @throws ReleaseUnknownException if the store has not confirmed in time. The hold is over, the
   *     client retries the release in the background, and the next {@code unlock()} of this thread
   *     joins that attempt and reports its outcome
   * @throws NotHeldException if the calling thread does not own the lock
   */
  @Override
  void unlock();

  /**
   * Frees the lock, whoever holds it, and ends its minimum hold time. Preserves the interrupt
   * status.
   *
   * <p>If the calling thread holds the lock, all its holds are released as by {@link #unlock()},
   * and no other holder is affected. Otherwise the current holders are revoked with {@link
   * RevokeMode#FORCE}, and may keep working until they notice. <b>That includes the next holder, if
   * the calling thread has lost the lock</b>, so end a critical section with {@code unlock()}.
   * Either way, the thread has no hold left to unlock.
   *
   * <p>A read lock revokes only readers, and any other lock only the exclusive holder. A multi-lock
   * applies this method to each member, even if some fail.
   *
   * @return true if a hold was ended; false if there was none
   * @throws StoreRefusedException if the holder cannot be revoked: it has no fencing token, or the
   *     store cannot revoke another client's lease
   * @throws StoreUnavailableException if the store did not respond in time
   * @throws ReleaseUnknownException as for {@link #unlock()}
   */
  boolean forceUnlock();

  /**
   * Not supported: a condition would need the waiters of other processes.
   *
   * @return never
   * @throws UnsupportedOperationException always
   */
  @Override
  Condition newCondition();

  /**
   * Whether the calling thread owns the lock and its lease is valid now. Does not block, except
   * just after a jump of the wall clock, which may indicate a system suspend: it then waits up to
   * the command timeout for the store to confirm the lease.
   *
   * <p>Once this returns false, the hold never becomes valid again, so the thread may skip {@link
   * #unlock} and lock again later. For that reason, if a multi-lock has lost one of its locks, this
   * method also releases the others.
   *
   * @return true while the hold is protected; false if there is none or it was lost
   */
  boolean isHeldByCurrentThread();

  /**
   * How many times the calling thread has locked without unlocking. Never blocks.
   *
   * @return the hold count; a lost hold keeps its count until it is unlocked or the thread tries to
   *     acquire a new lease
   */
  int getHoldCount();

  /**
   * The lease that the calling thread acquired with {@code lock} or {@code tryLock}, for its
   * fencing token and loss notification. Reentry keeps the same lease. Never blocks.
   *
   * <p>The result may be passed to other threads, but cannot be closed: {@link #unlock} releases
   * it.
   *
   * @return the lease while {@link #getHoldCount} is positive, even if it was lost; otherwise empty
   * @throws UnsupportedOperationException if this lock does not come from a {@link LockClient} and
   *     does not implement the method
   */
  Optional<Lease> currentLease();

  /**
   * Queries whether any client holds the lock. The result may already be stale, so do not rely on
   * it for mutual exclusion. A lock that this client has only {@linkplain #cached cached} counts as
   * free.
   *
   * @return true if it is held at the time of the query
   * @throws StoreUnavailableException if the store did not respond within two command timeouts
   */
  boolean isLocked();

  /**
   * Queries how long the current holder's lease lasts without renewal.
   *
   * @return the remaining time; {@link Duration#ZERO} when the lock is free
   * @throws StoreUnavailableException if the store did not respond within two command timeouts
   */
  Duration remaining();

  /**
   * Queries the holders and waiters.
   *
   * @return the store's view at the time of the query
   * @throws StoreUnavailableException if the store did not respond within two command timeouts
   */
  LockView inspect();

  /**
   * Acquires a lease, waiting up to the client's default wait.
   *
   * @return the lease, to be closed
   * @throws LockNotAcquiredException if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws ReentrantWaitException if the calling thread owns the lock through {@code lock()}
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Lease acquire() throws InterruptedException;

  /**
   * Acquires a lease, waiting up to the given time.
   *
   * @param wait the longest wait, not negative; zero means not to wait
   * @return the lease, to be closed
   * @throws LockNotAcquiredException if the lock stayed busy; the message names the holder and the
   *     queue
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the wait is negative
   * @throws ReentrantWaitException if the calling thread owns the lock through {@code lock()}
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Lease acquire(Duration wait) throws InterruptedException;

  /**
   * Acquires a lease if the lock becomes available within the wait.
   *
   * @param wait the longest wait, not negative; zero means not to wait
   * @return the lease, to be closed; empty if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the wait is negative
   * @throws ReentrantWaitException if the calling thread owns the lock through {@code lock()} and
   *     the wait is not zero
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Optional<Lease> tryAcquire(Duration wait) throws InterruptedException;

  /**
   * Acquires a lease asynchronously, waiting up to the client's default wait.
   *
   * @return as for {@link #acquireAsync(Duration)}
   */
  CompletableFuture<Lease> acquireAsync();

  /**
   * Acquires a lease asynchronously.
   *
   * @param wait the longest wait, not negative; zero means not to wait
   * @return a future that completes with the lease, or exceptionally with what {@link
   *     #acquire(Duration)} would throw. It fails at once with {@link ReentrantWaitException} if
   *     the calling thread owns the lock through {@code lock()} and the wait is not zero. Dependent
   *     actions run on the client's callback executor. Cancelling it withdraws the request; a grant
   *     that races with the cancellation is released
   * @throws IllegalArgumentException if the wait is negative
   */
  CompletableFuture<Lease> acquireAsync(Duration wait);

  /**
   * Acquires a lease like {@link #acquire(Duration)}, runs the action, and releases the lease.
   *
   * @param <X> what the action may throw
   * @param wait the longest wait, not negative
   * @param action the work
   * @throws X what the action threw
   * @throws LockLostException if the lease was lost before the action ended: the action has run,
   *     but part of it may have been unprotected. If the action also threw, this is added as a
   *     suppressed exception
   * @throws LockNotAcquiredException if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted while it waited
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  default <X extends Exception> void run(Duration wait, LeaseAction<X> action)
      throws X, InterruptedException {
    Objects.requireNonNull(action, "action");
    try (Lease lease = acquire(wait)) {
      action.run(lease);
    }
  }

  /**
   * Like {@link #run}, but returns a result.
   *
   * @param <T> the result
   * @param <X> what the function may throw
   * @param wait the longest wait, not negative
   * @param function the work
   * @return the function's result
   * @throws X what the function threw
   * @throws LockLostException as for {@link #run}
   * @throws LockNotAcquiredException if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted while it waited
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  default <T, X extends Exception> T call(Duration wait, LeaseFunction<T, X> function)
      throws X, InterruptedException {
    Objects.requireNonNull(function, "function");
    try (Lease lease = acquire(wait)) {
      return function.call(lease);
    }
  }
}
