package dev.holdfast.etcd.wire;

import java.nio.charset.StandardCharsets;

/**
 * Decodes one protobuf message, field by field. Fields that the caller does not read are skipped,
 * so newer servers may add fields. Not thread-safe.
 *
 * <pre>
 * while (in.next()) {
 *   switch (in.field()) {
 *     case 1 -&gt; key = in.text();
 *     …
 * </pre>
 */
final class ProtoReader {

  private static final int VARINT = 0;
  private static final int FIXED_64 = 1;
  private static final int BYTES = 2;
  private static final int FIXED_32 = 5;

  private final byte[] bytes;
  private final int end;
  private int position;
  private int field;
  private int wireType;
  private boolean valueConsumed = true;

  ProtoReader(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  private ProtoReader(byte[] bytes, int start, int end) {
    this.bytes = bytes;
    this.position = start;
    this.end = end;
  }

  /** Advances to the next field; false at the end. */
  boolean next() {
    if (!valueConsumed) {
      skip();
    }
    if (position == end) {
      return false;
    }
    long tag = varint();
    field = (int) (tag >>> 3);
    wireType = (int) (tag & 7);
    valueConsumed = false;
    return true;
  }

  int field() {
    return field;
  }

  long number() {
    expect(VARINT);
    return varint();
  }

  boolean flag() {
    return number() != 0;
  }

  String text() {
    int length = length();
    String text = new String(bytes, position, length, StandardCharsets.UTF_8);
    position += length;
    return text;
  }

  ProtoReader message() {
    int length = length();
    ProtoReader message = new ProtoReader(bytes, position, position + length);
    position += length;
    return message;
  }

  private int length() {
    expect(BYTES);
    long length = varint();
    if (length < 0 || length > end - position) {
      throw malformed();
    }
    return (int) length;
  }

  private void expect(int expected) {
    if (wireType != expected || valueConsumed) {
      throw malformed();
    }
    valueConsumed = true;
  }

  private void skip() {
    switch (wireType) {
      case VARINT -> {
        long _ = number();
      }
      case FIXED_64 -> skipBytes(8);
      case BYTES -> skipBytes(length());
      case FIXED_32 -> skipBytes(4);
      default -> throw malformed();
    }
  }

  private void skipBytes(int length) {
    valueConsumed = true;
    if (length > end - position) {
      throw malformed();
    }
    position += length;
  }

  private long varint() {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      if (position == end) {
        throw malformed();
      }
      byte next = bytes[position++];
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw malformed();
  }

  private static IllegalStateException malformed() {
    return new IllegalStateException("Malformed response; check that the server is etcd");
  }
}
