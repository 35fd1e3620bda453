package dev.holdfast.spring;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * The read and write locks of one name, from {@link HoldfastTemplate#getReadWriteLock}. A writer
 * may also take the read lock, and then excludes other readers until it has unlocked both.
 */
public interface HoldfastReadWriteLock extends ReadWriteLock {

  /** {@return the lock that readers share} */
  @Override
  HoldfastLock readLock();

  /** {@return the same lock as from {@link HoldfastTemplate#getLock}} */
  @Override
  HoldfastLock writeLock();
}
