package dev.holdfast.spi;

/** The result of starting a granted request's lease time with {@link StoreSession#settle}. */
public enum SettleAnswer {
  /** The lease time is set. The store counts it from the arrival of the first such call. */
  SETTLED,
  /** The request does not hold the resource. */
  NOT_HOLDING
}
