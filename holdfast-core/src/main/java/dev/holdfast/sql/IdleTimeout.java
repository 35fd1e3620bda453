package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** Makes the server end a session whose transaction stays idle, and so release its row locks. */
public final class IdleTimeout {

  // FOR UPDATE, and the absence of a WHERE clause, suit Pgpool-II and Druid's firewall.
  private static final String POSTGRESQL =
      "SELECT CASE WHEN current_setting('%1$s')::interval NOT BETWEEN '1ms' AND '%2$sms'"
          + " THEN set_config('%1$s', '%2$s', true) END IS NULL FOR UPDATE";

  // The casts are needed because MySQL computes a decimal here, which the variable rejects.
  private static final String LOWER =
      "@holdfast_%1$s = COALESCE(@holdfast_%1$s, @@%1$s),"
          + " SESSION %1$s = CAST(LEAST(@@%1$s, %2$s) AS UNSIGNED)";
  private static final String RESTORE =
      "SESSION %1$s = CAST(COALESCE(@holdfast_%1$s, @@%1$s) AS UNSIGNED), @holdfast_%1$s = NULL";

  private IdleTimeout() {}

  /**
   * Adds the statement that sets the timeout. A shorter one is kept. On PostgreSQL, it ends with
   * the transaction, so it is safe behind a pooler. H2 and SQLite have none.
   */
  public static void limit(SqlBatch batch, Duration idle) {
    if (batch.dialect() == SqlDialect.POSTGRESQL) {
      batch.execute(
          POSTGRESQL.formatted("idle_in_transaction_session_timeout", SqlDialect.millis(idle)));
    } else if (batch.dialect().isInnoDb()) {
      batch.execute(set(batch.dialect(), LOWER, SqlDialect.seconds(idle)));
    }
  }

  /** Undoes {@link #limit} where it outlasts the transaction. Idempotent. */
  public static void restore(Connection connection, SqlDialect dialect) throws SQLException {
    if (dialect.isInnoDb()) {
      try (Statement statement = connection.createStatement()) {
        statement.execute(set(dialect, RESTORE, 0));
      }
    }
  }

  private static String set(SqlDialect dialect, String assignment, int seconds) {
    // In a transaction, each of MariaDB's own variables overrides wait_timeout unless it is zero.
    List<String> variables =
        dialect == SqlDialect.MYSQL
            ? List.of("wait_timeout")
            : List.of(
                "wait_timeout",
                "idle_transaction_timeout",
                "idle_write_transaction_timeout",
                "idle_readonly_transaction_timeout");
    return variables.stream()
        .map(name -> assignment.formatted(name, seconds))
        .collect(Collectors.joining(", ", "SET ", ""));
  }
}
