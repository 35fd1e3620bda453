package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Inspects and ends a connection's transaction without relying on the wrappers around the driver,
 * which may ignore {@code commit} and {@code rollback}. Auto-commit must be off.
 */
public final class SqlTransactions {

  /** What the server has said about the session in its last response. */
  public enum Status {
    IDLE,
    IN_TRANSACTION,
    /** The driver's own connection is out of reach. */
    UNKNOWN
  }

  private static final List<String> DRIVER_CONNECTIONS =
      List.of(
          "org.postgresql.PGConnection",
          "org.mariadb.jdbc.Connection",
          "com.mysql.cj.jdbc.JdbcConnection");

  private SqlTransactions() {}

  /** Commits a transaction that contains only Holdfast's statements. */
  public static void commit(Connection connection, SqlDialect dialect) throws SQLException {
    Connection driver = dialect.driverThatEnds(connection);
    if (driver == null) {
      execute(connection, "COMMIT");
    } else {
      driver.commit();
    }
  }

  public static void rollBack(Connection connection, SqlDialect dialect) throws SQLException {
    Connection driver = dialect.driverThatEnds(connection);
    if (driver == null) {
      execute(connection, "ROLLBACK");
    } else {
      driver.rollback();
    }
  }

  /** Ends the session beneath the wrappers. Agroal's own abort only detaches its handle. */
  public static void abort(Connection connection) throws SQLException {
    for (String name : DRIVER_CONNECTIONS) {
      Connection driver = unwrap(connection, findClass(name));
      if (driver != null) {
        driver.abort(Runnable::run);
        if (!driver.isClosed()) {
          // With a failover URL, MariaDB's driver would reconnect.
          driver.close();
        }
        return;
      }
    }
    connection.unwrap(Connection.class).abort(Runnable::run);
  }

  /** Returns the driver's own connection, or null if that is out of reach. */
  static @Nullable Connection unwrap(Connection connection, @Nullable Class<?> type)
      throws SQLException {
    return type != null
            && connection.isWrapperFor(type)
            && connection.unwrap(type) instanceof Connection driver
        ? driver
        : null;
  }

  /** Sends a statement that servers need not be able to prepare. */
  public static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      // With useCursorFetch and a default fetch size, MySQL's driver would prepare it.
      statement.setFetchSize(0);
      statement.execute(sql);
    }
  }

  /** Creates a statement whose queries return all rows at once, whatever the driver's defaults. */
  public static Statement createStatement(Connection connection) throws SQLException {
    Statement statement = connection.createStatement();
    statement.setFetchSize(0);
    statement.setMaxRows(0);
    return statement;
  }

  /** Takes no round trip, and needs no metadata. Only PostgreSQL's driver can tell. */
  public static Status status(Connection connection) throws SQLException {
    return PostgresqlDialect.status(connection);
  }

  /**
   * PostgreSQL's own connection, if no transaction is open on it. Switching its auto-commit then
   * sends nothing, and no wrapper notices. Null in all other cases.
   */
  public static @Nullable Connection idleDriver(Connection connection) throws SQLException {
    return status(connection) == Status.IDLE
        ? PostgresqlDialect.INSTANCE.driverThatEnds(connection)
        : null;
  }

  /** Calls a getter of the driver's own connection. Returns null if that is out of reach. */
  static @Nullable Object askDriver(Connection connection, @Nullable Class<?> type, String getter)
      throws SQLException {
    try {
      return type != null && connection.isWrapperFor(type)
          ? type.getMethod(getter).invoke(connection.unwrap(type))
          : null;
    } catch (ReflectiveOperationException otherVersion) {
      return null;
    }
  }

  static @Nullable Class<?> findClass(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException absent) {
      return null;
    }
  }
}
