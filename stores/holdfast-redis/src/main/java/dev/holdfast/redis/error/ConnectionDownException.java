package dev.holdfast.redis.error;

/** A connection is unusable: it was closed, stopped responding, or was never established. */
public final class ConnectionDownException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message the text that follows "can't be reached: ", without a full stop
   */
  public ConnectionDownException(String message) {
    super(message);
  }
}
