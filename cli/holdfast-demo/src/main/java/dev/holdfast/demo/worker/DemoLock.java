package dev.holdfast.demo.worker;

/** A worker's lock: either the naive one or Holdfast's. Not thread-safe. */
interface DemoLock extends AutoCloseable {

  /** Opens the session that the first acquisition would open, if this lock has sessions. */
  default void openSession() throws InterruptedException {}

  /** Blocks until the lock is acquired. */
  void acquire() throws InterruptedException;

  /** The fencing token; 0 if this lock has none. */
  long token();

  /** Whether the lock is still held, as far as this worker can determine locally. */
  boolean isHeld();

  /** Releases the lock, ignoring failures. */
  void release();

  /**
   * Cleans up after the worker's restart. The naive lock deletes its key, as tutorials recommend.
   */
  void cleanUpAfterRestart();

  @Override
  void close();
}
