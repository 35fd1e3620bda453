package dev.holdfast.spi;

/**
 * The result of {@link StoreSession#holdAtLeast}, which keeps a lock held for a minimum time even
 * after release.
 */
public enum HoldAnswer {
  /** The store enforces the minimum hold time. */
  STORED,
  /** The request does not hold the lock, or its session has ended. */
  NOT_HOLDING,
  /**
   * The store cannot enforce a minimum hold time. The client delays the release instead, for as
   * long as the client stays open.
   */
  UNSUPPORTED
}
