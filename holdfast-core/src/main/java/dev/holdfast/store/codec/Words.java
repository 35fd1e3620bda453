package dev.holdfast.store.codec;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/**
 * Space-separated {@code name=value} pairs. Spaces, control characters and {@code %} in values are
 * percent-encoded.
 */
public final class Words {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private Words() {}

  static String escaped(String text) {

    StringBuilder word = new StringBuilder(text.length() + 16);
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (staysAsItIs(c)) {
        word.append(c);
      } else {
        for (byte b : Character.toString(c).getBytes(StandardCharsets.UTF_8)) {
          word.append('%').append(HEX.toHexDigits(b));
        }
      }
    }
    return word.toString();
  }

  private static boolean isDigits(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < '0' || text.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }

  private static boolean staysAsItIs(int c) {
    return c > ' ' && c != '%' && !Character.isISOControl(c);
  }

  /** Appends one pair. */
  static void append(StringBuilder text, String name, String value) {
    text.append(text.isEmpty() ? "" : " ").append(name).append('=').append(escaped(value));
  }

  /** Parses the pairs and ignores everything else. */
  public static Map<String, String> read(String text) {
    Map<String, String> words = new HashMap<>();
    for (String word : text.split(" ", -1)) {
      int equals = word.indexOf('=');
      if (equals > 0) {
        words.put(word.substring(0, equals), plain(word.substring(equals + 1)));
      }
    }
    return words;
  }

  /** A non-negative number; 0 if it is missing or malformed. */
  public static long number(Map<String, String> words, String name) {
    String text = words.getOrDefault(name, "");
    try {
      return !text.isEmpty() && text.length() <= 19 && isDigits(text) ? Long.parseLong(text) : 0;
    } catch (NumberFormatException foreign) {
      return 0;
    }
  }

  /** Percent-decodes a value; a malformed one is returned unchanged. */
  public static String plain(String word) {
    if (word.indexOf('%') < 0) {
      return word;
    }
    try {
      return URLDecoder.decode(word.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException foreign) {
      return word;
    }
  }
}
