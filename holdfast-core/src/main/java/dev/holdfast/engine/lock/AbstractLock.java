package dev.holdfast.engine.lock;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.time.Waits;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/** Reduces the overloads of {@link DistributedLock} for single locks and multi-locks. */
public abstract class AbstractLock implements DistributedLock {

  protected static final long NO_WAIT = 0;

  protected final LeaseServices client;

  protected AbstractLock(LeaseServices client) {
    this.client = client;
  }

  /** Locks for the calling thread. A {@code leaseTime} overrides the lock's own option. */
  protected abstract boolean own(
      long waitNanos, Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException;

  @Override
  public void lock() {
    try {
      ownWithoutLimit(false);
    } catch (InterruptedException impossible) {
      throw new IllegalStateException("An uninterruptible wait was interrupted", impossible);
    }
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    ownWithoutLimit(true);
  }

  @Override
  public boolean tryLock() {
    try {
      return own(NO_WAIT, Optional.empty(), false);
    } catch (InterruptedException impossible) {
      throw new IllegalStateException("An uninterruptible attempt was interrupted", impossible);
    }
  }

  @Override
  public boolean tryLock(long wait, TimeUnit unit) throws InterruptedException {
    return own(Waits.nanos(wait, unit), Optional.empty(), true);
  }

  @Override
  public boolean tryLock(long wait, long leaseTime, TimeUnit unit) throws InterruptedException {
    Optional<Duration> bound = Waits.checkedLeaseTime(leaseTime, unit);
    return own(Waits.nanos(wait, unit), bound, true);
  }

  @Override
  public boolean tryLock(Duration wait) throws InterruptedException {
    return own(Waits.checkedNanos(wait), Optional.empty(), true);
  }

  @Override
  public boolean tryLock(Duration wait, Duration leaseTime) throws InterruptedException {
    Optional<Duration> bound = Optional.of(Waits.checkedLeaseTime(leaseTime));
    return own(Waits.checkedNanos(wait), bound, true);
  }

  @Override
  public Lease acquire() throws InterruptedException {
    return acquire(client.defaultWait());
  }

  @Override
  public CompletableFuture<Lease> acquireAsync() {
    return acquireAsync(client.defaultWait());
  }

  /** Throws unless the lock is acquired, because the caller gets no result to check. */
  private void ownWithoutLimit(boolean interruptible) throws InterruptedException {
    if (!own(Waits.MAX.toNanos(), Optional.empty(), interruptible)) {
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
