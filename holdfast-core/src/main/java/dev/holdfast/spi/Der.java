package dev.holdfast.spi;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** An ASN.1 value in DER, for the few structures in PEM files that the JDK cannot parse. */
final class Der {
  static final int INTEGER = 0x02;
  static final int OCTET_STRING = 0x04;
  static final int SEQUENCE = 0x30;
  static final int CONTEXT_0 = 0xA0;

  private static final int LONG_FORM = 0x80;

  private final int tag;
  private final byte[] content;

  private Der(int tag, byte[] content) {
    this.tag = tag;
    this.content = content;
  }

  /** Parses consecutive values. Returns none if any is malformed. */
  static List<Der> parse(byte[] bytes) {
    List<Der> values = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      while (in.hasRemaining()) {
        int tag = Byte.toUnsignedInt(in.get());
        int length = readLength(in);
        if (length < 0 || length > in.remaining()) {
          return List.of();
        }
        byte[] content = new byte[length];
        in.get(content);
        values.add(new Der(tag, content));
      }
    } catch (BufferUnderflowException truncated) {
      return List.of();
    }
    return List.copyOf(values);
  }

  private static int readLength(ByteBuffer in) {
    int first = Byte.toUnsignedInt(in.get());
    int length = first < LONG_FORM ? first : 0;
    for (int left = first - LONG_FORM; left > 0; left--) {
      length = (length << 8) | Byte.toUnsignedInt(in.get());
    }
    return length;
  }

  /** Encodes a value whose content is the concatenation of the parts. */
  static byte[] encode(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    int length = content.size();
    int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length >= LONG_FORM) {
      out.write(LONG_FORM + lengthBytes);
    }
    for (int i = Math.max(lengthBytes - 1, 0); i >= 0; i--) {
      out.write(length >> (8 * i));
    }
    out.writeBytes(content.toByteArray());
    return out.toByteArray();
  }

  int tag() {
    return tag;
  }

  byte[] content() {
    return content;
  }

  List<Der> children() {
    return parse(content);
  }
}
