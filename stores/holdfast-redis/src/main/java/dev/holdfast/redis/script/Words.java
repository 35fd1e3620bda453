package dev.holdfast.redis.script;

import dev.holdfast.spi.Token;

/** Parses a script reply of space-separated words. */
final class Words {

  private Words() {}

  /** Splits a reply into {@code count} words; the last one contains the remainder. */
  static String[] split(Script script, String line, int count) {
    String[] words = line.split(" ", count);
    if (words.length < count) {
      throw unknown(script, line);
    }
    return words;
  }

  static long number(Script script, String line, String word) {
    try {
      return Long.parseLong(word);
    } catch (NumberFormatException e) {
      throw unknown(script, line);
    }
  }

  /** The sequence of a grant, which must be able to form a fencing token. */
  static long sequence(Script script, String line, String word) {
    long sequence = number(script, line, word);
    if (sequence < 1 || sequence > Token.SEQUENCE_MAX) {
      throw unknown(script, line);
    }
    return sequence;
  }

  static int units(Script script, String line, String word) {
    long number = number(script, line, word);
    if (number != (int) number) {
      throw unknown(script, line);
    }
    return (int) number;
  }

  /** Parses whether other requests are waiting. */
  static boolean others(Script script, String line, String word) {
    return switch (word) {
      case "alone" -> false;
      case "others" -> true;
      default -> throw unknown(script, line);
    };
  }

  /** Creates the exception for a reply that the script cannot give. */
  static IllegalStateException unknown(Script script, String line) {
    return new IllegalStateException(
        "The script " + script + " returned an unexpected reply: " + line);
  }
}
