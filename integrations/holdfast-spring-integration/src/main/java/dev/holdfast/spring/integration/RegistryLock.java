package dev.holdfast.spring.integration;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.store.support.SharedThreads;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;

/**
 * A reentrant lock returned by {@link HoldfastLockRegistry}. It is built on a {@link Lease}, whose
 * expiry can be changed while the lock is held. A lease has no owner thread or hold count, so the
 * registry's {@link Holds} tracks both.
 */
class RegistryLock implements Lock {

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  private final DistributedLock lock;
  private final Holds holds;
  private final Expiry expiry;
  private final @Nullable OldLock oldLock;

  RegistryLock(DistributedLock lock, Holds holds, Expiry expiry, @Nullable OldLock oldLock) {
    this.lock = lock;
    this.holds = holds;
    this.expiry = expiry;
    this.oldLock = oldLock;
  }

  @Override
  public final void lock() {
    lockWithTtl(expiry.defaultTtl());
  }

  /**
   * Waits for the lock without a timeout.
   *
   * @param ttl the time after which the lock expires
   */
  final void lockWithTtl(Duration ttl) {
    boolean _ = tryReenter(ttl) || registerHold(acquireUninterruptibly(FOREVER, ttl), ttl);
  }

  @Override
  public final void lockInterruptibly() throws InterruptedException {
    boolean _ = tryLockWithTtl(FOREVER, expiry.defaultTtl());
  }

  @Override
  public final boolean tryLock() {
    Duration ttl = expiry.defaultTtl();
    return tryReenter(ttl) || registerHold(acquireUninterruptibly(Duration.ZERO, ttl), ttl);
  }

  @Override
  public final boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    return tryLockWithTtl(Duration.ofNanos(unit.toNanos(time)), expiry.defaultTtl());
  }

  /** Like {@link #lockWithTtl}, but interruptible and with a maximum wait. */
  final boolean tryLockWithTtl(Duration wait, Duration ttl) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring '" + lock.name() + "'");
    }
    return tryReenter(ttl)
        || registerHold(acquire(wait.isNegative() ? Duration.ZERO : wait, ttl), ttl);
  }

  /** The first step of every way to lock. */
  private boolean tryReenter(Duration ttl) {
    SharedThreads.warnIfCurrent(lock::name);
    Hold hold = holds.find(lock.name());
    if (hold == null) {
      return false;
    }
    if (hold.reenter(expiry.effectiveTtl(ttl))) {
      reenterOld(hold, ttl);
      return true;
    }
    if (hold.isEndKnownToOwner()) {
      hold.markSuperseded();
      return false;
    }
    hold.observeLoss();
    throw new CannotAcquireLockException(
        "Thread "
            + Thread.currentThread().getName()
            + " has lost the lock '"
            + lock.name()
            + "': its work is no longer protected.");
  }

  private void reenterOld(Hold reentered, Duration ttl) {
    if (oldLock != null) {
      try {
        oldLock.reenter(ttl);
      } catch (RuntimeException | Error failure) {
        reentered.unlock();
        throw failure;
      }
    }
  }

  private boolean registerHold(Optional<Lease> lease, Duration ttl) {
    String name = lock.name();
    lease.ifPresent(acquired -> {
      if (acquired instanceof StoreLease stored) {
        stored.markThreadOwned();
      }
      holds.begin(name, new Hold(acquired, expiry.effectiveTtl(ttl), holds.find(name)));
    });
    return lease.isPresent();
  }

  private Optional<Lease> acquire(Duration wait, Duration ttl) throws InterruptedException {
    return oldLock == null
        ? acquireLease(wait)
        : oldLock.acquireBoth(this::acquireLease, wait, ttl);
  }

  private Optional<Lease> acquireLease(Duration wait) throws InterruptedException {
    try {
      return lock.tryAcquire(wait);
    } catch (HoldfastException failure) {
      throw new CannotAcquireLockException(failure.getMessage(), failure);
    }
  }

  /**
   * Acquires the lock, and retries after each interrupt. A retry starts again at the end of the
   * lock's queue. The interrupt flag is restored on return.
   */
  private Optional<Lease> acquireUninterruptibly(Duration wait, Duration ttl) {
    return Uninterruptibles.call(() -> acquire(wait, ttl));
  }

  @Override
  public final void unlock() {
    Hold hold = holds.requireOwned(lock.name());
    if (hold.isLastUnlock()) {
      holds.end(lock.name());
    }
    try {
      if (oldLock != null) {
        oldLock.unlock();
      }
    } catch (RuntimeException | Error failure) {
      try {
        hold.unlock();
      } catch (RuntimeException alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      throw failure;
    }
    hold.unlock();
  }

  @Override
  public final Condition newCondition() {
    return lock.newCondition();
  }

  /** Locks of the same registry and key are interchangeable. */
  @Override
  public final boolean equals(@Nullable Object other) {
    return other instanceof RegistryLock that
        && holds.equals(that.holds)
        && lock.name().equals(that.lock.name());
  }

  @Override
  public final int hashCode() {
    return 31 * holds.hashCode() + lock.name().hashCode();
  }

  @Override
  public final String toString() {
    return lock.toString();
  }
}
