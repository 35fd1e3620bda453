package dev.holdfast;

/** The outcome of an acquisition. */
public enum AcquireOutcome {
  /** The store granted the request. */
  STORE,
  /**
   * Another thread of this JVM passed the lock directly to the caller, without a store call (a
   * local handoff).
   */
  LOCAL,
  /** The request was not granted within the wait time. */
  NOT_ACQUIRED,
  /** The waiting thread was interrupted, or the caller cancelled. */
  CANCELLED,
  /** The store was unreachable or refused the request, or the client was closed. */
  FAILED
}
