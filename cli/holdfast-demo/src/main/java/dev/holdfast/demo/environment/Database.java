package dev.holdfast.demo.environment;

import dev.holdfast.guard.jdbc.JdbcGuard;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.h2.tools.Server;

/**
 * An in-memory H2 database with the counter that a demo's workers increment under the lock, served
 * on the loopback address. It requires a password, and clients cannot create other databases.
 */
public final class Database implements AutoCloseable {

  private static final String SCHEMA =
      """
      CREATE TABLE counter (amount BIGINT NOT NULL);
      INSERT INTO counter VALUES (0);
      CREATE TABLE history (
        number BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
        worker VARCHAR(40) NOT NULL,
        token BIGINT NOT NULL,
        was BIGINT NOT NULL,
        became BIGINT NOT NULL);
      """;

  private final Connection connection;
  private final Server server;
  private final String uri;

  private Database(Connection connection, Server server, String uri) {
    this.connection = connection;
    this.server = server;
    this.uri = uri;
  }

  static Database start(String name, String password) throws SQLException {
    System.setProperty("h2.bindAddress", "127.0.0.1");
    String login = ";USER=demo;PASSWORD=" + password;
    Connection connection = DriverManager.getConnection("jdbc:h2:mem:" + name + login);
    boolean complete = false;
    try {
      JdbcGuard.create().createTable(connection);
      try (Statement statement = connection.createStatement()) {
        statement.execute(SCHEMA);
      }
      Server server = Server.createTcpServer("-tcpPort", "0", "-tcpDaemon").start();
      complete = true;
      String uri = "jdbc:h2:tcp://127.0.0.1:%d/mem:%s%s".formatted(server.getPort(), name, login);
      return new Database(connection, server, uri);
    } finally {
      if (!complete) {
        connection.close();
      }
    }
  }

  /** The JDBC URL for workers, including the password. */
  String uri() {
    return uri;
  }

  /** Returns all writes in commit order, and the final counter value. */
  public WriteHistory history() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      List<WriteHistory.Write> writes = new ArrayList<>();
      try (ResultSet rows = statement.executeQuery("SELECT * FROM history ORDER BY number")) {
        while (rows.next()) {
          writes.add(
              new WriteHistory.Write(
                  rows.getLong("number"),
                  rows.getString("worker"),
                  rows.getLong("token"),
                  rows.getLong("was"),
                  rows.getLong("became")));
        }
      }
      try (ResultSet row = statement.executeQuery("SELECT amount FROM counter")) {
        row.next();
        return new WriteHistory(writes, row.getLong(1));
      }
    }
  }

  @Override
  public void close() throws SQLException {
    server.stop();
    connection.close();
  }
}
