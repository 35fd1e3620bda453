package dev.holdfast.jdbc.fence;

import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The server settings that a fenced transaction changes on the application's connection. */
public final class FenceSettings {

  private static final Pattern MARIADB_VERSION =
      Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+)(?:-\\d+)?-MariaDB");

  /**
   * The first patch release with innodb_snapshot_isolation, by MariaDB series (1006 is 10.6). All
   * releases from 11.5 have it.
   */
  private static final Map<Integer, Integer> FIRST_PATCH_WITH_SNAPSHOT_ISOLATION =
      Map.of(1006, 18, 1011, 8, 1100, 6, 1101, 5, 1102, 4, 1104, 2);

  private FenceSettings() {}

  /**
   * Makes the server end the session if the open transaction stays idle. A shorter timeout is kept.
   * On PostgreSQL the setting ends with the transaction, so it is safe behind a pooler.
   *
   * @return the session's previous timeout in seconds, if it has to be restored
   */
  public static OptionalLong limitIdleTime(Connection connection, Duration idle)
      throws SQLException {
    if (Dialect.of(connection) == Dialect.POSTGRESQL) {
      // FOR UPDATE locks nothing here. It makes Pgpool-II keep the transaction on the primary.
      execute(
          connection,
          ("SELECT CASE WHEN current_setting('%1$s')::interval NOT BETWEEN '1ms' AND '%2$sms'"
                  + " THEN set_config('%1$s', '%2$s', true) END FOR UPDATE")
              .formatted("idle_in_transaction_session_timeout", Math.max(1, idle.toMillis())));
      return OptionalLong.empty();
    }
    long previous = Long.parseLong(new Sql(connection).queryString("SELECT @@wait_timeout"));
    if (previous <= seconds(idle)) {
      return OptionalLong.empty();
    }
    execute(connection, "SET SESSION wait_timeout = " + seconds(idle));
    return OptionalLong.of(previous);
  }

  /** Undoes {@link #limitIdleTime}. It never lowers the timeout, so fences may end in any order. */
  public static void restoreIdleTime(Connection connection, long previous) throws SQLException {
    execute(
        connection,
        "SET SESSION wait_timeout = CAST(GREATEST(@@wait_timeout, %s) AS UNSIGNED)"
            .formatted(previous));
  }

  /** Lets a locking read see a row that has changed since the transaction's snapshot. */
  static String withoutSnapshotIsolation(Connection connection, String query) throws SQLException {
    return hasSnapshotIsolation(connection.getMetaData().getDatabaseProductVersion())
        ? "SET STATEMENT innodb_snapshot_isolation = OFF FOR " + query
        : query;
  }

  static boolean hasSnapshotIsolation(String serverVersion) {
    Matcher version = MARIADB_VERSION.matcher(serverVersion);
    if (!version.find()) {
      return false;
    }
    int series = 100 * Integer.parseInt(version.group(1)) + Integer.parseInt(version.group(2));
    return series >= 1105
        || Integer.parseInt(version.group(3))
            >= FIRST_PATCH_WITH_SNAPSHOT_ISOLATION.getOrDefault(series, Integer.MAX_VALUE);
  }

  /** Rounds up to whole seconds. */
  static int seconds(Duration duration) {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(1, duration.plusMillis(999).toSeconds()));
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
