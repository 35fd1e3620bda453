package dev.holdfast.redis.error;

/**
 * Fewer replicas than required confirmed a write. The message is appended to "Redis at HOST
 * refused: ".
 */
public final class TooFewReplicasException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public TooFewReplicasException(String message) {
    super(message);
  }
}
