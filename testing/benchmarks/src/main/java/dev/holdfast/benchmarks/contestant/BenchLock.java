package dev.holdfast.benchmarks.contestant;

/** The two calls that are timed. Both must be made by the same thread. */
public interface BenchLock {

  /** Acquires without a timeout, with renewal enabled if the library supports it. */
  void acquire() throws Exception;

  /** Releases, and returns when the library reports completion. */
  void release() throws Exception;

  /**
   * Waits until the store has applied the last release, for libraries that release asynchronously.
   * Returns false if the lock is then still held.
   */
  default boolean awaitRelease() {
    return true;
  }
}
