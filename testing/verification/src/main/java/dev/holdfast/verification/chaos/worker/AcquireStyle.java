package dev.holdfast.verification.chaos.worker;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Permits;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The API methods that can acquire a lock or permits. */
enum AcquireStyle {
  LOCK,
  LOCK_INTERRUPTIBLY,
  TRY_LOCK,
  TRY_LOCK_WAIT,
  TRY_LOCK_WAIT_LEASE,
  ACQUIRE,
  TRY_ACQUIRE,
  ACQUIRE_ASYNC;

  private static final int WAIT_MILLIS_MAX = 1_500;
  static final int LEASE_MILLIS_MAX = 400;
  private static final int CANCEL_AFTER_MILLIS_MAX = 300;

  static AcquireStyle pick(Random random) {
    return values()[random.nextInt(values().length)];
  }

  /**
   * Acquires a lock with this method.
   *
   * @return the lease; empty on timeout
   * @throws CancellationException if the request was cancelled
   */
  Optional<HeldLease> acquire(DistributedLock lock, Random random) throws InterruptedException {
    Duration wait = Duration.ofMillis(random.nextInt(WAIT_MILLIS_MAX));
    return switch (this) {
      case LOCK -> {
        lock.lock();
        yield Optional.of(HeldLease.ownedByThread(lock));
      }
      case LOCK_INTERRUPTIBLY -> {
        lock.lockInterruptibly();
        yield Optional.of(HeldLease.ownedByThread(lock));
      }
      case TRY_LOCK -> ifAcquired(lock.tryLock(), lock);
      case TRY_LOCK_WAIT -> ifAcquired(lock.tryLock(wait), lock);
      case TRY_LOCK_WAIT_LEASE ->
          ifAcquired(
              lock.tryLock(wait, Duration.ofMillis(1 + random.nextInt(LEASE_MILLIS_MAX))), lock);
      case ACQUIRE -> Optional.of(HeldLease.ofHandle(lock.acquire(wait)));
      case TRY_ACQUIRE -> lock.tryAcquire(wait).map(HeldLease::ofHandle);
      case ACQUIRE_ASYNC ->
          Optional.of(HeldLease.ofHandle(awaitOrCancel(lock.acquireAsync(wait), random)));
    };
  }

  /** Acquires permits with the closest equivalent semaphore method. */
  Optional<HeldLease> acquire(DistributedSemaphore semaphore, int permits, Random random)
      throws InterruptedException {
    Duration wait = Duration.ofMillis(random.nextInt(WAIT_MILLIS_MAX));
    Optional<Permits> acquired =
        switch (this) {
          case LOCK, LOCK_INTERRUPTIBLY -> Optional.of(semaphore.acquire(permits));
          case TRY_LOCK -> semaphore.tryAcquire(permits);
          case TRY_LOCK_WAIT, TRY_ACQUIRE -> semaphore.tryAcquire(permits, wait);
          case TRY_LOCK_WAIT_LEASE ->
              semaphore
                  .leaseTime(Duration.ofMillis(1 + random.nextInt(LEASE_MILLIS_MAX)))
                  .tryAcquire(permits, wait);
          case ACQUIRE -> Optional.of(semaphore.acquire(permits, wait));
          case ACQUIRE_ASYNC ->
              Optional.of(awaitOrCancel(semaphore.acquireAsync(permits, wait), random));
        };
    return acquired.map(HeldLease::of);
  }

  private static Optional<HeldLease> ifAcquired(boolean acquired, DistributedLock lock) {
    return acquired ? Optional.of(HeldLease.ownedByThread(lock)) : Optional.empty();
  }

  /**
   * Waits for the future for a random time and then cancels it; an interrupt cancels it
   * immediately. If the future completes before it can be cancelled, returns its result.
   */
  private static <T> T awaitOrCancel(CompletableFuture<T> future, Random random)
      throws InterruptedException {
    boolean interrupted = false;
    try {
      return future.get(random.nextInt(CANCEL_AFTER_MILLIS_MAX), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw asUnchecked(e.getCause());
    } catch (InterruptedException e) {
      interrupted = true;
    } catch (TimeoutException e) {
      // Cancelled below.
    }
    if (future.cancel(true)) {
      if (interrupted) {
        throw new InterruptedException("Interrupted, and cancelled");
      }
      throw new CancellationException("Cancelled");
    }
    try {
      return future.join();
    } catch (CompletionException e) {
      throw asUnchecked(e.getCause());
    }
  }

  private static RuntimeException asUnchecked(@Nullable Throwable cause) {
    if (cause instanceof RuntimeException unchecked) {
      return unchecked;
    }
    throw new IllegalStateException("A request failed with a checked exception", cause);
  }
}
