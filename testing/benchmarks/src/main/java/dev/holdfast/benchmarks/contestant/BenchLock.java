package dev.holdfast.benchmarks.contestant;

/** The two calls that are timed. The thread that acquires is the one that releases. */
public interface BenchLock {

  /** Acquires without a timeout, with renewal enabled if the library supports it. */
  void acquire() throws Exception;

  /** Releases, and returns when the library reports completion. */
  void release() throws Exception;
}
