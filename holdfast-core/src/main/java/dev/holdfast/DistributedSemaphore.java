package dev.holdfast;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A counting semaphore shared by all processes that use the same store and name. It never grants
 * permits beyond its total.
 *
 * <p>Because holders can crash, it differs from {@link java.util.concurrent.Semaphore} in two ways:
 *
 * <ul>
 *   <li><b>Permits are leased.</b> {@code acquire} returns {@link Permits}, which can be released
 *       only once, so releasing never raises the total. A crashed process's permits are freed
 *       within its session TTL.
 *   <li><b>The total is kept in the store.</b> {@link #trySetPermits} initializes it, and it
 *       outlives the client until {@link #delete}. Acquiring from an uninitialized semaphore throws
 *       {@link PermitsNotSetException}.
 * </ul>
 *
 * <p><b>Data loss.</b> If the store loses its data, as Redis can in a restart, the total is gone.
 * It is therefore not enough to set a fixed limit at startup. Call {@link #trySetPermits} before
 * each acquisition, or whenever one throws {@link PermitsNotSetException}.
 *
 * <p><b>Ordering.</b> Requests are served in FIFO order; small ones do not overtake large ones. A
 * request that exceeds the total fails immediately with {@link CapacityExceededException}, as does
 * a waiter if the total is reduced below its request.
 *
 * <p><b>Reducing the total</b> does not affect holders. Nothing more is granted until enough
 * permits have been released.
 *
 * <p><b>No thread ownership.</b> Any thread may release permits. A thread that holds some and
 * requests more queues like any other, and can deadlock on itself.
 *
 * <p><b>No fencing.</b> With concurrent holders, no token can identify a stale one. Use a lock if
 * you need fencing.
 *
 * <p>Waiting, failures and thread safety are as for {@link DistributedLock}. A semaphore and a lock
 * with the same name are independent.
 */
public interface DistributedSemaphore {

  /**
   * The name of the semaphore.
   *
   * @return the name as given
   */
  String name();

  /**
   * Returns a view whose permits expire after a fixed time and are not renewed.
   *
   * @param leaseTime at least a millisecond; capped at 36,500 days. Permits that expire before the
   *     store's response arrives are released, and requested again if wait time remains
   * @return a view with the option set
   * @throws IllegalArgumentException if the lease time is shorter than a millisecond
   */
  DistributedSemaphore leaseTime(Duration leaseTime);

  /**
   * Returns a view with a note that operators see beside the holder or waiter.
   *
   * @param note the text, at most 256 characters
   * @return a view with the option set
   * @throws IllegalArgumentException if the text is longer
   */
  DistributedSemaphore note(String note);

  // ---- total permits --------------------------------------------------------------------------

  /**
   * Sets the total number of permits, unless it is already set.
   *
   * @param permits the total, not negative
   * @return true if this call set the total; false if a total already exists, which stays unchanged
   *     even if all of its permits are held
   * @throws IllegalArgumentException if it is negative
   * @throws StoreUnavailableException if the store did not respond in time; then it is unknown
   *     whether the total was set
   */
  boolean trySetPermits(int permits);

  /**
   * Changes the total, and grants waiting requests that now fit. A reduction does not affect
   * holders, but fails waiters whose requests exceed the new total.
   *
   * <p>The client's retries apply the change at most once, because the semaphore remembers its last
   * 100 changes. If more than that intervene, the outcome is unknown and this method throws {@link
   * StoreUnavailableException}.
   *
   * @param permits how many more; negative for fewer
   * @return the new total
   * @throws IllegalArgumentException if the total would be negative or exceed {@link
   *     Integer#MAX_VALUE}; nothing was changed
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws StoreUnavailableException if the store did not respond in time; then it is unknown
   *     whether the number was changed
   */
  int addPermits(int permits);

  /**
   * Deletes the total. Holders keep their permits; waiters get {@link PermitsNotSetException}.
   *
   * <p>Deletion is not idempotent: if its response is lost, the retry also deletes a total that was
   * set in between.
   *
   * @return true if a total was deleted; false if there was none, or if the first response was lost
   *     and the retry found the total already deleted
   * @throws StoreUnavailableException if the store did not respond in time; then it is unknown
   *     whether the total was deleted
   */
  boolean delete();

  /**
   * Queries the number of free permits.
   *
   * @return the number at the time of the query; negative while the held permits exceed a reduced
   *     total
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws StoreUnavailableException if the store did not respond within two command timeouts
   */
  int availablePermits();

  /**
   * Queries the holders and waiters.
   *
   * @return the store's view at the time of the query; {@link LockView#capacity} is the total
   *     number of permits
   * @throws StoreUnavailableException if the store did not respond within two command timeouts
   */
  LockView inspect();

  // ---- acquiring ---------------------------------------------------------------------------

  /**
   * Acquires one permit, waiting up to the client's default wait.
   *
   * @return the permit, to be closed
   * @throws LockNotAcquiredException as for {@link #acquire(int, Duration)}
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws CapacityExceededException if the total is zero
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Permits acquire() throws InterruptedException;

  /**
   * Acquires permits, waiting up to the client's default wait.
   *
   * @param permits the number of permits, at least 1
   * @return the permits, to be closed
   * @throws LockNotAcquiredException as for {@link #acquire(int, Duration)}
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws CapacityExceededException if the request exceeds the total
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the number is zero or negative
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Permits acquire(int permits) throws InterruptedException;

  /**
   * Acquires permits atomically, waiting up to the given time.
   *
   * @param permits the number of permits, at least 1
   * @param wait the longest wait, not negative; zero means not to wait
   * @return the permits, to be closed
   * @throws LockNotAcquiredException if they did not become free within the wait; the message names
   *     how many are held and how many wait
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws CapacityExceededException if the request exceeds the total
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the number is zero or negative, or the wait negative
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Permits acquire(int permits, Duration wait) throws InterruptedException;

  /**
   * Acquires one permit if it is free and there are no waiters. Preserves the interrupt status.
   *
   * @return the permit, to be closed; empty if none is free
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws CapacityExceededException if the total is zero
   * @throws StoreUnavailableException as for {@link DistributedLock#tryLock()}
   */
  Optional<Permits> tryAcquire();

  /**
   * Acquires permits if enough are free and there are no waiters. Preserves the interrupt status.
   *
   * @param permits the number of permits, at least 1
   * @return the permits, to be closed; empty if fewer are free
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws CapacityExceededException if the request exceeds the total
   * @throws IllegalArgumentException if the number is zero or negative
   * @throws StoreUnavailableException as for {@link DistributedLock#tryLock()}
   */
  Optional<Permits> tryAcquire(int permits);

  /**
   * Acquires permits atomically if they become available within the wait.
   *
   * @param permits the number of permits, at least 1
   * @param wait the longest wait, not negative; zero means not to wait
   * @return the permits, to be closed; empty if they did not become free
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws CapacityExceededException if the request exceeds the total
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the number is zero or negative, or the wait negative
   * @throws StoreUnavailableException if the store could not be reached during the wait
   */
  Optional<Permits> tryAcquire(int permits, Duration wait) throws InterruptedException;

  /**
   * Like {@link #tryAcquire(int, Duration)}, with the same exceptions.
   *
   * @param permits the number of permits, at least 1
   * @param wait the longest wait; zero or negative means not to wait
   * @param unit its unit
   * @return the permits, to be closed; empty if they did not become free
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   */
  default Optional<Permits> tryAcquire(int permits, long wait, TimeUnit unit)
      throws InterruptedException {
    return tryAcquire(permits, Duration.ofNanos(Math.max(0, unit.toNanos(wait))));
  }

  /**
   * Acquires all free permits if there are no waiters. Preserves the interrupt status.
   *
   * @return the permits, to be closed; {@link Permits#count} says how many; empty if none is free
   * @throws PermitsNotSetException if the semaphore is not initialized
   * @throws StoreUnavailableException as for {@link DistributedLock#tryLock()}
   */
  Optional<Permits> drainPermits();

  /**
   * Acquires one permit asynchronously, waiting up to the client's default wait.
   *
   * @return as for {@link #acquireAsync(int, Duration)}
   */
  CompletableFuture<Permits> acquireAsync();

  /**
   * Acquires permits asynchronously, waiting up to the client's default wait.
   *
   * @param permits the number of permits, at least 1
   * @return as for {@link #acquireAsync(int, Duration)}
   * @throws IllegalArgumentException if the number is zero or negative
   */
  CompletableFuture<Permits> acquireAsync(int permits);

  /**
   * Acquires permits asynchronously.
   *
   * @param permits the number of permits, at least 1
   * @param wait the longest wait, not negative; zero means not to wait
   * @return a future that completes with the permits, or exceptionally with what {@link
   *     #acquire(int, Duration)} would throw. Dependent actions run on the client's callback
   *     executor. Cancelling it withdraws the request; a grant that races with the cancellation is
   *     released
   * @throws IllegalArgumentException if the number is zero or negative, or the wait negative
   */
  CompletableFuture<Permits> acquireAsync(int permits, Duration wait);
}
