package dev.holdfast.engine.queue;

/** The outcome of releasing a lease. */
public enum ReleaseOutcome {
  /** The store confirmed that the lease was held until its release. */
  RELEASED,
  /** The store confirmed a partial release; the other units remain held. */
  SHRUNK,
  /**
   * The lease was handed off to another thread of this JVM, other readers still use its grant, or
   * the grant is cached.
   */
  HANDED_OFF,
  /** The lease had already ended, and the lock is free. */
  EXPIRED,
  /** The lease had already ended, and the lock has another holder. */
  TAKEN,
  /** The session ended before the store responded. */
  UNKNOWN
}
