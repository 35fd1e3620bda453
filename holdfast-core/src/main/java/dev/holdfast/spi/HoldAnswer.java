package dev.holdfast.spi;

/**
 * The result of {@link StoreSession#holdAtLeast}, which keeps a lock held for a minimum time even
 * after release, or of {@link StoreSession#extendLeaseTime}.
 */
public enum HoldAnswer {
  /** The store enforces the time. */
  STORED,
  /** The request does not hold the lock, or its session has ended. */
  NOT_HOLDING,
  /**
   * The store cannot enforce a minimum hold. The client delays the release instead, for as long as
   * it stays open.
   */
  UNSUPPORTED
}
