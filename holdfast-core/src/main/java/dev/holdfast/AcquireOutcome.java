package dev.holdfast;

/** The outcome of an acquisition. */
public enum AcquireOutcome {
  /** The store granted the request. */
  STORE,
  /** Another thread of this JVM handed the lock off. */
  LOCAL,
  /** The request was not granted within the wait time. */
  NOT_ACQUIRED,
  /** The waiting thread was interrupted, or the caller cancelled. */
  CANCELLED,
  /** The store was unreachable or refused the request, or the client was closed. */
  FAILED
}
