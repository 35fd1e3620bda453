package dev.holdfast.spi;

/** The result of {@link StoreSession#holdAtLeast}. */
public enum HoldAnswer {
  /** The store enforces the minimum hold time. */
  STORED,
  /** The request does not hold the lock, or its session has ended. */
  NOT_HOLDING,
  /** The store cannot enforce it. The client delays the release instead, while it is open. */
  UNSUPPORTED
}
