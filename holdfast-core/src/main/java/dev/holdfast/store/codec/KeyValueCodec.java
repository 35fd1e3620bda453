package dev.holdfast.store.codec;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/**
 * Formats and parses space-separated {@code name=value} pairs. Spaces, control characters and
 * {@code %} in values are percent-encoded.
 */
public final class KeyValueCodec {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private KeyValueCodec() {}

  /** Percent-encodes a value. */
  public static String encode(String text) {

    StringBuilder encoded = new StringBuilder(text.length() + 16);
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (needsNoEncoding(c)) {
        encoded.append(c);
      } else {
        for (byte b : Character.toString(c).getBytes(StandardCharsets.UTF_8)) {
          encoded.append('%').append(HEX.toHexDigits(b));
        }
      }
    }
    return encoded.toString();
  }

  private static boolean isDigits(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < '0' || text.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }

  private static boolean needsNoEncoding(int c) {
    return c > ' ' && c != '%' && !Character.isISOControl(c);
  }

  /** Appends one pair. */
  static void append(StringBuilder text, String name, String value) {
    text.append(text.isEmpty() ? "" : " ").append(name).append('=').append(encode(value));
  }

  /** Parses the pairs and ignores everything else. */
  public static Map<String, String> parse(String text) {
    Map<String, String> fields = new HashMap<>();
    for (String encoded : text.split(" ", -1)) {
      int equals = encoded.indexOf('=');
      if (equals > 0) {
        fields.put(encoded.substring(0, equals), decode(encoded.substring(equals + 1)));
      }
    }
    return fields;
  }

  /** A non-negative number; 0 if it is missing or malformed. */
  public static long numberOrZero(Map<String, String> fields, String name) {
    String text = fields.getOrDefault(name, "");
    try {
      return !text.isEmpty() && text.length() <= 19 && isDigits(text) ? Long.parseLong(text) : 0;
    } catch (NumberFormatException malformed) {
      return 0;
    }
  }

  /** Percent-decodes a value; a malformed one is returned unchanged. */
  public static String decode(String encoded) {
    if (encoded.indexOf('%') < 0) {
      return encoded;
    }
    try {
      return URLDecoder.decode(encoded.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException malformed) {
      return encoded;
    }
  }
}
