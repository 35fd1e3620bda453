package dev.holdfast.jdbc.state;

import dev.holdfast.store.codec.KeyValueCodec;

/**
 * One line of a row's state: space-separated {@code name=value} pairs. Edits change the text in
 * place, so they preserve fields that a newer client has written.
 */
public record Fields(String text) {

  static final Fields NONE = new Fields("");

  /** Returns a decoded value; empty if the field is absent. */
  String get(String name) {
    int start = indexOf(name);
    return start < 0
        ? ""
        : KeyValueCodec.decode(text.substring(start + name.length() + 1, endOfField(start)));
  }

  boolean has(String name) {
    return indexOf(name) >= 0;
  }

  /**
   * Returns a number; 0 if the field is absent.
   *
   * @throws NumberFormatException if it is malformed
   */
  long number(String name) {
    int start = indexOf(name);
    return start < 0 ? 0 : Long.parseLong(text, start + name.length() + 1, endOfField(start), 10);
  }

  /** Sets a field, or removes it if the value is empty. */
  Fields with(String name, String value) {
    int start = indexOf(name);
    String others =
        start < 0
            ? text
            : (text.substring(0, Math.max(0, start - 1)) + text.substring(endOfField(start)))
                .trim();
    if (value.isEmpty()) {
      return new Fields(others);
    }
    return new Fields(
        others + (others.isEmpty() ? "" : " ") + name + "=" + KeyValueCodec.encode(value));
  }

  /** Sets a field, or removes it if the value is 0. */
  Fields with(String name, long value) {
    return with(name, value == 0 ? "" : Long.toString(value));
  }

  private int indexOf(String name) {
    for (int start = 0; start < text.length(); start = endOfField(start) + 1) {
      if (text.startsWith(name, start) && text.startsWith("=", start + name.length())) {
        return start;
      }
    }
    return -1;
  }

  private int endOfField(int start) {
    int space = text.indexOf(' ', start);
    return space < 0 ? text.length() : space;
  }
}
