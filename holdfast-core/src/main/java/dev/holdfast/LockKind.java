package dev.holdfast;

/**
 * The kind of a synchronization primitive. Each kind has its own namespace, so a lock and a
 * semaphore may have the same name.
 */
public enum LockKind {
  /** An exclusive or read-write lock. */
  LOCK,
  /** A semaphore. */
  SEMAPHORE,
  /** A countdown latch. It has no holders. */
  LATCH
}
