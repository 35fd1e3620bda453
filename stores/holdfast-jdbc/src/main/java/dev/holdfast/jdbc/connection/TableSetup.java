package dev.holdfast.jdbc.connection;

import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.jdbc.table.UnusableDatabaseException;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.sql.RestoreTools;
import dev.holdfast.sql.SqlDialect;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Creates and verifies a client's tables without getting in the way of a restore. Thread-safe; runs
 * on the connecting threads.
 */
final class TableSetup {

  private static final Duration PATIENCE_MAX = Duration.ofSeconds(3);

  /** An SQLState that counts as an outage, so that waiters keep waiting. */
  private static final String NOT_READY = "55000";

  private final JdbcOptions options;
  private final TimeSource time;
  private final String creationAdvice;
  private final RestoreTools tools = new RestoreTools();

  TableSetup(JdbcOptions options, TimeSource time, String creationAdvice) {
    this.options = options;
    this.time = time;
    this.creationAdvice = creationAdvice;
  }

  /** How long to wait for a restore's next statement. If none comes, the call still succeeds. */
  Duration patience() {
    return Collections.min(
        List.of(
            PATIENCE_MAX, options.timeout().dividedBy(2), options.connectTimeout().dividedBy(2)));
  }

  /**
   * Returns whether it has created a table.
   *
   * @param known whether the client has used these tables before
   */
  boolean prepare(Tables tables, boolean known) throws SQLException {
    Schema schema = new Schema(tables);
    boolean created = staysIncomplete(tables, known) && options.createTables() && schema.create();
    try {
      schema.verifyTables(creationAdvice);
    } catch (SQLException error) {
      if (!(error instanceof UnusableDatabaseException || SqlDialect.isAccessError(error))) {
        throw error;
      }
      Optional<String> restore =
          isPostgres(tables)
              ? RestoreTools.running(tables.sql().connection(), known)
              : Optional.empty();
      if (restore.isPresent()) {
        throw new SQLException(restore.get() + ": " + error.getMessage(), NOT_READY);
      }
      // A restore may just have ended, or gone on to the second table.
      created |= staysIncomplete(tables, known) && options.createTables() && schema.create();
      schema.verifyTables(creationAdvice);
    }
    if (created || !known) {
      schema.acceptContents();
    }
    return created;
  }

  /** Returns whether a table is missing that no restore seems about to create. */
  private boolean staysIncomplete(Tables tables, boolean known) throws SQLException {
    long endNanos = time.nanos() + patience().toNanos();
    int previous = 0;
    while (true) {
      int missing = new Schema(tables).missingTables();
      if (missing == 0) {
        return false;
      }
      Optional<String> restore =
          isPostgres(tables)
              ? tools.creatingTables(tables.sql().connection(), known)
              : Optional.empty();
      // A dump of MariaDB or MySQL replaces one table at a time, whereas a cleanup drops both. The
      // two lookups are not atomic, so that must be seen twice.
      boolean mayBeReplaced = known && !isPostgres(tables) && (missing == 1 || previous != missing);
      boolean late = time.nanos() - endNanos >= 0;
      if (restore.isEmpty() && (late || !mayBeReplaced)) {
        return true;
      }
      if (late) {
        throw new SQLException(
            "the tables %s_* are missing, and %s"
                .formatted(options.names().prefix(), restore.orElseThrow()),
            NOT_READY);
      }
      previous = missing;
      tables.sql().queryString(isPostgres(tables) ? "SELECT pg_sleep(0.1)" : "SELECT SLEEP(0.02)");
    }
  }

  private static boolean isPostgres(Tables tables) {
    return tables.dialect() == Dialect.POSTGRESQL;
  }
}
