package dev.holdfast.spi;

/** The result of {@link StoreSession#settle}. */
public enum SettleAnswer {
  /** The deadline is set; counted by the store from the arrival of the first such call. */
  SETTLED,
  /** The request does not hold the resource. */
  NOT_HOLDING
}
