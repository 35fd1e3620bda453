package dev.holdfast.spi;

/** The result of a partial release or downgrade with {@link StoreSession#shrink}. */
public enum ShrinkAnswer {
  /** The request now holds at most the given number of units. */
  SHRUNK,
  /** The request does not hold the resource. */
  NOT_HOLDING
}
