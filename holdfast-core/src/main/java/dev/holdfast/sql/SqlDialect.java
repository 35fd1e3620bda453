package dev.holdfast.sql;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The syntax and error codes that differ between the databases that can be fenced. */
public enum SqlDialect {
  POSTGRESQL,
  MARIADB,
  MYSQL,
  H2,
  SQLITE;

  /** The supported databases, for messages. */
  public static final String NAMES = "PostgreSQL, MariaDB, MySQL, H2 and SQLite";

  private static final Pattern MARIADB_VERSION =
      Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+)(?:-\\d+)?-MariaDB");

  /**
   * The first patch release with innodb_snapshot_isolation, by MariaDB series (1006 is 10.6). All
   * releases from 11.5 have it.
   */
  private static final Map<Integer, Integer> FIRST_PATCH_WITH_SNAPSHOT_ISOLATION =
      Map.of(1006, 18, 1011, 8, 1100, 6, 1101, 5, 1102, 4, 1104, 2);

  /** Returns null for an unsupported database. The drivers need no round trip for this. */
  public static @Nullable SqlDialect of(Connection connection) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    return switch (String.valueOf(database.getDatabaseProductName())) {
      case "PostgreSQL" -> POSTGRESQL;
      case "MariaDB" -> MARIADB;
      // MySQL's driver reports a MariaDB server as MySQL.
      case "MySQL" -> database.getDatabaseProductVersion().contains("MariaDB") ? MARIADB : MYSQL;
      case "H2" -> H2;
      case "SQLite" -> SQLITE;
      default -> null;
    };
  }

  /** Like {@link #of}, but throws {@link SQLFeatureNotSupportedException} instead of null. */
  public static SqlDialect require(Connection connection) throws SQLException {
    SqlDialect dialect = of(connection);
    if (dialect == null) {
      throw new SQLFeatureNotSupportedException(
          "No guard for %s: the supported databases are %s"
              .formatted(connection.getMetaData().getDatabaseProductName(), NAMES));
    }
    return dialect;
  }

  public boolean isInnoDb() {
    return this == MARIADB || this == MYSQL;
  }

  /** Whether DDL, procedures and the like commit the open transaction. */
  public boolean commitsImplicitly() {
    return isInnoDb() || this == H2;
  }

  /** A resource name as a parameter: bytes where a collation could equate different strings. */
  public Object key(String resource) {
    return isInnoDb() || this == H2 ? resource.getBytes(StandardCharsets.UTF_8) : resource;
  }

  /** The suffix of a query that reads and locks the latest committed row. */
  public String forUpdate() {
    return this == SQLITE ? "" : " FOR UPDATE";
  }

  /**
   * Like {@link #forUpdate}, but shared where possible. InnoDB allows it in a read-only
   * transaction.
   */
  public String forShare() {
    return isInnoDb() ? " LOCK IN SHARE MODE" : this == POSTGRESQL ? " FOR SHARE" : forUpdate();
  }

  /**
   * Makes Pgpool-II send a query without a FROM clause to the primary. FOR UPDATE then locks
   * nothing, and is allowed on a standby.
   */
  public String onPrimary(String query) {
    return this == POSTGRESQL ? query + " FOR UPDATE" : query;
  }

  /** A condition that is true if the server accepts no writes from applications. */
  public String isReadOnlyServer() {
    return switch (this) {
      case POSTGRESQL ->
          "pg_is_in_recovery() OR current_setting('default_transaction_read_only') = 'on'";
      case MARIADB, MYSQL -> "@@GLOBAL.read_only NOT IN ('0', 'OFF')";
      case H2 -> "READONLY()";
      case SQLITE -> "0";
    };
  }

  /** A query for whether the open transaction has written; null if the server cannot tell. */
  public @Nullable String hasWrittenQuery() {
    return switch (this) {
      case POSTGRESQL -> onPrimary("SELECT txid_current_if_assigned() IS NOT NULL");
      case H2 ->
          "SELECT CONTAINS_UNCOMMITTED FROM INFORMATION_SCHEMA.SESSIONS"
              + " WHERE SESSION_ID = SESSION_ID()";
      case MARIADB, MYSQL, SQLITE -> null;
    };
  }

  /** A query whose numbers differ between servers, and between the schemas of one. */
  public String locationQuery() {
    return switch (this) {
      case POSTGRESQL ->
          "SELECT CAST(extract(epoch FROM pg_postmaster_start_time()) * 1000000 AS bigint),"
              + " hashtext(concat(current_database(), '.', current_schema()))";
      case MARIADB, MYSQL -> "SELECT @@server_id, CRC32(DATABASE())";
      case H2 -> "SELECT ORA_HASH(CONCAT(DATABASE(), '.', CURRENT_SCHEMA))";
      case SQLITE -> "SELECT 0";
    };
  }

  public boolean isLockTimeout(SQLException error) {
    return switch (this) {
      case POSTGRESQL -> "55P03".equals(error.getSQLState());
      case MARIADB -> error.getErrorCode() == 1205;
      case MYSQL -> error.getErrorCode() == 1205 || error instanceof SQLTimeoutException;
      case H2 -> "HYT00".equals(error.getSQLState());
      case SQLITE -> error.getErrorCode() == 5;
    };
  }

  public boolean isMissingTable(SQLException error) {
    return switch (this) {
      case POSTGRESQL -> "42P01".equals(error.getSQLState());
      case MARIADB, MYSQL -> "42S02".equals(error.getSQLState());
      case H2 -> hasState(error, "42S0");
      case SQLITE -> String.valueOf(error.getMessage()).contains("no such table");
    };
  }

  /** Whether LOCK TABLES is in effect, under which InnoDB denies access to all other tables. */
  public boolean isHiddenByTableLocks(SQLException error) {
    return isInnoDb() && error.getErrorCode() == 1100;
  }

  /** A write was refused because the transaction or the server is read-only. */
  public boolean isReadOnlyError(SQLException error) {
    return hasState(error, "25006") || (isInnoDb() && error.getErrorCode() == 1290);
  }

  /** PostgreSQL's ON CONFLICT or InnoDB's FORCE INDEX has not found its key. */
  public static boolean isMissingKey(SQLException error) {
    return hasState(error, "42P10") || error.getErrorCode() == 1176;
  }

  /** A missing table or privilege. */
  public static boolean isAccessError(SQLException error) {
    // 42P05 is a prepared statement that another client of a pooler has left.
    return hasState(error, "42") && !isMissingKey(error) && !hasState(error, "42P05");
  }

  /** A deadlock or serialization failure. */
  public static boolean isConflict(SQLException error) {
    return hasState(error, "40") || isSnapshotConflict(error);
  }

  /** MariaDB's serialization failure, which lacks the standard SQLState. */
  public static boolean isSnapshotConflict(SQLException error) {
    return error.getErrorCode() == 1020 && hasState(error, "HY000");
  }

  /** Whether the SQLState is, or begins with, the given one. */
  public static boolean hasState(SQLException error, String prefix) {
    return String.valueOf(error.getSQLState()).startsWith(prefix);
  }

  static boolean hasSnapshotIsolation(String serverVersion) {
    Matcher version = MARIADB_VERSION.matcher(serverVersion);
    if (!version.find()) {
      return false;
    }
    int series = 100 * Integer.parseInt(version.group(1)) + Integer.parseInt(version.group(2));
    return series >= 1105
        || Integer.parseInt(version.group(3))
            >= FIRST_PATCH_WITH_SNAPSHOT_ISOLATION.getOrDefault(series, Integer.MAX_VALUE);
  }

  /** The servers store their timeouts in 32 bits, and take zero for no limit. */
  static int millis(Duration duration) {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(1, duration.toMillis()));
  }

  /** Rounds up. */
  static int seconds(Duration duration) {
    return (int) ((millis(duration) + 999L) / 1000);
  }
}
