package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import org.jspecify.annotations.Nullable;

/**
 * A savepoint around Holdfast's own statements in the application's transaction. Closing it undoes
 * them unless they are kept. Confined to the connection's thread.
 */
public final class SqlSavepoint implements AutoCloseable {

  private static final String NAME = "holdfast_kept";

  private final Connection connection;

  /** Null if it was set in SQL. */
  private final @Nullable Savepoint handle;

  private boolean kept;

  private SqlSavepoint(Connection connection, @Nullable Savepoint handle) {
    this.connection = connection;
    this.handle = handle;
  }

  /** XA connections refuse the JDBC method, and SQL firewalls the statement. */
  public static SqlSavepoint set(Connection connection) throws SQLException {
    try {
      SqlTransactions.execute(connection, "SAVEPOINT " + NAME);
      return new SqlSavepoint(connection, null);
    } catch (SQLException error) {
      if (error.getSQLState() != null) {
        throw error;
      }
      return new SqlSavepoint(connection, connection.setSavepoint(NAME));
    }
  }

  public void keep() {
    kept = true;
  }

  @Override
  public void close() throws SQLException {
    if (handle == null) {
      if (!kept) {
        SqlTransactions.execute(connection, "ROLLBACK TO SAVEPOINT " + NAME);
      }
      SqlTransactions.execute(connection, "RELEASE SAVEPOINT " + NAME);
    } else {
      if (!kept) {
        connection.rollback(handle);
      }
      connection.releaseSavepoint(handle);
    }
  }
}
