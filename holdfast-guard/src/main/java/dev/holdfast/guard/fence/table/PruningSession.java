package dev.holdfast.guard.fence.table;

import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.SqlTransactions;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs each statement as a transaction of its own, in one round trip, so that a paused client holds
 * no lock. The connection must have auto-commit on. Confined to one thread.
 */
final class PruningSession {

  /** Maps the current row of a result. */
  interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private interface ResultReader<T> {
    T read(PreparedStatement executed) throws SQLException;
  }

  /** A query may have to pass millions of deleted rows that the server has not removed yet. */
  private static final int TIMEOUT_SECONDS = 60;

  private static final int MAX_ATTEMPTS = 10;

  private final Connection connection;
  private final SqlDialect dialect;
  private final List<String> begin;

  PruningSession(Connection connection, SqlDialect dialect) {
    this.connection = connection;
    this.dialect = dialect;
    this.begin = dialect.pruning().begin();
  }

  /** At a higher level, InnoDB locks the gaps into which fenced calls insert new names. */
  SqlReset readCommitted() throws SQLException {
    if (!begin.isEmpty()) {
      return SqlReset.NONE;
    }
    int level = connection.getTransactionIsolation();
    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    return () -> connection.setTransactionIsolation(level);
  }

  <T> List<T> query(String sql, List<?> arguments, RowReader<T> reader) throws SQLException {
    return run(
        sql,
        arguments,
        executed -> {
          List<T> rows = new ArrayList<>();
          try (ResultSet result = executed.getResultSet()) {
            while (result.next()) {
              rows.add(reader.read(result));
            }
          }
          return rows;
        });
  }

  /** Returns the update count. */
  int update(String sql, List<?> arguments) throws SQLException {
    return run(sql, arguments, PreparedStatement::getUpdateCount);
  }

  /** Repeats a statement that has collided with another pruner's. */
  private <T> T run(String sql, List<?> arguments, ResultReader<T> reader) throws SQLException {
    for (int attempt = 1; ; attempt++) {
      try {
        return runOnce(sql, arguments, reader);
      } catch (SQLException error) {
        rollBack(error);
        if (attempt == MAX_ATTEMPTS
            || !(SqlDialect.isConflict(error) || dialect.isLostInsertRace(error))) {
          throw error;
        }
      }
    }
  }

  private <T> T runOnce(String sql, List<?> arguments, ResultReader<T> reader) throws SQLException {
    String text = begin.isEmpty() ? sql : String.join("; ", begin) + "; " + sql + "; COMMIT";
    try (PreparedStatement statement = connection.prepareStatement(text);
        SqlReset _ = limitTime(statement)) {
      statement.setFetchSize(0);
      statement.setMaxRows(0);
      for (int i = 0; i < arguments.size(); i++) {
        statement.setObject(i + 1, arguments.get(i));
      }
      statement.execute();
      for (int i = 0; i < begin.size(); i++) {
        statement.getMoreResults();
      }
      return reader.read(statement);
    }
  }

  /** H2 keeps a statement's timeout for the whole session. */
  private static SqlReset limitTime(PreparedStatement statement) throws SQLException {
    int before = statement.getQueryTimeout();
    statement.setQueryTimeout(TIMEOUT_SECONDS);
    return () -> statement.setQueryTimeout(before);
  }

  /** An error makes the server skip the COMMIT. */
  private void rollBack(SQLException error) {
    try {
      if (!begin.isEmpty()) {
        SqlTransactions.execute(connection, "ROLLBACK");
      }
    } catch (SQLException failure) {
      error.addSuppressed(failure);
    }
  }
}
