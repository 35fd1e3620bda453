package dev.holdfast;

/** The reason that a lease ended without being released. */
public enum LossReason {
  /**
   * The lease's validity ran out: no renewal was confirmed in time, or its lease time ended. Also
   * used for a lease that {@link LockClient#shutdown} left to expire.
   */
  EXPIRED,
  /**
   * The store reported that the session no longer exists, or that it has no record of the lease.
   */
  STORE_SAID,
  /** The store reported that the lock now has another holder. */
  TAKEN,
  /**
   * An operator revoked it with {@link LockClient#revoke}. Becomes {@link #REVOKED_BY_FORCE} if the
   * revocation is forced before the {@link Lease#onLost} actions finish.
   */
  REVOKED,
  /** An operator revoked it by force; the lock may already have a new holder. */
  REVOKED_BY_FORCE
}
