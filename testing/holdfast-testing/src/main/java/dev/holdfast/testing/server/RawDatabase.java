package dev.holdfast.testing.server;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;

/**
 * Direct access to a database of a {@link DatabaseServer}. Each call opens its own connection.
 *
 * @param url a JDBC URL of the same form as {@link DatabaseServer#jdbcUrl}
 */
public record RawDatabase(String url) {

  /** Another database of the same server. Connecting does not create it. */
  public RawDatabase named(String database) {
    return new RawDatabase(urlOf(database).replace("&createDatabaseIfNotExist=true", ""));
  }

  /** The same database, for another user. */
  public RawDatabase as(String user) {
    return new RawDatabase(url.replaceFirst("user=\\w+", "user=" + user));
  }

  /** The same database, on a replica or behind a proxy. */
  public RawDatabase onPort(int port) {
    return new RawDatabase(url.replaceFirst(":\\d+/", ":" + port + "/"));
  }

  /** Creates an empty database on the same server. */
  public RawDatabase createDatabase(String name) {
    execute("CREATE DATABASE " + name);
    return named(name);
  }

  /** Creates an empty schema, which on PostgreSQL costs much less than a database. */
  public RawDatabase createSchema(String name) {
    execute("CREATE SCHEMA " + name);
    return new RawDatabase(isPostgresql() ? url + "&currentSchema=" + name : urlOf(name));
  }

  /** Whether a statement anywhere on the server waits for a row. */
  public boolean hasRowWaiter() {
    String waiters =
        isPostgresql()
            ? "SELECT 1 FROM pg_locks WHERE NOT granted AND locktype <> 'advisory'"
            : "SHOW GLOBAL STATUS WHERE Variable_name = 'Innodb_row_lock_current_waits' AND Value > 0";
    return !query(waiters).isEmpty();
  }

  /** Runs the statements in order, with auto-commit. */
  public void execute(String... statements) {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the first value of the result, or an empty string if there is none. */
  public String query(String sql) {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      return rows.next() ? Objects.toString(rows.getString(1), "") : "";
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private String urlOf(String database) {
    return url.replaceFirst("/\\w*\\?", "/" + database + "?");
  }

  private boolean isPostgresql() {
    return url.startsWith("jdbc:postgresql:");
  }
}
