package dev.holdfast.demo.worker;

import dev.holdfast.guard.jdbc.JdbcGuard;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * The protected resource: a counter in a database, which workers read and later write back
 * incremented. Not thread-safe.
 *
 * <p>If {@code guarded}, each transaction first checks the lease's fencing token with {@link
 * JdbcGuard}. Once a holder has read the counter, writes with older tokens are therefore rejected.
 */
final class Counter implements AutoCloseable {

  private final Connection connection;
  private final boolean guarded;
  private final String worker;
  private final String resource;
  private final JdbcGuard guard = JdbcGuard.create();

  Counter(WorkerOptions options) throws SQLException {
    connection = DriverManager.getConnection(options.database());
    connection.setAutoCommit(false);
    guarded = options.guarded() && !options.naive();
    worker = options.name();
    resource = options.lock();
  }

  long read(long token) throws SQLException {
    return transaction(
        token,
        () -> {
          try (Statement statement = connection.createStatement();
              ResultSet row = statement.executeQuery("SELECT amount FROM counter")) {
            row.next();
            return row.getLong(1);
          }
        });
  }

  /** Writes the incremented value, and returns the write's sequence number. */
  long write(long token, long readValue) throws SQLException {
    return transaction(
        token,
        () -> {
          try (PreparedStatement update =
                  connection.prepareStatement("UPDATE counter SET amount = ?");
              PreparedStatement insert =
                  connection.prepareStatement(
                      "INSERT INTO history (worker, token, was, became) VALUES (?, ?, ?, ?)",
                      Statement.RETURN_GENERATED_KEYS)) {
            update.setLong(1, readValue + 1);
            update.executeUpdate();
            insert.setString(1, worker);
            insert.setLong(2, token);
            insert.setLong(3, readValue);
            insert.setLong(4, readValue + 1);
            insert.executeUpdate();
            try (ResultSet keys = insert.getGeneratedKeys()) {
              keys.next();
              return keys.getLong(1);
            }
          }
        });
  }

  private interface TransactionBody {
    long execute() throws SQLException;
  }

  private long transaction(long token, TransactionBody body) throws SQLException {
    boolean committed = false;
    try {
      if (guarded) {
        guard.check(connection, resource, token);
      }
      long result = body.execute();
      connection.commit();
      committed = true;
      return result;
    } finally {
      if (!committed) {
        connection.rollback();
      }
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
