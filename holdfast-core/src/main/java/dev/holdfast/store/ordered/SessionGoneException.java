package dev.holdfast.store.ordered;

/**
 * An operation found that its session has ended. {@link OrderedSession} turns it into an answer.
 */
public final class SessionGoneException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Records no stack trace. */
  public SessionGoneException() {
    super("The session has ended", null, false, false);
  }
}
