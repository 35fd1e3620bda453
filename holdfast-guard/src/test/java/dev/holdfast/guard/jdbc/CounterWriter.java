package dev.holdfast.guard.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Increments a counter by read-modify-write, after a {@link JdbcGuard} has checked the fencing
 * token. In the same transaction, it appends the new value and its token to a history table.
 *
 * <p>In that history, consecutive values show that no update was lost, and non-decreasing tokens
 * show that no stale holder wrote. The tables have no constraints, so without the guard every write
 * would commit.
 */
public final class CounterWriter {

  private final JdbcGuard guard;
  private final String resource;

  public CounterWriter(JdbcGuard guard, String resource) {
    this.guard = guard;
    this.resource = resource;
  }

  /** A row of the history table. */
  public record Entry(long value, long token) {}

  static void createTables(GuardDatabase database) throws SQLException {
    String name = "VARCHAR(200) NOT NULL";
    database.execute("CREATE TABLE IF NOT EXISTS counter (resource " + name + ", n BIGINT)");
    database.execute(
        "CREATE TABLE IF NOT EXISTS history (resource " + name + ", n BIGINT, token BIGINT)");
  }

  /** Creates the counter row. */
  public static void create(GuardDatabase database, String resource) throws SQLException {
    createTables(database);
    database.execute("INSERT INTO counter (resource, n) VALUES ('" + resource + "', 0)");
  }

  /** Checks the token, then reads the counter. */
  public long read(Connection connection, long token) throws SQLException {
    guard.check(connection, resource, token);
    return readUnguarded(connection);
  }

  public long readUnguarded(Connection connection) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement("SELECT n FROM counter WHERE resource = ?")) {
      select.setString(1, resource);
      try (ResultSet rows = select.executeQuery()) {
        rows.next();
        return rows.getLong(1);
      }
    }
  }

  /** Writes {@code previousValue + 1} and appends it to the history. Does not commit. */
  public void write(Connection connection, long token, long previousValue) throws SQLException {
    try (PreparedStatement update =
            connection.prepareStatement("UPDATE counter SET n = ? WHERE resource = ?");
        PreparedStatement insert =
            connection.prepareStatement(
                "INSERT INTO history (n, token, resource) VALUES (?, ?, ?)")) {
      update.setLong(1, previousValue + 1);
      update.setString(2, resource);
      update.executeUpdate();
      insert.setLong(1, previousValue + 1);
      insert.setLong(2, token);
      insert.setString(3, resource);
      insert.executeUpdate();
    }
  }

  /** Returns the whole history, ordered by value and then by token. */
  public List<Entry> history(GuardDatabase database) throws SQLException {
    try (Connection connection = database.connect();
        PreparedStatement select =
            connection.prepareStatement(
                "SELECT n, token FROM history WHERE resource = ? ORDER BY n, token")) {
      select.setString(1, resource);
      List<Entry> entries = new ArrayList<>();
      try (ResultSet rows = select.executeQuery()) {
        while (rows.next()) {
          entries.add(new Entry(rows.getLong(1), rows.getLong(2)));
        }
      }
      return entries;
    }
  }

  /**
   * Returns the lost updates and stale writes in a history, given the counter's final {@code
   * value}.
   */
  public static List<String> violations(List<Entry> history, long value) {
    List<String> violations = new ArrayList<>();
    long highestToken = 0;
    for (int i = 0; i < history.size(); i++) {
      Entry entry = history.get(i);
      if (entry.value() != i + 1) {
        violations.add("lost update: entry " + (i + 1) + " is " + entry);
      }
      if (entry.token() < highestToken) {
        violations.add("stale write: " + entry + " after token " + highestToken);
      }
      highestToken = Math.max(highestToken, entry.token());
    }
    if (value != history.size()) {
      violations.add("lost update: the value is " + value + " after " + history.size() + " writes");
    }
    return violations;
  }
}
