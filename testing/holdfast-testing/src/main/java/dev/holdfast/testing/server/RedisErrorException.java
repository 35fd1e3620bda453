package dev.holdfast.testing.server;

import dev.holdfast.testing.resp.RespError;

/** An error reply to a Redis command. */
public final class RedisErrorException extends RuntimeException {

  private final transient RespError error;

  RedisErrorException(RespError error) {
    super(error.message());
    this.error = error;
  }

  /** The first word of the error, such as {@code NOSCRIPT}. */
  public String code() {
    return error.code();
  }
}
