package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.SQLException;

/** Restores a connection's setting at the end of a try-with-resources block. */
@FunctionalInterface
public interface SqlReset extends AutoCloseable {

  SqlReset NONE = () -> {};

  /** Turns auto-commit on or off until the result is closed. */
  static SqlReset autoCommit(Connection connection, boolean on) throws SQLException {
    if (connection.getAutoCommit() == on) {
      return NONE;
    }
    connection.setAutoCommit(on);
    return () -> connection.setAutoCommit(!on);
  }

  @Override
  void close() throws SQLException;
}
