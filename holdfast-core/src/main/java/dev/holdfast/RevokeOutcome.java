package dev.holdfast;

/** The outcome of {@link LockClient#revoke}. */
public enum RevokeOutcome {
  /** The lease was revoked and released. */
  RELEASED,
  /** Nobody holds the lock with that token. Nothing was changed. */
  NOT_HELD,
  /** The lease had already ended by local handoff to another thread, which keeps the lock. */
  HANDED_ON,
  /**
   * The holder's client was notified but did not release within the wait. The notification repeats
   * until it does, or until its session ends and frees the lock.
   */
  PENDING
}
