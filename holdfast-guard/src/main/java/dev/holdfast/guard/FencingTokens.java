package dev.holdfast.guard;

import java.util.regex.Pattern;

/**
 * Parses and validates fencing tokens.
 *
 * <p>A token is a positive {@code long} that can exceed 2^53. Transmit it as a decimal string, in
 * JSON too: floating-point rounding can make different tokens equal.
 */
public final class FencingTokens {

  private static final Pattern DECIMAL = Pattern.compile("[1-9][0-9]{0,18}");

  private FencingTokens() {}

  /**
   * Parses a token, for example from a header.
   *
   * @param text decimal digits without sign, blanks or leading zeros
   * @return the token
   * @throws IllegalArgumentException if it is not a valid token
   */
  public static long parse(String text) {
    if (DECIMAL.matcher(text).matches()) {
      try {
        return Long.parseLong(text);
      } catch (NumberFormatException overflow) {
        // Nineteen digits can overflow a long; reported below.
      }
    }
    String abbreviated = text.length() > 40 ? text.substring(0, 40) + "…" : text;
    throw new IllegalArgumentException(
        "A fencing token must be a decimal number from 1 to "
            + Long.MAX_VALUE
            + ", not '"
            + abbreviated
            + "'");
  }
}
