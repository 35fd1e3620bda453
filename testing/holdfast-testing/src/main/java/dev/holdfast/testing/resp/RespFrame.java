package dev.holdfast.testing.resp;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * One complete Redis protocol message, as received.
 *
 * <p>Not a record, because its array would be compared by identity.
 */
public final class RespFrame {

  private final byte[] bytes;
  private final char type;

  RespFrame(byte[] bytes, char type) {
    this.bytes = bytes;
    this.type = type;
  }

  /** The raw bytes. The array is shared and must not be modified. */
  public byte[] bytes() {
    return bytes;
  }

  /**
   * The type byte, such as {@code *}. For a message with attributes, the type of the element that
   * follows them.
   */
  public char type() {
    return type;
  }

  /** The message as a Java value, or null; see {@link RespParser}. */
  public @Nullable Object value() {
    return RespParser.parse(bytes);
  }

  @Override
  public String toString() {
    return new String(bytes, StandardCharsets.UTF_8).replace("\r\n", " ").strip();
  }
}
