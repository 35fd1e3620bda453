package dev.holdfast.guard.jdbc;

import java.util.regex.Pattern;

/**
 * Compares the values given for a part of a statement with its question marks.
 *
 * <p>Not all drivers do: one leaves out a value too many, another takes a missing one for null.
 * Then the values behind it, the key and the token among them, get into the wrong places.
 */
final class Placeholders {

  /** Quoted text and names, comments, and question marks that are operators. */
  private static final Pattern IGNORED_SQL =
      Pattern.compile("'[^']*'|\"[^\"]*\"|`[^`]*`|--.*|/\\*(?s:.*?)\\*/|\\?\\?");

  private Placeholders() {}

  static void check(String sql, int valueCount) {
    // What a backslash does to a quote depends on the database: left to the driver.
    if (sql.indexOf('\\') >= 0) {
      return;
    }
    long placeholders =
        IGNORED_SQL.matcher(sql).replaceAll("").chars().filter(c -> c == '?').count();
    if (placeholders != valueCount) {
      throw new IllegalArgumentException(
          "Wrong number of values for '%s': expected %d, got %d"
              .formatted(sql, placeholders, valueCount));
    }
  }
}
