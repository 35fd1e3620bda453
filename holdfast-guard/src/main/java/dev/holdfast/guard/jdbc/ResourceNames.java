package dev.holdfast.guard.jdbc;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Validates resource names. Every valid lock name is a valid resource name. */
final class ResourceNames {

  private static final int MAX_BYTES = 1024;

  private ResourceNames() {}

  static void check(String name) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("The name of a resource must not be empty");
    }
    try {
      ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(name));
      if (bytes.remaining() > MAX_BYTES) {
        throw new IllegalArgumentException(
            "The name of a resource must have at most 1024 bytes in UTF-8; this one"
                + " has "
                + bytes.remaining());
      }
    } catch (CharacterCodingException malformed) {
      throw new IllegalArgumentException(
          "The name of a resource must be valid Unicode; this one has a lone surrogate", malformed);
    }
  }
}
