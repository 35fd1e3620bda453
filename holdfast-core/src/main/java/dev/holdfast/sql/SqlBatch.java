package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Idempotent statements that share a round trip if their {@link SqlDialect} can do that. The first
 * error ends the batch. Confined to the connection's thread.
 */
public final class SqlBatch {

  /** {@code ifSeveral} is the error for a second row; null to ignore further rows. */
  record Step(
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

  static final Step COMMIT = new Step("COMMIT", false, null, List.of());
  private static final long[] NO_ROW = {};
  private static final String CARDINALITY_VIOLATION = "21000";

  private final Connection connection;
  private final SqlDialect dialect;
  private final boolean pipelined;
  private final List<Step> steps = new ArrayList<>();
  private final Map<Integer, BooleanSupplier> skipConditions = new HashMap<>();
  private @Nullable Duration lockWait;
  private @Nullable Duration queryTimeout;

  SqlBatch(Connection connection, SqlDialect dialect, boolean pipelined) {
    this.connection = connection;
    this.dialect = dialect;
    this.pipelined = pipelined;
  }

  Connection connection() {
    return connection;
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

  /** Like {@link #execute}, unless the batch already has the statement. */
  void executeOnce(String sql) {
    if (steps.stream().noneMatch(it -> it.sql().equals(sql))) {
      execute(sql);
    }
  }

  /** Lets the results of earlier statements spare the last one its own round trip. */
  public void skipLastIf(BooleanSupplier condition) {
    skipConditions.put(steps.size() - 1, condition);
  }

  /** Adds a write, and runs the action if it has this update count. */
  void update(String sql, int count, Runnable action, Object... parameters) {
    steps.add(
        new Step(
            sql,
            false,
            updated -> {
              if (updated[0] == count) {
                action.run();
              }
            },
            List.of(parameters)));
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

  void ifTrue(String query, Runnable action, Object... parameters) {
    query(
        query,
        row -> {
          if (row[0] != 0) {
            action.run();
          }
        },
        parameters);
  }

  /** Commits the statements so far. Later ones run in a new read-write transaction. */
  public void commit() {
    steps.add(COMMIT);
  }

  /**
   * Limits how long the following statements wait for row locks. The application's own limit
   * applies again after the batch.
   */
  public void limitLockWait(Duration wait) {
    lockWait = wait;
    dialect.limitLockWait(this, wait);
  }

  @Nullable Duration lockWait() {
    return lockWait;
  }

  boolean commits() {
    return steps.contains(COMMIT);
  }

  /** Makes the driver cancel a round trip that takes longer, rounded up to seconds. */
  public void limitTime(Duration timeout) {
    queryTimeout = timeout;
  }

  /** Changes a setting of the session for the duration of the batch. */
  void sendWith(String query, String assignment, int value) throws SQLException {
    try (Statement setting = SqlTransactions.createStatement(connection);
        ResultSet previous = setting.executeQuery(query)) {
      previous.next();
      String restore = assignment + previous.getLong(1);
      setting.execute(assignment + value);
      try (SqlReset _ = () -> setting.execute(restore)) {
        sendSteps();
      }
    }
  }

  void sendSteps() throws SQLException {
    int size = pipelined ? MAX_STEPS_PER_TRIP : 1;
    for (int from = 0; from < steps.size(); from += size) {
      List<Step> part = steps.subList(from, Math.min(steps.size(), from + size));
      if (!pipelined && skipConditions.getOrDefault(from, () -> false).getAsBoolean()) {
        continue;
      }
      if (part.equals(List.of(COMMIT))) {
        SqlTransactions.commit(connection, dialect);
      } else if (!dialect.canPrepare(part.get(0).sql())) {
        SqlTransactions.execute(connection, part.get(0).sql());
      } else {
        sendTogether(part);
      }
    }
  }

  private void sendTogether(List<Step> part) throws SQLException {
    // One element per result that the server returns.
    List<Step> answered = new ArrayList<>();
    String sql = dialect.join(this, part, answered);
    List<long[]> results = new ArrayList<>();
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      int index = 1;
      for (Step step : part) {
        for (Object parameter : step.parameters()) {
          bind(statement, index++, parameter);
        }
      }
      // The driver's default could make a query open a cursor.
      statement.setFetchSize(0);
      if (queryTimeout != null) {
        statement.setQueryTimeout(queryTimeout.isZero() ? 0 : SqlDialect.seconds(queryTimeout));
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
