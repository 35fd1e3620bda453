package dev.holdfast.benchmarks.contestant;

/** A lock whose acquisition and release are timed. Used by one thread at a time. */
public interface BenchLock {

  /**
   * Acquires without a timeout, with renewal enabled if the library supports it. Then runs the work
   * and releases, and returns when the library reports completion.
   */
  void hold(Runnable work) throws Exception;

  /**
   * Waits until the store has applied the last release, for libraries that release asynchronously.
   * Returns false if the lock is then still held.
   */
  default boolean awaitRelease() {
    return true;
  }
}
