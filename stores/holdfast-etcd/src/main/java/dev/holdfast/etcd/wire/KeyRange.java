package dev.holdfast.etcd.wire;

/**
 * A contiguous range of keys.
 *
 * @param first the first key, inclusive
 * @param end the end of the range, exclusive; empty for a single key
 */
public record KeyRange(String first, String end) {

  /** One key. */
  public static KeyRange of(String key) {
    return new KeyRange(key, "");
  }

  /**
   * All keys with a prefix.
   *
   * @param prefix must end with an ASCII character, or be empty to select all keys
   */
  public static KeyRange startingWith(String prefix) {
    if (prefix.isEmpty()) {
      return new KeyRange("\0", "\0");
    }
    int last = prefix.length() - 1;
    return new KeyRange(prefix, prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }
}
