package dev.holdfast.spi;

/**
 * The result of {@link StoreSession#changePermits}.
 *
 * @param outcome what the store did
 * @param permits how many permits the semaphore has now; 0 when none are set or the session is gone
 */
public record PermitsAnswer(Outcome outcome, int permits) {

  /** The outcome of the change. */
  public enum Outcome {
    /** Applied, by this call or an earlier one with the same id. */
    CHANGED,
    /** The permits were already set; nothing changed. */
    ALREADY_SET,
    /** The total would be negative or exceed {@link Integer#MAX_VALUE}; nothing changed. */
    OUT_OF_RANGE,
    /** No permits are set, so there is nothing to add to or delete. */
    NOT_SET,
    /**
     * The change is a retry, and the store's limited history no longer shows whether an earlier
     * attempt was applied. This call changed nothing.
     */
    UNKNOWN,
    /** The session has ended. */
    GONE
  }
}
