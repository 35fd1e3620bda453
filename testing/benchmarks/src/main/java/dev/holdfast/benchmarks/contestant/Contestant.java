package dev.holdfast.benchmarks.contestant;

/** A client of some lock library, connected to one server. */
public interface Contestant extends AutoCloseable {

  /**
   * Gives the lock of a name, for one thread's use.
   *
   * @param name the name, the same for all who are to exclude each other
   * @return the lock
   */
  BenchLock lock(String name);

  /** Returns the read lock of a read-write lock. */
  default BenchLock readLock(String name) {
    throw new UnsupportedOperationException("This contestant has no read lock");
  }

  /** Creates a semaphore, of which each cycle takes one permit. */
  default BenchLock semaphore(String name, int permits) {
    throw new UnsupportedOperationException("This contestant has no semaphore");
  }

  @Override
  void close();
}
