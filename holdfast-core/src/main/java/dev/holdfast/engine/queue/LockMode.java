package dev.holdfast.engine.queue;

/** The mode in which a thread owns a lock. */
public enum LockMode {
  /** Exclusive: an ordinary lock, or the write lock of a read-write lock. */
  WRITE,
  /** Shared with other readers. */
  READ;

  LockMode other() {
    return this == WRITE ? READ : WRITE;
  }
}
