package dev.holdfast.spi;

/**
 * A snapshot of a count-down latch.
 *
 * <p>A round is one countdown: it starts when the count is set and ends at zero. Round numbers are
 * never reused for a name, even after deletion or data loss.
 *
 * @param round the latest round, open while the count is positive; 0 if the latch does not exist
 * @param unbrokenFrom the first round since the latch was last created, for example after a
 *     deletion or data loss. Every round from this one up to, but excluding, {@code round} is known
 *     to have reached zero. 0 if the latch does not exist
 * @param count the remaining count
 */
public record LatchState(long round, long unbrokenFrom, long count) {

  /** The state of a latch that was never set, was deleted or has expired. */
  public static final LatchState NONE = new LatchState(0, 0, 0);

  /** The status of a round: open, ended or lost. */
  public enum Standing {
    /** The round's count is not zero yet. */
    OPEN,
    /** The round's count has reached zero. */
    ENDED,
    /** The store has no record of the round: the latch was deleted, or the store has lost data. */
    LOST
  }

  /**
   * Returns the status of a round that was previously seen open.
   *
   * @param seenRound the round's number
   * @return its status in this snapshot
   */
  public Standing standingOf(long seenRound) {
    if (seenRound == round && count > 0) {
      return Standing.OPEN;
    }
    return unbrokenFrom <= seenRound && seenRound <= round ? Standing.ENDED : Standing.LOST;
  }
}
