package dev.holdfast.verification.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.jdbc.JdbcLocks;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * A database server with the SQL store's tables, and a direct connection to it. Not thread-safe.
 */
public final class LockDatabase implements AutoCloseable {

  private static final int NETWORK_TIMEOUT_MILLIS = 60_000;

  /**
   * A row of the resource table, which stores locks, semaphores and latches.
   *
   * @param name a letter for the kind of resource (such as L for a lock), followed by its name
   * @param state empty if the resource is unused
   */
  public record Resource(String name, String state) {

    /**
     * Lists the row's holders, waiters and latch subscriptions, each as the resource name followed
     * by the request id.
     */
    public List<String> entries() {
      return state
          .lines()
          .filter(line -> line.contains(" session="))
          .map(line -> name + " " + line.substring(0, line.indexOf(' ')))
          .toList();
    }
  }

  private interface RowMapper<T> {
    T map(ResultSet row) throws SQLException;
  }

  private final DatabaseServer server;
  private Connection connection;

  /** Creates the tables. Closing this instance also closes the server. */
  public LockDatabase(DatabaseServer server) {
    this.server = server;
    try {
      connection = connect();
      JdbcLocks.createTables(connection);
    } catch (SQLException e) {
      server.close();
      throw new IllegalStateException("Could not create the lock tables", e);
    }
  }

  private Connection connect() throws SQLException {
    Connection opened = DriverManager.getConnection(server.jdbcUrl());
    opened.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
    return opened;
  }

  public DatabaseServer server() {
    return server;
  }

  public boolean isPostgres() {
    return server.program() == DatabaseProgram.POSTGRESQL;
  }

  /** The store's address, without options, at the port of the server or of a pooler. */
  public String uri(int port) {
    return isPostgres()
        ? "postgresql://holdfast@127.0.0.1:" + port + "/postgres"
        : "mariadb://root@127.0.0.1:" + port + "/holdfast";
  }

  /** Restarts the server after a crash, and waits until it has recovered. */
  void restart() {
    server.restart();
    try {
      connection.close();
      connection = connect();
    } catch (SQLException e) {
      throw new IllegalStateException("Could not reconnect after the restart", e);
    }
  }

  /** Runs a statement that has no result. */
  public void execute(String sql) {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException("Failed: " + sql, e);
    }
  }

  /** Returns the first column of a query. */
  public List<Long> numbers(String sql) {
    return query(sql, row -> row.getLong(1));
  }

  /** The ids in the session table. */
  public List<String> sessions() {
    return query(
        "SELECT id FROM holdfast_session WHERE id < 'p'",
        row -> new String(row.getBytes(1), UTF_8));
  }

  /** The rows of the resource table that match a SQL condition. */
  public List<Resource> resources(String condition) {
    return query(
        "SELECT name, state FROM holdfast_resource WHERE " + condition,
        row ->
            new Resource(new String(row.getBytes(1), UTF_8), new String(row.getBytes(2), UTF_8)));
  }

  private <T> List<T> query(String sql, RowMapper<T> mapper) {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<T> mapped = new ArrayList<>();
      while (rows.next()) {
        mapped.add(mapper.map(rows));
      }
      return mapped;
    } catch (SQLException e) {
      throw new IllegalStateException("Failed: " + sql, e);
    }
  }

  @Override
  public void close() {
    try (server) {
      connection.close();
    } catch (SQLException e) {
      throw new IllegalStateException("Could not close the connection", e);
    }
  }
}
