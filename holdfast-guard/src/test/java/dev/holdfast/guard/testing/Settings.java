package dev.holdfast.guard.testing;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads the settings that an application's statement can depend on. */
final class Settings {

  static final String SEARCH_PATH = "search_path";
  static final String READ_ONLY = "transaction_read_only";

  private Settings() {}

  /** Pass a connection beneath Holdfast's proxy, which must not see this query. */
  static Map<String, String> of(Connection connection, Database database) throws SQLException {
    List<String> names = names(database);
    String column = database.isPostgresql() ? "coalesce(current_setting('%s', true), '')" : "%s";
    String query =
        names.stream().map(column::formatted).collect(Collectors.joining(", ", "SELECT ", ""));
    try (Statement statement = connection.createStatement()) {
      // A default fetch size would open a cursor.
      statement.setFetchSize(0);
      try (ResultSet row = statement.executeQuery(query)) {
        row.next();
        Map<String, String> settings = new TreeMap<>();
        for (int i = 0; i < names.size(); i++) {
          settings.put(names.get(i), String.valueOf(row.getString(i + 1)));
        }
        return settings;
      }
    }
  }

  /** Omits the idle timeouts, which fencing sets on purpose. */
  private static List<String> names(Database database) {
    if (database.isPostgresql()) {
      return List.of(
          "app.tenant",
          SEARCH_PATH,
          "lock_timeout",
          "statement_timeout",
          "transaction_isolation",
          READ_ONLY);
    }
    String isolation = database == Database.MYSQL ? "@@transaction_isolation" : "@@tx_isolation";
    return List.of("@tenant", "database()", "@@innodb_lock_wait_timeout", isolation);
  }
}
