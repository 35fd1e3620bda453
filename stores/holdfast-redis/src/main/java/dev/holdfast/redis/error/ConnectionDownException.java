package dev.holdfast.redis.error;

/** Why a connection can't be used: it has ended, has fallen silent, or was never made. */
public final class ConnectionDownException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /**
   * Says what happened.
   *
   * @param message to go on from "can't be reached: ", without a full stop
   */
  public ConnectionDownException(String message) {
    super(message);
  }
}
