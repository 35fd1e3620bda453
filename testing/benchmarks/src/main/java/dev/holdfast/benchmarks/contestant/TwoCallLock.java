package dev.holdfast.benchmarks.contestant;

/** A lock with one call to acquire, and another to release. */
interface TwoCallLock extends BenchLock {

  void acquire() throws Exception;

  void release() throws Exception;

  @Override
  default void hold(Runnable work) throws Exception {
    acquire();
    try {
      work.run();
    } finally {
      release();
    }
  }
}
