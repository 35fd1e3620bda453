package dev.holdfast.spring.integration;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * The old registry's lock for one key, during a migration to {@link HoldfastLockRegistry} (see
 * {@link HoldfastLockRegistry#alsoLocking}). Every lock and unlock of Holdfast's lock is mirrored
 * on it, by the same thread. Immutable.
 *
 * <p>The old lock is acquired after Holdfast's lock. In the opposite order, the old lock could
 * expire while the thread waits for Holdfast's lock. Holdfast's lease does not expire during a
 * wait, because the client renews it. A TTL of {@link Expiry#NEVER} stands for the old registry's
 * default.
 */
@SuppressWarnings("rawtypes")
final class OldLock {

  /**
   * How long one attempt waits for the old lock before it releases Holdfast's lease and starts
   * again. In Spring's registries, a hung holder blocks the other threads of its process even after
   * its TTL has elapsed. If one of those blocked threads kept Holdfast's lease while it waited, it
   * would block all other processes too.
   */
  private static final Duration WAIT_PER_ATTEMPT_MAX = Duration.ofSeconds(1);

  private static final int CAUSE_DEPTH_MAX = 20;

  /** Acquires Holdfast's lock. */
  interface LeaseSource {
    Optional<Lease> acquire(Duration wait) throws InterruptedException;
  }

  private final LockRegistry registry;
  private final Object key;

  OldLock(LockRegistry registry, Object key) {
    this.registry = registry;
    this.key = key;
  }

  /** Acquires a lease and then this lock, within one timeout. Holds both or neither afterwards. */
  Optional<Lease> acquireBoth(LeaseSource source, Duration wait, Duration ttl)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    do {
      Optional<Lease> lease = source.acquire(remaining(wait, startNanos));
      Duration attempt =
          Collections.min(List.of(remaining(wait, startNanos), WAIT_PER_ATTEMPT_MAX));
      if (lease.isEmpty() || lockOrRelease(lease.get(), attempt, ttl)) {
        return lease;
      }
    } while (!remaining(wait, startNanos).isZero());
    return Optional.empty();
  }

  private static Duration remaining(Duration wait, long startNanos) {
    Duration left = wait.minusNanos(System.nanoTime() - startNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  private boolean lockOrRelease(Lease lease, Duration wait, Duration ttl)
      throws InterruptedException {
    boolean bothHeld = false;
    try {
      if (tryLock(wait, ttl)) {
        bothHeld = lease.isHeld();
        if (!bothHeld) {
          unlock();
        }
      }
      return bothHeld;
    } finally {
      if (!bothHeld) {
        release(lease);
      }
    }
  }

  private static void release(Lease lease) {
    try {
      lease.close();
    } catch (LockLostException | ReleaseUnknownException ignored) {
      // Both are safe to ignore: no work has run under the lease, so a loss is harmless, and the
      // client retries an unconfirmed release.
    }
  }

  private boolean tryLock(Duration wait, Duration ttl) throws InterruptedException {
    // Obtain the lock on every call, because registries evict unused lock objects and then reject
    // them.
    Lock lock = registry.obtain(key);
    try {
      return canPassTtl(ttl)
          ? TimedLock.tryLockOther(lock, wait, ttl)
          : lock.tryLock(wait.toMillis(), TimeUnit.MILLISECONDS);
    } catch (RuntimeException failure) {
      throwIfCausedByInterrupt(failure);
      throw failure;
    }
  }

  private static boolean canPassTtl(Duration ttl) {
    return HoldfastLockRegistry.TIMED_LOCK_API_PRESENT && !ttl.equals(Expiry.NEVER);
  }

  /**
   * Throws the {@link InterruptedException} that caused the failure, if there is one. {@code
   * JdbcLockRegistry} wraps it in a {@link CannotAcquireLockException}.
   */
  private static void throwIfCausedByInterrupt(RuntimeException failure)
      throws InterruptedException {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < CAUSE_DEPTH_MAX; depth++) {
      if (cause instanceof InterruptedException interrupt) {
        boolean _ = Thread.interrupted();
        throw interrupt;
      }
      cause = cause.getCause();
    }
  }

  /**
   * Re-enters the lock, which restarts the TTL in Spring's registries. Ignores interrupts.
   *
   * @throws CannotAcquireLockException if the lock has expired and has another owner
   */
  void reenter(Duration ttl) {
    if (!Uninterruptibles.call(() -> tryLock(Duration.ZERO, ttl))) {
      throw new CannotAcquireLockException(
          "The old registry's lock '" + key + "' has expired, and now has another owner");
    }
  }

  /** Restarts the TTL, or throws {@link IllegalStateException} if the lock was lost. */
  void renew(Duration ttl) {
    if (registry instanceof RenewableLockRegistry renewable) {
      if (canPassTtl(ttl)) {
        renewable.renewLock(key, ttl);
      } else {
        renewable.renewLock(key);
      }
    } else if (Uninterruptibles.call(() -> tryLock(Duration.ZERO, ttl))) {
      unlock();
    } else {
      throw new IllegalStateException("The old registry's lock '" + key + "' was lost");
    }
  }

  void unlock() {
    // Clear the interrupt flag during the unlock, because connection pools and Redis clients can
    // fail calls from an interrupted thread.
    var _ =
        Uninterruptibles.call(() -> {
          registry.obtain(key).unlock();
          return true;
        });
  }
}
