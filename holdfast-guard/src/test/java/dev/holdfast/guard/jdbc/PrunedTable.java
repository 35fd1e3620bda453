package dev.holdfast.guard.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.testing.SpyDataSource;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;

/** A guard table of one test, whose rows the test can make old. */
public final class PrunedTable implements AutoCloseable {

  static final Duration WEEK = Duration.ofDays(7);

  public final JdbcGuard guard;
  final GuardDatabase database;
  final String name;
  final String notes;
  final HikariDataSource pool = new HikariDataSource();
  final JdbcTemplate admin = new JdbcTemplate(pool);

  public PrunedTable(GuardDatabase database) throws SQLException {
    this(database, GuardDatabase.uniqueName("pruned"));
  }

  PrunedTable(GuardDatabase database, String name) throws SQLException {
    this.database = database;
    this.name = name;
    this.notes = name + "_seen";
    this.guard = JdbcGuard.inTable(name);
    pool.setJdbcUrl(database.url());
    pool.setMinimumIdle(0);
    try (Connection connection = pool.getConnection()) {
      guard.createTable(connection);
    }
  }

  /** Adds rows with the token 5, whose names are the prefix and a number. */
  void fill(String prefix, int count) {
    for (int start = 0; start < count; start += 500) {
      List<Object> keys = new ArrayList<>();
      for (int i = start; i < Math.min(count, start + 500); i++) {
        keys.add(key(prefix + i));
      }
      String values = String.join(", ", Collections.nCopies(keys.size(), "(?, 5, 2)"));
      admin.update("INSERT INTO " + name + " VALUES " + values, keys.toArray());
    }
  }

  Object key(String resource) {
    return database == GuardDatabase.POSTGRESQL || database == GuardDatabase.SQLITE
        ? resource
        : resource.getBytes(StandardCharsets.UTF_8);
  }

  /** Commits a check of the token. */
  void write(String resource, long token) throws SQLException {
    try (Connection connection = database.begin()) {
      guard.check(connection, resource, token);
      connection.commit();
    }
  }

  public long prune() throws SQLException {
    return guard.prune(pool, WEEK);
  }

  /** Notes all rows, and moves the notes back by more than a week. */
  public void age() throws SQLException {
    guard.prune(pool, WEEK.multipliedBy(1000));
    moveNotesBack(WEEK.plusMinutes(1));
  }

  void moveNotesBack(Duration time) {
    admin.update("UPDATE " + notes + " SET seen_at = seen_at - ?", time.toSeconds());
  }

  /** A data source that runs the action before each statement that contains the text. */
  SpyDataSource before(String text, FencedDatabase.Action<RuntimeException> action) {
    SpyDataSource spy = new SpyDataSource(database.url());
    spy.listener =
        (sql, connection) -> {
          if (sql.contains(text)) {
            action.run(connection);
          }
        };
    return spy;
  }

  /** A text that only the statement which deletes guard rows contains. */
  String deletion() {
    return database == GuardDatabase.SQLITE ? "CROSS JOIN" : "SKIP LOCKED";
  }

  int rowCount() {
    return count(name);
  }

  int count(String table) {
    return admin.queryForObject("SELECT COUNT(*) FROM " + table, Integer.class);
  }

  @Override
  public void close() {
    pool.close();
  }
}
