package dev.holdfast.spring.integration;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.support.locks.DistributedLock;

/**
 * A registry lock that implements the {@code DistributedLock} interface of Spring Integration 7. A
 * separate class, so that it is loaded only if that interface exists.
 */
final class TimedLock extends RegistryLock implements DistributedLock {

  private TimedLock(
      dev.holdfast.DistributedLock lock, Holds holds, Expiry expiry, @Nullable OldLock oldLock) {
    super(lock, holds, expiry, oldLock);
  }

  /**
   * Creates a lock. The return type is {@link Lock}, so that the JVM can verify the calling class
   * without loading this one.
   */
  static Lock of(
      dev.holdfast.DistributedLock lock, Holds holds, Expiry expiry, @Nullable OldLock oldLock) {
    return new TimedLock(lock, holds, expiry, oldLock);
  }

  /** Locks another registry's lock, with the TTL if that lock accepts one. */
  static boolean tryLockOther(Lock other, Duration wait, Duration ttl) throws InterruptedException {
    return other instanceof DistributedLock timed
        ? timed.tryLock(wait, ttl)
        : other.tryLock(wait.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void lock(Duration ttl) {
    lockWithTtl(Expiry.requirePositive(ttl));
  }

  @Override
  public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
    return tryLockWithTtl(waitTime, Expiry.requirePositive(ttl));
  }
}
