package dev.holdfast.spring.fence;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The database-specific session settings and error codes that are needed to check fencing tokens
 * before a commit.
 */
enum SqlDialect {
  POSTGRESQL("pg_is_in_recovery() OR current_setting('default_transaction_read_only') = 'on'") {
    @Override
    Reset limitLockWait(Connection connection, Duration wait, boolean ownTransaction)
        throws SQLException {
      String previous =
          query(
              connection,
              onPrimary(
                  "SELECT current_setting('lock_timeout'), set_config('lock_timeout', '%s', true)"
                      .formatted(millis(wait))));
      return ownTransaction
          ? NO_RESET
          : () -> execute(connection, "SET LOCAL lock_timeout = '" + previous + "'");
    }

    @Override
    Reset limitIdleTime(Connection connection, Duration idle) throws SQLException {
      // Druid's SQL firewall refuses current_setting in a WHERE clause.
      execute(
          connection,
          onPrimary(
              ("SELECT CASE WHEN current_setting('%1$s')::interval NOT BETWEEN '1ms' AND '%2$sms'"
                      + " THEN set_config('%1$s', '%2$s', true) END")
                  .formatted("idle_in_transaction_session_timeout", millis(idle))));
      return NO_RESET;
    }

    /** After a write or a SET, Pgpool-II keeps the transaction on the primary. */
    @Override
    Reset prepareTransaction(Connection connection, Duration idle) throws SQLException {
      if (idle.isZero()) {
        // Unlike a query, this takes no snapshot before SET TRANSACTION or LOCK TABLE.
        execute(connection, "SET LOCAL holdfast.fenced = 'on'");
      }
      return super.prepareTransaction(connection, idle);
    }

    /** Without a FROM clause, FOR UPDATE locks nothing and is allowed on a standby. */
    @Override
    String onPrimary(String query) {
      return query + " FOR UPDATE";
    }

    /**
     * Clears the read-only flag unless the server is enforcing it. By default, the driver ignores
     * the flag in auto-commit mode, so wrapping a statement in a transaction would otherwise make
     * an allowed write fail.
     */
    @Override
    Reset matchAutoCommitWritability(Connection connection) throws SQLException {
      if (!connection.isReadOnly()
          || "on".equals(query(connection, "SHOW transaction_read_only"))) {
        return NO_RESET;
      }
      connection.setReadOnly(false);
      return () -> connection.setReadOnly(true);
    }

    @Override
    boolean mayHaveWritten(Connection connection) throws SQLException {
      return query(connection, onPrimary("SELECT txid_current_if_assigned()")) != null;
    }

    @Override
    boolean isLockTimeout(SQLException error) {
      return "55P03".equals(error.getSQLState());
    }

    @Override
    boolean isMissingTable(SQLException error) {
      return "42P01".equals(error.getSQLState());
    }

    @Override
    String existsExpression(String table, List<String> parameters) {
      parameters.add(table);
      return "to_regclass(?) IS NOT NULL";
    }
  },

  /**
   * MariaDB and MySQL. Their settings outlast the transaction, so each must be restored explicitly.
   */
  MYSQL("@@GLOBAL.read_only NOT IN ('0', 'OFF')") {
    @Override
    Reset limitLockWait(Connection connection, Duration wait, boolean ownTransaction)
        throws SQLException {
      return set(connection, "innodb_lock_wait_timeout", seconds(wait));
    }

    @Override
    Reset limitIdleTime(Connection connection, Duration idle) throws SQLException {
      // The cast is needed because MySQL's LEAST returns a decimal here, which wait_timeout
      // rejects.
      String limit = "CAST(LEAST(@@wait_timeout, " + seconds(idle) + ") AS UNSIGNED)";
      return set(connection, "wait_timeout", limit);
    }

    private Reset set(Connection connection, String name, String value) throws SQLException {
      execute(
          connection, "SET @holdfast_%1$s = @@%1$s, SESSION %1$s = %2$s".formatted(name, value));
      return () -> execute(connection, "SET SESSION %1$s = @holdfast_%1$s".formatted(name));
    }

    @Override
    boolean isLockTimeout(SQLException error) {
      return error.getErrorCode() == 1205;
    }

    @Override
    boolean isMissingTable(SQLException error) {
      return "42S02".equals(error.getSQLState());
    }

    @Override
    String existsExpression(String table, List<String> parameters) {
      parameters.addAll(List.of(table.split("\\.", 2)));
      return ("EXISTS (SELECT 1 FROM information_schema.tables"
              + " WHERE table_schema = %s AND table_name = ?)")
          .formatted(table.contains(".") ? "?" : "DATABASE()");
    }
  },

  H2("READONLY()") {
    @Override
    Reset limitLockWait(Connection connection, Duration wait, boolean ownTransaction)
        throws SQLException {
      String previous = query(connection, "CALL LOCK_TIMEOUT()");
      execute(connection, "SET LOCK_TIMEOUT " + millis(wait));
      return () -> execute(connection, "SET LOCK_TIMEOUT " + previous);
    }

    @Override
    boolean isLockTimeout(SQLException error) {
      return "HYT00".equals(error.getSQLState());
    }

    @Override
    boolean isMissingTable(SQLException error) {
      return String.valueOf(error.getSQLState()).startsWith("42S0");
    }
  },

  /** SQLite. No lock timeout is set, because SQLite's own busy timeout already bounds the wait. */
  SQLITE("0") {
    @Override
    Reset limitLockWait(Connection connection, Duration wait, boolean ownTransaction) {
      return NO_RESET;
    }

    @Override
    boolean isLockTimeout(SQLException error) {
      return error.getErrorCode() == 5;
    }

    @Override
    boolean isMissingTable(SQLException error) {
      return String.valueOf(error.getMessage()).contains("no such table");
    }
  };

  /** Restores a setting. */
  @FunctionalInterface
  interface Reset extends AutoCloseable {
    @Override
    void close() throws SQLException;
  }

  /** The result of {@link #findTables}. */
  record Tables(Set<String> existing, boolean readOnlyServer) {
    boolean exists(String table) {
      return existing.contains(table);
    }
  }

  static final Reset NO_RESET = () -> {};

  /** An expression that is true if the server accepts no writes from applications. */
  final String readOnlyExpression;

  SqlDialect(String readOnlyExpression) {
    this.readOnlyExpression = readOnlyExpression;
  }

  /** Returns null for an unsupported database. The drivers need no round trip for this. */
  static @Nullable SqlDialect of(Connection connection) throws SQLException {
    return switch (String.valueOf(connection.getMetaData().getDatabaseProductName())) {
      case "PostgreSQL" -> POSTGRESQL;
      case "MariaDB", "MySQL" -> MYSQL;
      case "H2" -> H2;
      case "SQLite" -> SQLITE;
      default -> null;
    };
  }

  /**
   * Limits how long statements wait for row locks.
   *
   * @param ownTransaction whether the transaction contains only Holdfast's statements
   */
  abstract Reset limitLockWait(Connection connection, Duration wait, boolean ownTransaction)
      throws SQLException;

  /**
   * Makes the server end the session if this transaction stays idle. An existing shorter timeout is
   * kept.
   */
  Reset limitIdleTime(Connection connection, Duration idle) throws SQLException {
    return NO_RESET;
  }

  /**
   * Runs before a fenced transaction's first query.
   *
   * @param idle the idle timeout; zero for none
   */
  Reset prepareTransaction(Connection connection, Duration idle) throws SQLException {
    return idle.isZero() ? NO_RESET : limitIdleTime(connection, idle);
  }

  /**
   * Makes a router that balances reads send this query to the primary. Only its subqueries may have
   * a FROM clause.
   */
  String onPrimary(String query) {
    return query;
  }

  /**
   * Makes the next transaction writable if a statement in auto-commit mode would be allowed to
   * write.
   */
  Reset matchAutoCommitWritability(Connection connection) throws SQLException {
    return NO_RESET;
  }

  /** False if the server confirms that the open transaction has written nothing. */
  boolean mayHaveWritten(Connection connection) throws SQLException {
    return true;
  }

  boolean isReadOnlyServer(Connection connection) throws SQLException {
    String sql = "SELECT CASE WHEN " + readOnlyExpression + " THEN 1 END";
    return query(connection, onPrimary(sql)) != null;
  }

  boolean supportsSqlStore() {
    return this == POSTGRESQL || this == MYSQL;
  }

  /**
   * Looks up tables in the catalog, because querying a missing one would log an error and may abort
   * the transaction. Requires {@link #supportsSqlStore}.
   */
  Tables findTables(Connection connection, List<String> tables) throws SQLException {
    List<String> parameters = new ArrayList<>();
    StringBuilder sql = new StringBuilder("SELECT ").append(readOnlyExpression);
    tables.forEach(table -> sql.append(", ").append(existsExpression(table, parameters)));
    try (PreparedStatement query = connection.prepareStatement(onPrimary(sql.toString()))) {
      for (int i = 0; i < parameters.size(); i++) {
        query.setString(i + 1, parameters.get(i));
      }
      try (ResultSet row = query.executeQuery()) {
        row.next();
        Set<String> existing = new HashSet<>();
        for (int i = 0; i < tables.size(); i++) {
          if (row.getBoolean(i + 2)) {
            existing.add(tables.get(i));
          }
        }
        return new Tables(existing, row.getBoolean(1));
      }
    }
  }

  /**
   * Whether a table exists, even if it is newer than the transaction's snapshot.
   *
   * @throws SQLException an {@linkplain #isAccessError access error} if the server does not reveal
   *     whether the table exists: MariaDB and MySQL hide tables for which the user has no privilege
   */
  boolean existsNow(Connection connection, String table) throws SQLException {
    if (this != MYSQL) {
      return findTables(connection, List.of(table)).exists(table);
    }
    if (connection.getMetaData().getDatabaseProductVersion().contains("MariaDB")) {
      if (findTables(connection, List.of(table)).exists(table)) {
        return true;
      }
      // The catalog does not list the table, so it is either missing or hidden from this user.
      // CHECKSUM TABLE tells these apart: it fails only if the user lacks the privilege. A SELECT
      // would also fail for a missing table, and the driver would log that error.
      try {
        execute(connection, "CHECKSUM TABLE " + table + " QUICK");
        return false;
      } catch (SQLException error) {
        // Without an SQLState, the error comes from a wrapper such as Druid's SQL firewall.
        if (error.getSQLState() != null) {
          throw error;
        }
      }
    }
    // Query the table itself, because MySQL reads its catalog from the transaction's snapshot and
    // would miss a newer table. On MySQL, a failed query does not abort the transaction.
    try {
      execute(connection, "SELECT 1 FROM " + table + " WHERE 1 = 0");
      return true;
    } catch (SQLException error) {
      if (isMissingTable(error)) {
        return false;
      }
      throw error;
    }
  }

  /** Returns a condition that is true if the table exists, and appends its parameters. */
  String existsExpression(String table, List<String> parameters) {
    throw new UnsupportedOperationException(name());
  }

  abstract boolean isLockTimeout(SQLException error);

  abstract boolean isMissingTable(SQLException error);

  boolean commitsImplicitly() {
    return this == MYSQL || this == H2;
  }

  String forUpdate() {
    return this == SQLITE ? "" : " FOR UPDATE";
  }

  void bindName(PreparedStatement statement, int index, String name) throws SQLException {
    if (this == MYSQL || this == H2) {
      statement.setBytes(index, name.getBytes(StandardCharsets.UTF_8));
    } else {
      statement.setString(index, name);
    }
  }

  /** A deadlock or serialization failure. */
  static boolean isConflict(SQLException error) {
    return String.valueOf(error.getSQLState()).startsWith("40")
        || (error.getErrorCode() == 1020 && "HY000".equals(error.getSQLState()));
  }

  /**
   * Whether the error shows that the transaction was read-only throughout. This holds only on
   * MariaDB and MySQL; elsewhere, a transaction can become read-only after it has written.
   */
  boolean provesThatNothingWasWritten(SQLException error, boolean beganOnReplica) {
    boolean stillOnReplica = beganOnReplica && error.getErrorCode() == 1290;
    return this == MYSQL && (stillOnReplica || "25006".equals(error.getSQLState()));
  }

  static boolean isCommitInProcedure(SQLException error) {
    return "2D000".equals(error.getSQLState());
  }

  /**
   * Whether the error means that LOCK TABLES is in effect. MariaDB and MySQL then deny access to
   * all other tables.
   */
  boolean isHiddenByTableLocks(SQLException error) {
    return this == MYSQL && error.getErrorCode() == 1100;
  }

  /** A missing table or privilege. */
  static boolean isAccessError(SQLException error) {
    return String.valueOf(error.getSQLState()).startsWith("42");
  }

  /**
   * Whether the error means that the statement cannot run in a transaction, as with VACUUM on
   * PostgreSQL.
   */
  static boolean needsAutoCommit(SQLException error) {
    return "25001".equals(error.getSQLState());
  }

  private static String millis(Duration duration) {
    return Long.toString(Math.max(1, duration.toMillis()));
  }

  private static String seconds(Duration duration) {
    return Long.toString(Math.max(1, duration.plusMillis(999).toSeconds()));
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static @Nullable String query(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      return rows.next() ? rows.getString(1) : null;
    }
  }
}
