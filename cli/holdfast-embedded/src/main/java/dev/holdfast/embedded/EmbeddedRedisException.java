package dev.holdfast.embedded;

import org.jspecify.annotations.Nullable;

/**
 * The embedded Redis is unavailable on this machine. The message is meant for end users, and gives
 * the cause and a workaround.
 */
public final class EmbeddedRedisException extends RuntimeException {

  /**
   * Creates the exception.
   *
   * @param message the problem and a workaround; not null
   * @param cause the underlying failure, or null
   */
  public EmbeddedRedisException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
