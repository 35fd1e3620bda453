package dev.holdfast.spi;

/**
 * The result of {@link StoreSession#holdAtLeast}, which keeps a lock held for a minimum time even
 * after release, or of {@link ExtendableSession#extendLeaseTime}.
 */
public enum HoldAnswer {
  /** The store enforces the time. */
  STORED,
  /** The request does not hold the lock, or its session has ended. */
  NOT_HOLDING,
  /**
   * The store cannot enforce the time. For a minimum hold, the client delays the release instead,
   * for as long as the client stays open.
   */
  UNSUPPORTED
}
