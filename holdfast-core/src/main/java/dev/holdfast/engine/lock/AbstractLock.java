package dev.holdfast.engine.lock;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.ClientHandle;
import dev.holdfast.store.support.SharedThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/**
 * Maps the overloads of {@link DistributedLock} to a few core methods, for single locks and
 * multi-locks.
 */
public abstract class AbstractLock implements DistributedLock, ClientHandle {

  protected static final long NO_WAIT = 0;

  protected final LeaseServices client;

  protected AbstractLock(LeaseServices client) {
    this.client = client;
  }

  /**
   * Locks for the calling thread. A {@code leaseTime} overrides the lock's own option, and extends
   * a lease that the thread already has.
   */
  protected abstract boolean lockForThread(
      long waitNanos, Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException;

  /** See {@link ThreadOwnership#checkEndlessWait}. */
  protected abstract void checkEndlessWait();

  @Override
  public LockClient owner() {
    return client.asLockClient();
  }

  @Override
  public Duration defaultWait() {
    return client.defaultWait();
  }

  @Override
  public void lock() {
    lockUninterruptibly(Optional.empty());
  }

  @Override
  public void lock(long leaseTime, TimeUnit unit) {
    lockUninterruptibly(Waits.checkedLeaseTime(leaseTime, unit));
  }

  private void lockUninterruptibly(Optional<Duration> leaseTime) {
    try {
      lockWithoutTimeout(leaseTime, false);
    } catch (InterruptedException impossible) {
      throw new IllegalStateException("An uninterruptible wait was interrupted", impossible);
    }
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    lockWithoutTimeout(Optional.empty(), true);
  }

  @Override
  public void lockInterruptibly(long leaseTime, TimeUnit unit) throws InterruptedException {
    lockWithoutTimeout(Waits.checkedLeaseTime(leaseTime, unit), true);
  }

  @Override
  public boolean tryLock() {
    try {
      return checkAndLock(NO_WAIT, Optional.empty(), false);
    } catch (InterruptedException impossible) {
      throw new IllegalStateException("An uninterruptible attempt was interrupted", impossible);
    }
  }

  @Override
  public boolean tryLock(long wait, TimeUnit unit) throws InterruptedException {
    return checkAndLock(Waits.nanos(wait, unit), Optional.empty(), true);
  }

  @Override
  public boolean tryLock(long wait, long leaseTime, TimeUnit unit) throws InterruptedException {
    Optional<Duration> checkedLeaseTime = Waits.checkedLeaseTime(leaseTime, unit);
    return checkAndLock(Waits.nanos(wait, unit), checkedLeaseTime, true);
  }

  @Override
  public boolean tryLock(Duration wait) throws InterruptedException {
    return checkAndLock(Waits.checkedNanos(wait), Optional.empty(), true);
  }

  @Override
  public boolean tryLock(Duration wait, Duration leaseTime) throws InterruptedException {
    Optional<Duration> checkedLeaseTime = Optional.of(Waits.checkedLeaseTime(leaseTime));
    return checkAndLock(Waits.checkedNanos(wait), checkedLeaseTime, true);
  }

  @Override
  public Lease acquire() throws InterruptedException {
    return acquire(client.defaultWait());
  }

  @Override
  public CompletableFuture<Lease> acquireAsync() {
    return acquireAsync(client.defaultWait());
  }

  private boolean checkAndLock(long waitNanos, Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException {
    SharedThreads.warnIfCurrent(this::name);
    return lockForThread(waitNanos, leaseTime, interruptible);
  }

  /** Throws unless the lock is acquired, because the caller gets no result to check. */
  private void lockWithoutTimeout(Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException {
    checkEndlessWait();
    if (!checkAndLock(Waits.MAX.toNanos(), leaseTime, interruptible)) {
      throw new LockNotAcquiredException(
          "Lock '" + name() + "' was not granted. Try again.", name(), client.store(), null);
    }
  }

  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException(
        "A distributed lock has no conditions: a signal would have to reach other processes."
            + " Use a message of your own, or wait for the lock.");
  }
}
