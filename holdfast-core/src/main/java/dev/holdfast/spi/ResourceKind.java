package dev.holdfast.spi;

import dev.holdfast.LockKind;

/**
 * The type of a resource, which determines its namespace and its capacity. Capacity is counted in
 * units, which requests acquire.
 */
public enum ResourceKind {
  /**
   * A lock with {@link Request#ALL} units. A mutex or writer requests all of them and a reader
   * requests one, so only readers can hold the lock at the same time.
   */
  LOCK,
  /** A semaphore with one unit per permit; see {@link PermitsChange}. */
  SEMAPHORE,
  /** A count-down latch, which has no units: see {@link LatchRequest}. */
  LATCH;

  /**
   * Converts to {@link LockKind}, the equivalent type of the public API.
   *
   * @return the constant of the same name
   */
  public LockKind shown() {
    return LockKind.valueOf(name());
  }
}
