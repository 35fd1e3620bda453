package dev.holdfast.guard.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.OptionalLong;

/**
 * One check of a fencing token against a resource's row in the guard table. The row stores the
 * highest token accepted for that resource.
 *
 * @param dialect the connection's dialect
 * @param connection a connection with an open transaction
 * @param table the guard table
 * @param resource the row's key
 * @param token the token to check
 */
record GuardRow(Dialect dialect, Connection connection, String table, String resource, long token) {

  /** The standard SQLState for a unique key violation, which H2 uses. */
  private static final String DUPLICATE_KEY = "23505";

  /**
   * Locks the row, stores the checked token if that is higher, and returns the stored token. See
   * {@link Dialect#raiseToken}.
   */
  long raiseToken() throws SQLException {
    return dialect.raiseToken(this);
  }

  /**
   * Runs a statement whose parameters are the resource, then the token {@code tokenParameterCount}
   * times. Returns the update count.
   */
  int execute(String sql, int tokenParameterCount) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      dialect.bind(statement, 1, resource);
      for (int i = 0; i < tokenParameterCount; i++) {
        statement.setLong(2 + i, token);
      }
      return statement.executeUpdate();
    } catch (SQLException e) {
      throw Dialect.translate(e);
    }
  }

  /** Inserts the row; returns false if it already exists. */
  boolean insert() throws SQLException {
    try {
      return execute("INSERT INTO " + table + " (resource, token, checks) VALUES (?, ?, 1)", 1)
          == 1;
    } catch (SQLException e) {
      if (DUPLICATE_KEY.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }

  /** Locks the latest committed row and returns its token. */
  OptionalLong read() throws SQLException {
    return read(dialect.lockingClause());
  }

  /** Returns the token visible to this transaction. */
  OptionalLong readWithoutLock() throws SQLException {
    return read("");
  }

  private OptionalLong read(String lockingClause) throws SQLException {
    String sql = "SELECT token FROM " + table + " WHERE resource = ?" + lockingClause;
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      dialect.bind(statement, 1, resource);
      try (ResultSet rows = statement.executeQuery()) {
        return rows.next() ? OptionalLong.of(rows.getLong(1)) : OptionalLong.empty();
      }
    } catch (SQLException e) {
      throw Dialect.translate(e);
    }
  }
}
