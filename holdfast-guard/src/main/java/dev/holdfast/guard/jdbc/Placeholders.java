package dev.holdfast.guard.jdbc;

import java.util.regex.Pattern;

/**
 * Checks that an SQL fragment has as many placeholders as values.
 *
 * <p>Not all drivers check this: some ignore an extra value, others bind null for a missing one.
 * The parameters that {@link FencedTable} appends after the fragment (the row's key and the fencing
 * token) would then be bound to the wrong positions.
 */
final class Placeholders {

  /** String literals, quoted identifiers, comments, and escaped question mark operators. */
  private static final Pattern IGNORED_SQL =
      Pattern.compile("'[^']*'|\"[^\"]*\"|`[^`]*`|--.*|/\\*(?s:.*?)\\*/|\\?\\?");

  private Placeholders() {}

  static void check(String sql, int valueCount) {
    // Backslash escapes in quoted text are database-specific, so leave the check to the driver.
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
