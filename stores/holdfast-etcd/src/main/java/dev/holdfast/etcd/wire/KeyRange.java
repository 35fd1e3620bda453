package dev.holdfast.etcd.wire;

/**
 * Some keys that lie beside each other.
 *
 * @param first the first key
 * @param end the first key behind them; empty for the first key alone
 */
public record KeyRange(String first, String end) {

  /** One key. */
  public static KeyRange of(String key) {
    return new KeyRange(key, "");
  }

  /**
   * All keys that begin so.
   *
   * @param prefix ends with an ASCII character; or is empty, for all keys
   */
  public static KeyRange startingWith(String prefix) {
    if (prefix.isEmpty()) {
      return new KeyRange("\0", "\0");
    }
    int last = prefix.length() - 1;
    return new KeyRange(prefix, prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }
}
