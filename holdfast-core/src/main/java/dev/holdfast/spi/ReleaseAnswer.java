package dev.holdfast.spi;

/**
 * The result of {@link StoreSession#release}.
 *
 * <p>With {@link Outcome#RELEASED}, {@code heldByOther} may be an estimate.
 *
 * @param outcome what the store found
 * @param heldByOther whether another request holds the resource after the call; may count a shared
 *     holder whose expiry has not been detected yet
 */
public record ReleaseAnswer(Outcome outcome, boolean heldByOther) {

  /** The outcome of the release. */
  public enum Outcome {
    /** The request was holding or waiting, and has been removed. */
    RELEASED,
    /** The store has no such request, although the session is alive. */
    NOT_HOLDING,
    /** The session has ended, and its requests with it. */
    GONE
  }
}
