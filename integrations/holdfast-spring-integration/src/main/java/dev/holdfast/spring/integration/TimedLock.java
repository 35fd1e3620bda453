package dev.holdfast.spring.integration;

import java.time.Duration;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.DistributedLock;

/**
 * The same lock under the interface that Spring Integration has since 7.0. A class of its own, to
 * be loaded only where that interface is.
 */
final class TimedLock extends RegistryLock implements DistributedLock {

  private TimedLock(dev.holdfast.DistributedLock lock, Holds holds, Expiry expiry) {
    super(lock, holds, expiry);
  }

  /** As a plain lock, so that callers can be loaded without this class. */
  static Lock of(dev.holdfast.DistributedLock lock, Holds holds, Expiry expiry) {
    return new TimedLock(lock, holds, expiry);
  }

  @Override
  public void lock(Duration ttl) {
    lockFor(Expiry.requirePositive(ttl));
  }

  @Override
  public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
    return tryLockFor(waitTime, Expiry.requirePositive(ttl));
  }
}
