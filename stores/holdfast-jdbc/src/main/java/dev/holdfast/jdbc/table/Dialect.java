package dev.holdfast.jdbc.table;

import dev.holdfast.sql.MysqlDialect;
import dev.holdfast.sql.PostgresqlDialect;
import dev.holdfast.sql.SqlDialect;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Collection;

/** The SQL that differs between the databases. */
public enum Dialect {
  POSTGRESQL(
      "postgresql",
      "(date_part('epoch', clock_timestamp()) * 1000000)::bigint",
      PostgresqlDialect.INSTANCE,
      "concat(inet_server_addr(), ':', inet_server_port(), ' ', pg_postmaster_start_time())",
      "(date_part('epoch', pg_postmaster_start_time()) * 1000000)::bigint",
      "substr(state, 1, %s) || %s || substr(state, %s)"),

  /**
   * MariaDB and MySQL, with InnoDB. The server identity uses the high bits of UUID_SHORT, which
   * hold the second in which the server started. The server could restart again within that second,
   * so during it the identity also includes the current time.
   */
  MYSQL(
      "mysql",
      "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))",
      MysqlDialect.INSTANCE,
      "CONCAT(@@hostname, ':', @@port, ' ', UUID_SHORT() >> 24, ' ',"
          + " IF(((UUID_SHORT() >> 24) & 4294967295) = UNIX_TIMESTAMP(), UTC_TIME(6), ''))",
      "@@global.server_id",
      "CONCAT(SUBSTR(state, 1, %s), %s, SUBSTR(state, %s))");

  private static final int ROW_LOCK_WAIT_MILLIS = 100;
  private static final int BLOCKED_ROW_WAIT_MILLIS = 10;

  /** The name of the file with the table definitions. */
  final String scriptName;

  /** The server's time in microseconds since 1970, independent of any time zone. */
  final String clock;

  /** 1 on a replica, else 0. */
  final String isReplica;

  /** A text that changes when another server process responds. */
  final String serverIdentity;

  /**
   * A number that differs between a primary and its standbys, and may change with a restart. It is
   * cheap enough for every statement.
   */
  final String serverNumber;

  private final String spliceFormat;

  Dialect(
      String scriptName,
      String clock,
      SqlDialect common,
      String serverIdentity,
      String serverNumber,
      String spliceFormat) {
    this.scriptName = scriptName;
    this.clock = clock;
    this.isReplica = "CASE WHEN " + common.sql.isReadOnlyServer() + " THEN 1 ELSE 0 END";
    this.serverIdentity = serverIdentity;
    this.serverNumber = serverNumber;
    this.spliceFormat = spliceFormat;
  }

  /**
   * Returns the dialect of a connection, without a round trip.
   *
   * @throws UnusableDatabaseException if the database is not supported
   */
  public static Dialect of(Connection connection) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    String product = database.getDatabaseProductName();
    int version = 100 * database.getDatabaseMajorVersion() + database.getDatabaseMinorVersion();
    // MySQL's driver reports a MariaDB server as MySQL, and some versions of it as 5.5.5.
    boolean mariadbThroughMysqlDriver =
        product.equals("MySQL") && database.getDatabaseProductVersion().contains("MariaDB");
    if (product.equals("PostgreSQL") && version >= 1200) {
      return POSTGRESQL;
    }
    if ((product.equals("MariaDB") && version >= 1006)
        || (product.equals("MySQL") && version >= 800)
        || mariadbThroughMysqlDriver) {
      return MYSQL;
    }
    throw new UnusableDatabaseException(
        "it is %s %s, but locks need PostgreSQL 12, MariaDB 10.6, MySQL 8.0 or a later version"
            .formatted(product, database.getDatabaseProductVersion()));
  }

  /**
   * Returns the SQL expression that replaces the changed bytes of the {@code state} column and
   * keeps its prefix and suffix: see {@link RowWrite}.
   */
  String splice(String prefixLength, String changedBytes, String suffixStart) {
    return spliceFormat.formatted(prefixLength, changedBytes, suffixStart);
  }

  /** Returns the rest of a query, after FROM, for the rows with any of the given names. */
  String rowsNamed(String table, Collection<byte[]> names) {
    return this == MYSQL
        ? table + " WHERE name IN " + Sql.placeholders(names)
        : "(VALUES (?)%s) k (wanted), LATERAL (%s) r"
            .formatted(", (?)".repeat(names.size() - 1), newestFirst("*", table, "wanted"));
  }

  /**
   * Returns a PostgreSQL query for the row with a name, which it refers to twice. While a snapshot
   * is open, the index keeps the row's old versions, and {@code name = …} would visit them all. A
   * backward scan usually finds the current one first.
   */
  static String newestFirst(String columns, String table, String name) {
    return "SELECT %1$s FROM %2$s WHERE name BETWEEN %3$s AND %3$s ORDER BY name DESC LIMIT 1"
        .formatted(columns, table, name);
  }

  /**
   * Returns a SQL condition that is always true, and that every write includes for its side
   * effects. On PostgreSQL, it bounds the wait for row locks and makes the commit durable, for this
   * statement only: session settings would leak to other clients of a pooler.
   *
   * @param blocked whether the row was locked at the previous attempt
   */
  String writeSettings(boolean blocked) {
    return this == MYSQL
        ? "TRUE"
        : "set_config('lock_timeout', '"
            + (blocked ? BLOCKED_ROW_WAIT_MILLIS : ROW_LOCK_WAIT_MILLIS)
            + "', true) || set_config('synchronous_commit',"
            + " replace(current_setting('synchronous_commit'), 'off', 'on'), true) IS NOT NULL";
  }

  /**
   * Returns an expression that changes when a restore replaces a table. PostgreSQL's indexes are
   * restored after the rows.
   */
  String tableIdentity(String table) {
    int dot = table.indexOf('.');
    return this == POSTGRESQL
        ? "(SELECT max(indexrelid) FROM pg_index WHERE indrelid = to_regclass('%s'))"
            .formatted(table)
        : ("(SELECT max(create_time) FROM information_schema.tables"
                + " WHERE table_schema = %s AND table_name = '%s')")
            .formatted(
                dot < 0 ? "DATABASE()" : "'" + table.substring(0, dot) + "'",
                table.substring(dot + 1));
  }

  /** Returns a reference to a table that fails on InnoDB if the table has no primary key. */
  String keyed(String table) {
    return this == MYSQL ? table + " FORCE INDEX (PRIMARY)" : table;
  }

  /** Whether a statement was rolled back because of another transaction, and may be retried. */
  public static boolean isContention(SQLException error) {
    String state = String.valueOf(error.getSQLState());
    // Serialization failure, deadlock and lock timeout; then InnoDB's lock timeout and MariaDB's
    // snapshot conflict.
    return state.equals("40001")
        || state.equals("40P01")
        || state.equals("55P03")
        || error.getErrorCode() == 1205
        || error.getErrorCode() == 1020;
  }
}
