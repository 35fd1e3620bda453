package dev.holdfast.testing.proxy;

import dev.holdfast.testing.resp.RespFrame;
import org.jspecify.annotations.Nullable;

/**
 * The unit that a {@link PacketRelay} forwards: a Redis message, or raw bytes of another protocol.
 */
final class Packet {

  /** The packet type. */
  enum Kind {
    REQUEST,
    REPLY,
    PUSH,
    BYTES,
    /** The sender has closed its side. Forwarded in order with the other packets. */
    END
  }

  static final Packet END_OF_STREAM = new Packet(Kind.END, new byte[0], null);

  private final Kind kind;
  private final byte[] bytes;
  private final @Nullable RespFrame frame;

  private Packet(Kind kind, byte[] bytes, @Nullable RespFrame frame) {
    this.kind = kind;
    this.bytes = bytes;
    this.frame = frame;
  }

  static Packet of(Kind kind, RespFrame frame) {
    return new Packet(kind, frame.bytes(), frame);
  }

  static Packet of(byte[] bytes) {
    return new Packet(Kind.BYTES, bytes, null);
  }

  Kind kind() {
    return kind;
  }

  byte[] bytes() {
    return bytes;
  }

  /** The parsed message; fails for raw bytes and the end of stream. */
  RespFrame frame() {
    if (frame == null) {
      throw new IllegalStateException("A packet of kind " + kind + " is not a message");
    }
    return frame;
  }
}
