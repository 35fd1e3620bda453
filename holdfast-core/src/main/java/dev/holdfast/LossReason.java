package dev.holdfast;

/** Why a lease is no longer held although nobody released it. */
public enum LossReason {
  /**
   * Its validity ran out: no renewal was confirmed in time, or its own lease time ended. Also a
   * lease that {@link LockClient#shutdown} left to expire.
   */
  EXPIRED,
  /** The store reported that the session is gone, or that it has no record of the lease. */
  STORE_SAID,
  /** The store reported another holder. */
  TAKEN,
  /**
   * An operator revoked it with {@link LockClient#revoke}. Becomes {@link #REVOKED_BY_FORCE} if the
   * revocation is forced before the loss actions finish.
   */
  REVOKED,
  /** An operator revoked it by force; the lock may already have a new holder. */
  REVOKED_BY_FORCE
}
