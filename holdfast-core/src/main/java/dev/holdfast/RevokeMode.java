package dev.holdfast;

/** Selects the lease that {@link LockClient#revoke} revokes, and whether force is used. */
public enum RevokeMode {
  /**
   * Only the lease with the token, with the cooperation of its holder's client. Nothing is revoked
   * if that client has since handed the lock off to another of its threads.
   */
  LEASE,
  /**
   * The lease with the token or its successor by local handoff, with the cooperation of its
   * holder's client.
   */
  HOLDER,
  /**
   * Like {@link #HOLDER}, but the store frees the lock immediately. Until the old holder notices,
   * it may work concurrently with the new one. For a hung client whose session does not expire.
   */
  FORCE
}
