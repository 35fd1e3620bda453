package dev.holdfast.guard.jdbc;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTransactionRollbackException;
import java.util.OptionalLong;

/**
 * The database-specific SQL of the fencing-token guards. Each row of the guard table has a {@code
 * resource} name, its highest accepted {@code token}, and {@code checks}, a modification counter.
 *
 * <p>Every statement that accepts a token increments {@code checks}, so that it modifies the row
 * even if the token is unchanged. This matters at REPEATABLE READ and above: when a transaction has
 * waited for another one's row lock, the database may report its snapshot as stale only if the row
 * was modified.
 */
enum Dialect {

  /** If two writers insert the row concurrently, the second waits and then conflicts with it. */
  POSTGRESQL("postgresql", " FOR UPDATE") {
    @Override
    long raiseToken(GuardRow row) throws SQLException {
      return raiseByUpsert(row);
    }
  },

  /** Uses PostgreSQL's upsert. Only one transaction writes at a time, so rows need no locks. */
  SQLITE("sqlite", "") {
    @Override
    long raiseToken(GuardRow row) throws SQLException {
      return raiseByUpsert(row);
    }
  },

  /**
   * MariaDB and MySQL.
   *
   * <p>The update count of an upsert is 1 for an inserted row, 2 for a modified one, and 0 or 1 for
   * an unchanged one, depending on a connection setting. So 2 means accepted; otherwise the token
   * is read from the row, which is locked by then.
   *
   * <p>Starting with a plain UPDATE could deadlock two writers of a new row: both would take the
   * gap lock.
   */
  MYSQL("mysql", " FOR UPDATE") {
    @Override
    long raiseToken(GuardRow row) throws SQLException {
      int updateCount =
          row.execute(
              "INSERT INTO "
                  + row.table()
                  + " (resource, token, checks) VALUES (?, ?, 1) ON DUPLICATE KEY UPDATE"
                  + " checks = checks + (token <= ?), token = GREATEST(token, ?)",
              /* tokenParameterCount= */ 3);
      return updateCount == 2 ? row.token() : row.read().orElseThrow(Dialect::rowNotVisibleError);
    }
  },

  /**
   * H2 has no upsert that is safe for concurrent inserts, so the primary key rejects the second
   * insert.
   */
  H2("h2", " FOR UPDATE") {
    @Override
    long raiseToken(GuardRow row) throws SQLException {
      String update = " SET token = ?2, checks = checks + 1 WHERE resource = ?1 AND token <= ?2";
      for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        if (row.execute("UPDATE " + row.table() + update, /* tokenParameterCount= */ 1) == 1) {
          return row.token();
        }
        OptionalLong stored = row.read();
        if (stored.isPresent() && stored.getAsLong() > row.token()) {
          return stored.getAsLong();
        }
        if (stored.isEmpty() && row.insert()) {
          return row.token();
        }
      }
      throw rowNotVisibleError();
    }
  };

  private static final int MAX_ATTEMPTS = 3;
  private static final String SERIALIZATION_FAILURE = "40001";
  private static final int MARIADB_RECORD_CHANGED = 1020;

  private final String scriptSuffix;
  private final String lockingClause;

  Dialect(String scriptSuffix, String lockingClause) {
    this.scriptSuffix = scriptSuffix;
    this.lockingClause = lockingClause;
  }

  /**
   * Returns the dialect of a connection. The drivers need no round trip for this.
   *
   * @throws SQLFeatureNotSupportedException if the database is not supported
   */
  static Dialect of(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    return switch (product) {
      case "PostgreSQL" -> POSTGRESQL;
      case "SQLite" -> SQLITE;
      case "MariaDB", "MySQL" -> MYSQL;
      case "H2" -> H2;
      default ->
          throw new SQLFeatureNotSupportedException(
              "No guard for "
                  + product
                  + ": the supported databases are PostgreSQL, MariaDB, MySQL, H2 and SQLite");
    };
  }

  /**
   * Locks the row, creating it if necessary, and stores the checked token if that is higher than
   * the stored one.
   *
   * @return the stored token afterwards, which exceeds the checked token if that is stale
   */
  abstract long raiseToken(GuardRow row) throws SQLException;

  /**
   * Binds the resource name. The column is binary in databases whose collation can treat different
   * strings as equal.
   */
  void bind(PreparedStatement statement, int index, String resource) throws SQLException {
    if (this == MYSQL || this == H2) {
      statement.setBytes(index, resource.getBytes(StandardCharsets.UTF_8));
    } else {
      statement.setString(index, resource);
    }
  }

  /** The suffix of a SELECT that must read and lock the latest committed row. */
  String lockingClause() {
    return lockingClause;
  }

  /** Returns the DDL of a guard table. */
  String createTable(String table) {
    String name = "guard-table-" + scriptSuffix + ".sql";
    try (InputStream in = Dialect.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException(name + " is missing");
      }
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return text.replace(JdbcGuard.DEFAULT_TABLE, table);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long raiseByUpsert(GuardRow row) throws SQLException {
    int updateCount =
        row.execute(
            "INSERT INTO "
                + row.table()
                + " AS g (resource, token, checks) VALUES (?, ?, 1) ON CONFLICT (resource)"
                + " DO UPDATE SET token = excluded.token, checks = g.checks + 1"
                + " WHERE g.token <= excluded.token",
            /* tokenParameterCount= */ 1);
    return updateCount == 1 ? row.token() : row.read().orElseThrow(Dialect::rowNotVisibleError);
  }

  /**
   * Maps MariaDB's snapshot conflict to SQLState 40001, which callers retry. Returns other errors
   * unchanged.
   */
  static SQLException translate(SQLException error) {
    if (error.getErrorCode() == MARIADB_RECORD_CHANGED && "HY000".equals(error.getSQLState())) {
      return new SQLTransactionRollbackException(
          error.getMessage(), SERIALIZATION_FAILURE, error.getErrorCode(), error);
    }
    return error;
  }

  /**
   * The error for a row that should exist but cannot be read, because the transaction's snapshot
   * hides a concurrent commit.
   */
  private static SQLTransactionRollbackException rowNotVisibleError() {
    return new SQLTransactionRollbackException(
        "Another transaction has changed the guard's row; run this transaction again",
        SERIALIZATION_FAILURE);
  }
}
