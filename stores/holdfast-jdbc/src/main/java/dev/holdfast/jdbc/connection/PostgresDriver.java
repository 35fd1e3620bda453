package dev.holdfast.jdbc.connection;

import dev.holdfast.jdbc.table.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** The uses of the PostgreSQL driver's own API. Check {@link #isUsedBy} before the others. */
final class PostgresDriver {

  private PostgresDriver() {}

  static boolean isUsedBy(Connection connection) throws SQLException {
    try {
      return connection.isWrapperFor(PGConnection.class);
    } catch (NoClassDefFoundError anotherDriver) {
      return false;
    }
  }

  /** A pooler such as PgBouncer announces a process id of its own when a client connects. */
  static boolean isBehindPooler(Sql sql) throws SQLException {
    int announced = sql.connection().unwrap(PGConnection.class).getBackendPID();
    return !sql.queryString("SELECT pg_backend_pid()").equals(Integer.toString(announced));
  }

  /**
   * Needed behind a pooler, which may send a statement to a server connection that has not prepared
   * it.
   */
  static void disableNamedStatements(Connection connection) throws SQLException {
    connection.unwrap(PGConnection.class).setPrepareThreshold(0);
  }

  /** Waits for notifications and returns their payloads; none after the timeout. */
  static List<String> awaitNotifications(Connection connection, Duration timeout)
      throws SQLException {
    PGNotification[] received =
        connection.unwrap(PGConnection.class).getNotifications(Math.toIntExact(timeout.toMillis()));
    return received == null
        ? List.of()
        : Arrays.stream(received).map(PGNotification::getParameter).toList();
  }
}
