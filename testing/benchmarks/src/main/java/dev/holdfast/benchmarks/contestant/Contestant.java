package dev.holdfast.benchmarks.contestant;

import java.util.List;

/** A lock library under test, connected to one server. */
public interface Contestant extends AutoCloseable {

  /** Returns the lock with the given name, for use by one thread. */
  BenchLock lock(String name);

  /** Returns the read lock of a read-write lock. */
  default BenchLock readLock(String name) {
    throw new UnsupportedOperationException("This contestant has no read lock");
  }

  /** Returns a lock that acquires all the named locks. */
  default BenchLock multiLock(List<String> names) {
    throw new UnsupportedOperationException("This contestant has no multi-lock");
  }

  /** Creates a semaphore. The returned lock acquires one permit at a time. */
  default BenchLock semaphore(String name, int permits) {
    throw new UnsupportedOperationException("This contestant has no semaphore");
  }

  @Override
  void close();
}
