package dev.holdfast.jdbc.fence;

import dev.holdfast.jdbc.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The server settings that a fenced transaction changes on the application's connection. */
public final class FenceSettings {

  private static final Pattern MARIADB_VERSION =
      Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+)(?:-\\d+)?-MariaDB");

  /** The first release of each series that has innodb_snapshot_isolation; from 11.5, all have. */
  private static final Map<Integer, Integer> SNAPSHOT_ISOLATION_SINCE =
      Map.of(1006, 18, 1011, 8, 1100, 6, 1101, 5, 1102, 4, 1104, 2);

  private FenceSettings() {}

  /**
   * Makes the server end the session if the open transaction stays idle. A shorter timeout is kept.
   * On PostgreSQL the setting ends with the transaction, so it is safe behind a pooler.
   */
  public static void limitIdleTime(Connection connection, Duration idle) throws SQLException {
    execute(
        connection,
        Dialect.of(connection) == Dialect.POSTGRESQL
            ? ("SELECT set_config('%1$s', '%2$s', true)"
                    + " WHERE current_setting('%1$s')::interval NOT BETWEEN '1ms' AND '%2$sms'")
                .formatted("idle_in_transaction_session_timeout", Math.max(1, idle.toMillis()))
            : ("SET @holdfast_fence_timeout = @@wait_timeout,"
                    + " SESSION wait_timeout = CAST(LEAST(@@wait_timeout, %s) AS UNSIGNED)")
                .formatted(seconds(idle)));
  }

  /** Undoes {@link #limitIdleTime} after the transaction. */
  public static void restoreIdleTime(Connection connection) throws SQLException {
    if (Dialect.of(connection) == Dialect.MYSQL) {
      execute(connection, "SET SESSION wait_timeout = @holdfast_fence_timeout");
    }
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
            >= SNAPSHOT_ISOLATION_SINCE.getOrDefault(series, Integer.MAX_VALUE);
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
