package dev.holdfast.spi;

/** How a latch's round (one countdown from its initial count) ended. */
public enum LatchEnd {
  /** The count reached zero. */
  COUNTED_DOWN,
  /** The latch was deleted. */
  DELETED
}
