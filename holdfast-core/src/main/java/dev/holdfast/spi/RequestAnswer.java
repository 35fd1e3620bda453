package dev.holdfast.spi;

import java.time.Duration;

/** The result of {@link StoreSession#request}. */
public sealed interface RequestAnswer {

  /**
   * The request holds its units (permits, or shares of a lock). Until it stops holding them,
   * resending the request returns the same grant sequence number.
   *
   * @param grant the grant
   * @param units the units held now, which reflects {@link Request#WHAT_IS_FREE} and {@link
   *     StoreSession#shrink}
   */
  record Granted(Grant grant, int units) implements RequestAnswer {

    /**
     * Creates a grant of all units.
     *
     * @param grant the grant
     */
    public Granted(Grant grant) {
      this(grant, Request.ALL);
    }
  }

  /**
   * The request is queued. Its grant arrives through {@link SessionListener#onGrant}.
   *
   * @param place the queue position, starting at 1; 0 if unknown
   * @param checkAgainIn when to poll in case no notification arrives: the shortest remaining lease
   *     among the holders that the store examined
   */
  record Queued(int place, Duration checkAgainIn) implements RequestAnswer {}

  /** The request may not wait, and too few units are free or others are queued. */
  record Refused() implements RequestAnswer {}

  /**
   * The request exceeds the semaphore's total permits. If it was queued, it has been removed.
   *
   * @param capacity the total permits
   */
  record TooLarge(int capacity) implements RequestAnswer {}

  /** The semaphore's permits are not set. If the request was queued, it has been removed. */
  record NotSet() implements RequestAnswer {}

  /** The session has ended, and its requests with it. */
  record Gone() implements RequestAnswer {}
}
