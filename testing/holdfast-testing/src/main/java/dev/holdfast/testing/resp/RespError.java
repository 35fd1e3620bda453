package dev.holdfast.testing.resp;

/**
 * An error reply.
 *
 * @param message the text, which starts with the error code
 */
public record RespError(String message) {

  /** The first word of the message, such as {@code NOSCRIPT}. */
  public String code() {
    int space = message.indexOf(' ');
    return space < 0 ? message : message.substring(0, space);
  }
}
