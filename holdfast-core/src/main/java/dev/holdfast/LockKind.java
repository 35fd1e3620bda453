package dev.holdfast;

/** The kind of a primitive. Each kind has its own namespace. */
public enum LockKind {
  /** An exclusive or read-write lock. */
  LOCK,
  /** A semaphore. */
  SEMAPHORE,
  /** A countdown latch. It has no holders. */
  LATCH
}
