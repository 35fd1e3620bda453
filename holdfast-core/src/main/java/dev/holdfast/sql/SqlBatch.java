package dev.holdfast.sql;

import static dev.holdfast.sql.SqlDialect.H2;
import static dev.holdfast.sql.SqlDialect.MARIADB;
import static dev.holdfast.sql.SqlDialect.MYSQL;
import static dev.holdfast.sql.SqlDialect.POSTGRESQL;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Idempotent statements that are sent together: as one multi-statement string on PostgreSQL, and as
 * a compound statement on MariaDB. Elsewhere, each takes a round trip. The first error ends the
 * batch. Confined to the connection's thread.
 */
public final class SqlBatch {

  /** {@code ifSeveral} is the error for a second row; null to ignore further rows. */
  private record Step(
      String sql,
      boolean isQuery,
      @Nullable Consumer<long[]> result,
      List<Object> parameters,
      @Nullable String ifSeveral) {
    Step(String sql, boolean isQuery, @Nullable Consumer<long[]> result, List<Object> parameters) {
      this(sql, isQuery, result, parameters, null);
    }
  }

  /** Keeps the statement text and the drivers' buffers small under thousands of locks. */
  private static final int MAX_STEPS_PER_TRIP = 64;

  private static final Step COMMIT = new Step("COMMIT", false, null, List.of());
  private static final long[] NO_ROW = {};
  private static final String CARDINALITY_VIOLATION = "21000";

  private final Connection connection;
  private final SqlDialect dialect;
  private final boolean pipelined;
  private final List<Step> steps = new ArrayList<>();
  private @Nullable Duration lockWait;
  private @Nullable Duration queryTimeout;

  private SqlBatch(Connection connection, SqlDialect dialect, boolean pipelined) {
    this.connection = connection;
    this.dialect = dialect;
    this.pipelined = pipelined;
  }

  /**
   * Builds a batch and runs it. If something between here and the server refuses its syntax, as SQL
   * firewalls do, builds it again and sends plain statements one at a time.
   *
   * @param refused remembers such a refusal, so that later batches do not provoke it
   */
  public static void run(
      Connection connection, SqlDialect dialect, AtomicBoolean refused, Consumer<SqlBatch> builder)
      throws SQLException {
    boolean pipelined = (dialect == POSTGRESQL || dialect == MARIADB) && !refused.get();
    SqlBatch batch = new SqlBatch(connection, dialect, pipelined);
    builder.accept(batch);
    try {
      batch.send();
    } catch (SQLException error) {
      if (!pipelined || !isSyntaxRefusal(error)) {
        throw error;
      }
      // A wrapper's error may have had another cause, so remember it only if plain SQL succeeds.
      refused.compareAndSet(false, error.getSQLState() != null);
      run(connection, dialect, new AtomicBoolean(true), builder);
      refused.set(true);
    }
  }

  /** None of these errors ends a transaction unnoticed. A wrapper's own errors have no SQLState. */
  private static boolean isSyntaxRefusal(SQLException error) {
    return (error.getSQLState() == null && !(error.getCause() instanceof SQLException))
        || SqlDialect.hasState(error, "42601")
        // The driver's cleanupSavepoints option did not expect a commit inside an earlier batch.
        || SqlDialect.hasState(error, "3B001")
        || error.getErrorCode() == 1064
        || error.getErrorCode() == 1295;
  }

  public SqlDialect dialect() {
    return dialect;
  }

  /** If false, use only the most common syntax, because a wrapper may be parsing it. */
  public boolean isPipelined() {
    return pipelined;
  }

  /** Adds a statement whose result does not matter. */
  public void execute(String sql, Object... parameters) {
    steps.add(new Step(sql, false, null, List.of(parameters)));
  }

  /** Adds a write. {@code count} receives the update count as its only element. */
  public void update(String sql, Consumer<long[]> count, Object... parameters) {
    steps.add(new Step(sql, false, count, List.of(parameters)));
  }

  /** Adds a query. {@code row} receives the first row, if any, with 1 for true and 0 for NULL. */
  public void query(String sql, Consumer<long[]> row, Object... parameters) {
    steps.add(new Step(sql, true, row, List.of(parameters)));
  }

  /** Like {@link #query}, but a second row fails the batch with the given message. */
  public void queryUnique(
      String sql, String ifSeveral, Consumer<long[]> row, Object... parameters) {
    steps.add(new Step(sql, true, row, List.of(parameters), ifSeveral));
  }

  /**
   * Looks a table up in the catalog of PostgreSQL, MariaDB or MySQL. Querying a missing table would
   * log an error, and may abort the transaction.
   */
  public void findTable(String table, Runnable ifFound) {
    Consumer<long[]> result =
        row -> {
          if (row[0] != 0) {
            ifFound.run();
          }
        };
    if (dialect == POSTGRESQL) {
      query(dialect.onPrimary("SELECT to_regclass(?) IS NOT NULL"), result, table);
    } else {
      query(
          "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = %s AND table_name = ?"
              .formatted(table.contains(".") ? "?" : "DATABASE()"),
          result,
          (Object[]) table.split("\\.", 2));
    }
  }

  /** Commits the statements so far. Later ones run in a new read-write transaction. */
  public void commit() {
    steps.add(COMMIT);
  }

  /**
   * Limits how long the following statements wait for row locks. The application's own limit
   * applies again after the batch. SQLite's busy timeout needs no change.
   */
  public void limitLockWait(Duration wait) {
    lockWait = wait;
    if (dialect == POSTGRESQL) {
      execute(
          dialect.onPrimary(
              "SELECT set_config('holdfast.lock_timeout', current_setting('lock_timeout'), true)"
                  + " IS NULL, set_config('lock_timeout', ?, true) IS NULL"),
          Integer.toString(SqlDialect.millis(wait)));
    } else if (dialect == MYSQL) {
      // Setting and restoring innodb_lock_wait_timeout would take two more round trips.
      limitTime(wait);
    }
  }

  /** Makes the driver cancel a round trip that takes longer, rounded up to seconds. */
  public void limitTime(Duration timeout) {
    queryTimeout = timeout;
  }

  private void send() throws SQLException {
    if (lockWait != null && dialect == POSTGRESQL && !steps.contains(COMMIT)) {
      // Deferred triggers run during the commit.
      execute(
          dialect.onPrimary(
              "SELECT set_config('lock_timeout', current_setting('holdfast.lock_timeout'), true)"
                  + " IS NULL"));
    }
    if (lockWait == null || dialect != H2) {
      sendSteps();
      return;
    }
    try (Statement setting = connection.createStatement();
        ResultSet previous = setting.executeQuery("CALL LOCK_TIMEOUT()")) {
      previous.next();
      String restore = "SET LOCK_TIMEOUT " + previous.getLong(1);
      setting.execute("SET LOCK_TIMEOUT " + SqlDialect.millis(lockWait));
      try (SqlReset unused = () -> setting.execute(restore)) {
        sendSteps();
      }
    }
  }

  private void sendSteps() throws SQLException {
    int size = pipelined ? MAX_STEPS_PER_TRIP : 1;
    for (int from = 0; from < steps.size(); from += size) {
      List<Step> part = steps.subList(from, Math.min(steps.size(), from + size));
      if (part.equals(List.of(COMMIT))) {
        SqlTransactions.commit(connection, dialect);
      } else {
        sendTogether(part);
      }
    }
  }

  private void sendTogether(List<Step> part) throws SQLException {
    // One element per result that the server returns.
    List<Step> answered = new ArrayList<>();
    String sql = dialect == MARIADB ? forMariadb(part, answered) : join(part, answered);
    List<long[]> results = new ArrayList<>();
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      int index = 1;
      for (Step step : part) {
        for (Object parameter : step.parameters()) {
          bind(statement, index++, parameter);
        }
      }
      if (queryTimeout != null) {
        statement.setQueryTimeout(SqlDialect.seconds(queryTimeout));
      }
      if (part.size() == 1 && !part.get(0).isQuery() && part.get(0).result() != null) {
        // Before a write with execute(), MySQL's driver asks the server whether it is read-only.
        results.add(new long[] {statement.executeUpdate()});
      }
      for (int i = results.size(); i < answered.size(); i++) {
        boolean hasRows = i == 0 ? statement.execute() : statement.getMoreResults();
        if (!hasRows && answered.get(i).isQuery()) {
          throw new SQLException("The driver has not returned the result of each statement");
        }
        results.add(
            hasRows
                ? firstRow(statement, answered.get(i))
                : new long[] {statement.getUpdateCount()});
      }
    } catch (RuntimeException failure) {
      if (!pipelined) {
        throw failure;
      }
      // Some wrappers' SQL parsers throw unchecked exceptions.
      throw new SQLException("The driver or a wrapper has failed the batch", failure);
    }
    for (int i = 0; i < answered.size(); i++) {
      Consumer<long[]> result = answered.get(i).result();
      if (result != null) {
        result.accept(results.get(i));
      }
    }
  }

  private static String join(List<Step> part, List<Step> answered) {
    for (Step step : part) {
      if (!answered.isEmpty()
          && answered.get(answered.size() - 1).equals(COMMIT)
          && !step.sql().startsWith("BEGIN")) {
        // PostgreSQL's driver sends BEGIN only before the whole string.
        answered.add(new Step("BEGIN", false, null, List.of()));
      }
      answered.add(step);
    }
    return String.join("; ", answered.stream().map(Step::sql).toList());
  }

  private String forMariadb(List<Step> part, List<Step> answered) throws SQLException {
    String sql = part.get(0).sql();
    if (part.size() == 1) {
      answered.addAll(part);
    } else {
      // A compound statement returns only result sets, and then one update count.
      StringJoiner block = new StringJoiner("; ", "BEGIN NOT ATOMIC ", "; END");
      for (Step step : part) {
        block.add(step.sql());
        if (step.result() != null) {
          answered.add(
              new Step(step.sql(), true, step.result(), step.parameters(), step.ifSeveral()));
          if (!step.isQuery()) {
            block.add("SELECT ROW_COUNT()");
          }
        }
      }
      answered.add(new Step("END", false, null, List.of()));
      sql = block.toString();
    }
    StringJoiner settings = new StringJoiner(", ", "SET STATEMENT ", " FOR ").setEmptyValue("");
    if (lockWait != null && !sql.startsWith("SET ")) {
      settings.add("innodb_lock_wait_timeout = " + SqlDialect.seconds(lockWait));
    }
    // With snapshot isolation, a locking read fails on a row that has changed since the snapshot.
    if ((sql.contains(dialect.forShare()) || settings.length() > 0)
        && SqlDialect.hasSnapshotIsolation(connection.getMetaData().getDatabaseProductVersion())) {
      settings.add("innodb_snapshot_isolation = OFF");
    }
    return settings + sql;
  }

  /** Binds a byte array, a {@code Long} or a {@code String}. */
  public static void bind(PreparedStatement statement, int index, Object value)
      throws SQLException {
    if (value instanceof byte[] bytes) {
      statement.setBytes(index, bytes);
    } else if (value instanceof Long number) {
      statement.setLong(index, number);
    } else {
      statement.setString(index, (String) value);
    }
  }

  private static long[] firstRow(Statement statement, Step step) throws SQLException {
    try (ResultSet rows = statement.getResultSet()) {
      if (!rows.next()) {
        return NO_ROW;
      }
      long[] row = new long[rows.getMetaData().getColumnCount()];
      for (int i = 0; i < row.length; i++) {
        Object value = rows.getObject(i + 1);
        row[i] =
            value instanceof Number number
                ? number.longValue()
                : Boolean.TRUE.equals(value) ? 1 : 0;
      }
      if (step.ifSeveral() != null && rows.next()) {
        throw new SQLException(step.ifSeveral(), CARDINALITY_VIOLATION);
      }
      return row;
    }
  }
}
