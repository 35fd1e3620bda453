package dev.holdfast.etcd.wire;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes one protobuf message. Fields with their default value are omitted, as proto3 specifies.
 * Not thread-safe.
 */
final class ProtoWriter {

  private static final int VARINT = 0;
  private static final int BYTES = 2;

  private byte[] bytes = new byte[96];
  private int size;

  ProtoWriter number(int field, long value) {
    return value == 0 ? this : numberEvenIfZero(field, value);
  }

  /** Writes a number even if it is zero, as a field of a protobuf {@code oneof} requires. */
  ProtoWriter numberEvenIfZero(int field, long value) {
    varint((long) field << 3 | VARINT);
    varint(value);
    return this;
  }

  ProtoWriter flag(int field, boolean value) {
    return number(field, value ? 1 : 0);
  }

  ProtoWriter text(int field, String value) {
    return value.isEmpty() ? this : bytes(field, value.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes a nested message, even if it is empty. */
  ProtoWriter message(int field, ProtoWriter message) {
    return bytes(field, message.toBytes());
  }

  private ProtoWriter bytes(int field, byte[] value) {
    varint((long) field << 3 | BYTES);
    varint(value.length);
    ensureCapacity(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
    return this;
  }

  private void varint(long value) {
    ensureCapacity(10);
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      bytes[size++] = (byte) ((rest & 0x7F) | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  private void ensureCapacity(int extra) {
    if (size + extra > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + extra));
    }
  }

  byte[] toBytes() {
    return Arrays.copyOf(bytes, size);
  }
}
