package dev.holdfast;

/** The outcome of {@link LockClient#revoke}. */
public enum RevokeOutcome {
  /** The lease was revoked and released. */
  RELEASED,
  /** The lock has no holder with that token. Nothing was changed. */
  NOT_HELD,
  /**
   * Nothing was revoked: the holder had already handed the lock off to another thread of the same
   * client, which keeps it.
   */
  HANDED_ON,
  /**
   * The holder's client was notified but did not release within the wait. The notification repeats
   * until it does, or until its session ends and frees the lock.
   */
  PENDING
}
