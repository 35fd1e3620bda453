package dev.holdfast.spi;

import java.util.Locale;
import java.util.Optional;

/**
 * Detects stray quotes and invisible characters, which often get into a value through secrets, env
 * files or copy and paste.
 */
final class PastedText {

  private static final String QUOTES = "\"'`‘’“”„";

  private PastedText() {}

  /** Removes surrounding whitespace, including no-break spaces and a byte order mark. */
  static String strip(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isInvisible(text.charAt(start))) {
      start++;
    }
    while (start < end && isInvisible(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  /** Describes the first quote or invisible character in a range, other than a plain space. */
  static Optional<String> describeFirstStray(String text, int from, int to) {
    for (int i = from; i < to; i++) {
      char c = text.charAt(i);
      if (c != ' ' && (isInvisible(c) || isQuote(c))) {
        return Optional.of(describe(c) + " at position " + (i + 1));
      }
    }
    return Optional.empty();
  }

  static boolean isInvisible(char c) {
    return Character.isSpaceChar(c)
        || Character.isISOControl(c)
        || Character.getType(c) == Character.FORMAT;
  }

  static boolean isQuote(char c) {
    return QUOTES.indexOf(c) >= 0;
  }

  /** Names a quote or an invisible character. */
  static String describe(char c) {
    return switch (c) {
      case '\n' -> "a newline";
      case '\r' -> "a carriage return";
      case '\t' -> "a tab";
      case ' ' -> "a space";
      default ->
          isQuote(c)
              ? "a quotation mark"
              : String.format(Locale.ROOT, "the invisible character U+%04X", (int) c);
    };
  }
}
