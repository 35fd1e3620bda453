package dev.holdfast.spi;

import dev.holdfast.DistributedCountDownLatch;

/**
 * An operation on a count-down latch.
 *
 * <p>A latch is reusable. Each countdown is a numbered <i>round</i>, which is open until its count
 * reaches zero. Every update names a round that the client has read before, and has no effect
 * unless that is still the latest round. A retried or delayed command therefore cannot affect the
 * next round.
 */
public sealed interface LatchRequest {

  /**
   * Returns the unique request id.
   *
   * @return the id
   */
  RequestId id();

  /**
   * The latch.
   *
   * @return a resource of the kind {@link ResourceKind#LATCH}
   */
  ResourceId latch();

  /**
   * Reads the latch's state without changing it or subscribing to it.
   *
   * @param id the unique request id
   * @param latch the latch
   */
  record Look(RequestId id, ResourceId latch) implements LatchRequest {

    /**
     * Validates the arguments.
     *
     * @param id the unique request id
     * @param latch the latch
     */
    public Look {
      checkIsLatch(latch);
    }
  }

  /**
   * Reads the latch and, if a round is open, subscribes to {@link SessionListener#onLatchEnded}.
   * The subscription belongs to the last session that used this id, and ends with the notification,
   * with {@link StoreSession#release} or with the session.
   *
   * @param id the unique request id
   * @param latch the latch
   */
  record Await(RequestId id, ResourceId latch) implements LatchRequest {

    /**
     * Validates the arguments.
     *
     * @param id the unique request id
     * @param latch the latch
     */
    public Await {
      checkIsLatch(latch);
    }
  }

  /**
   * Starts a round unless one is open. The store records the id that started the latest round, so a
   * retry does not start another.
   *
   * @param id the unique request id
   * @param latch the latch
   * @param round the latest round, which has ended; 0 if there is none
   * @param count from 0, for a round that ends at once, to {@link
   *     DistributedCountDownLatch#COUNT_MAX}
   */
  record SetCount(RequestId id, ResourceId latch, long round, long count) implements LatchRequest {

    /**
     * Validates the arguments.
     *
     * @param id the unique request id
     * @param latch the latch
     * @param round the last round
     * @param count the count
     */
    public SetCount {
      checkIsLatch(latch);
      if (round < 0 || count < 0 || count > DistributedCountDownLatch.COUNT_MAX) {
        throw new IllegalArgumentException("Invalid round or count: " + round + ", " + count);
      }
    }
  }

  /**
   * Decrements the count, at most once per id and round. Waiters are notified at zero.
   *
   * @param id the unique request id
   * @param latch the latch
   * @param round the round, open or ended
   */
  record CountDown(RequestId id, ResourceId latch, long round) implements LatchRequest {

    /**
     * Validates the arguments.
     *
     * @param id the unique request id
     * @param latch the latch
     * @param round the round
     */
    public CountDown {
      checkIsLatch(latch);
      checkPositive(round);
    }
  }

  /**
   * Deletes the latch and notifies its waiters.
   *
   * @param id the unique request id
   * @param latch the latch
   * @param round the latest round, open or ended
   */
  record Delete(RequestId id, ResourceId latch, long round) implements LatchRequest {

    /**
     * Validates the arguments.
     *
     * @param id the unique request id
     * @param latch the latch
     * @param round the round
     */
    public Delete {
      checkIsLatch(latch);
      checkPositive(round);
    }
  }

  private static void checkIsLatch(ResourceId latch) {
    if (latch.kind() != ResourceKind.LATCH) {
      throw new IllegalArgumentException("Not a latch: " + latch);
    }
  }

  private static void checkPositive(long round) {
    if (round < 1) {
      throw new IllegalArgumentException("Invalid round: " + round);
    }
  }
}
