package dev.holdfast.store.ordered;

import dev.holdfast.store.support.Futures;
import org.jspecify.annotations.Nullable;

/**
 * Signals that an operation's session has ended. {@link OrderedSession} converts it into a normal
 * result, such as {@code RequestAnswer.Gone}.
 */
public final class SessionGoneException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Records no stack trace. */
  public SessionGoneException() {
    super("The session has ended", null, false, false);
  }

  static boolean isCauseOf(@Nullable Throwable failure) {
    return failure != null && Futures.cause(failure) instanceof SessionGoneException;
  }
}
