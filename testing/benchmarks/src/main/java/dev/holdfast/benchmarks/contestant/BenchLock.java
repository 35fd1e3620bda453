package dev.holdfast.benchmarks.contestant;

/** The two calls that are timed. Both must be made by the same thread. */
public interface BenchLock {

  /** Acquires without a timeout, with renewal enabled if the library supports it. */
  void acquire() throws Exception;

  /** Releases, and returns when the library reports completion. */
  void release() throws Exception;
}
