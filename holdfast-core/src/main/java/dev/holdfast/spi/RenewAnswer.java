package dev.holdfast.spi;

/** The result of {@link StoreSession#renew}. */
public enum RenewAnswer {
  /** The session is valid for its full TTL, counted from {@link StoreSession#renewedFrom}. */
  RENEWED,
  /** The session has ended permanently. */
  GONE
}
