package dev.holdfast.spi;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * The rules for the database name and the options of an address. A JDBC URL follows those of its
 * own driver, even if another driver connects.
 */
enum Syntax {
  HOLDFAST,
  POSTGRESQL,
  MARIADB,
  MYSQL;

  /** The options of a JDBC URL that no driver reads. */
  private static final Set<String> OWN_OPTIONS =
      Set.of(
          "ttl",
          "timeout",
          "prefix",
          "createTables",
          "listen",
          "listenUrl",
          "release",
          "lockCache",
          "ca");

  /** Returns the syntax of a JDBC URL with a SQL scheme. */
  static Syntax ofJdbcUrl(String scheme, String url) {
    if (scheme.startsWith("postgres")) {
      return POSTGRESQL;
    }
    // With this option, MariaDB's driver accepts MySQL's scheme.
    return scheme.equals("mariadb") || url.contains("permitMysqlScheme") ? MARIADB : MYSQL;
  }

  Syntax ofOption(String name) {
    return OWN_OPTIONS.contains(name) ? HOLDFAST : this;
  }

  /** Whether '#' starts a fragment, or is an ordinary character. */
  boolean hasFragment() {
    return this == HOLDFAST || this == MYSQL;
  }

  /** Whether this option replaces the database in the path. */
  boolean namesDatabase(String option) {
    return switch (this) {
      case HOLDFAST -> false;
      case POSTGRESQL -> option.matches("(?i)dbname|pgdbname");
      case MARIADB -> option.equalsIgnoreCase("database");
      case MYSQL -> option.equalsIgnoreCase("dbname");
    };
  }

  /** Whether this option can lead the driver to another server than the URL's hosts. */
  boolean namesServer(String option) {
    return switch (this) {
      case HOLDFAST, MARIADB -> false;
      case POSTGRESQL -> option.matches("(?i)(pg)?(host|port)|service");
      case MYSQL -> option.matches("(?i)host|port");
    };
  }

  String decode(String text) {
    return switch (this) {
      case HOLDFAST -> decodeForm(text.replace("+", "%2B"));
      case POSTGRESQL -> decodeForm(text);
      case MARIADB -> text;
      case MYSQL -> decodeForm(text.strip());
    };
  }

  private static String decodeForm(String text) {
    try {
      return URLDecoder.decode(text, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException malformedEscape) {
      throw new IllegalArgumentException(
          "A '%' in an address must be followed by two hexadecimal digits; write '%' itself as %25");
    }
  }
}
