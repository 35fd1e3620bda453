package dev.holdfast.testing.history;

/** The kinds of lease in a history. */
public enum Primitive {
  LOCK,
  WRITE_LOCK,
  READ_LOCK,
  MULTI_LOCK,
  SEMAPHORE;

  /** Whether a holder excludes all others. */
  public boolean exclusive() {
    return this != READ_LOCK && this != SEMAPHORE;
  }
}
