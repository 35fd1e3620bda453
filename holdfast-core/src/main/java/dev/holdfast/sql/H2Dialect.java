package dev.holdfast.sql;

import dev.holdfast.sql.ServerTransaction.Content;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** H2. */
public final class H2Dialect extends SqlDialect {

  public static final H2Dialect INSTANCE = new H2Dialect();

  private static final String HAS_WRITTEN =
      "SELECT CONTAINS_UNCOMMITTED FROM INFORMATION_SCHEMA.SESSIONS WHERE SESSION_ID = SESSION_ID()";

  private H2Dialect() {
    super(
        new Fragments(
            "h2",
            " FOR UPDATE",
            " FOR UPDATE",
            "READONLY()",
            "SELECT ORA_HASH(CONCAT(DATABASE(), '.', CURRENT_SCHEMA))",
            HAS_WRITTEN,
            null),
        new Quoting(
            true,
            Quoting.COMMENT + "|//[^\\n\\r]*+",
            List.of(Quoting.PLAIN + "|" + Quoting.WORD_START + "\\$\\$.*?\\$\\$")),
        Stream.of(
            Trait.COMMITS_IMPLICITLY, Trait.SETTINGS_COMMIT, Trait.RACY_UPSERT, Trait.BINARY_KEYS));
  }

  /** No upsert is safe for concurrent inserts: see {@link #isLostInsertRace}. */
  @Override
  public void raiseToken(
      SqlBatch batch, String table, Object key, long token, String accepts, Runnable ifChanged) {
    String update =
        "UPDATE %s SET token = ?2, checks = checks + 1 WHERE resource = ?1 AND token %s ?2";
    String insert =
        "INSERT INTO %1$s (resource, token, checks) SELECT ?1, ?2, 1"
            + " WHERE NOT EXISTS (SELECT 1 FROM %1$s WHERE resource = ?1)";
    batch.update(update.formatted(table, accepts), 1, ifChanged, key, token);
    batch.update(insert.formatted(table), 1, ifChanged, key, token);
  }

  /** Does not notice a row whose insertion is uncommitted. */
  @Override
  public RowLock probeRow(SqlRunner runner, String table, Object key, Duration maxWait)
      throws SQLException {
    try (SqlSavepoint _ = SqlSavepoint.set(runner.connection())) {
      runner.run(batch -> {
        batch.limitLockWait(maxWait);
        batch.query("SELECT 1 FROM " + table + " WHERE resource = ? FOR UPDATE", _ -> {}, key);
      });
    }
    return RowLock.FREE;
  }

  @Override
  public @Nullable String tableId(String table) {
    return table.contains(".") ? null : sql.location();
  }

  @Override
  public PruningSql pruning() {
    return PruningSql.H2;
  }

  @Override
  public ServerTransaction findTransaction(SqlRunner runner, boolean anyIsWork)
      throws SQLException {
    return ServerTransaction.of(runner.ask(HAS_WRITTEN) ? Content.WORK : Content.NOTHING);
  }

  @Override
  void send(SqlBatch batch) throws SQLException {
    Duration lockWait = batch.lockWait();
    if (lockWait == null) {
      batch.sendSteps();
    } else {
      batch.sendWith("CALL LOCK_TIMEOUT()", "SET LOCK_TIMEOUT ", millis(lockWait));
    }
  }

  @Override
  @Nullable Connection driverThatEnds(Connection connection) {
    return null;
  }

  @Override
  public boolean isLockTimeout(SQLException error) {
    return "HYT00".equals(error.getSQLState());
  }

  @Override
  public boolean isMissingTable(SQLException error) {
    return hasState(error, "42S0");
  }

  @Override
  public boolean isLostInsertRace(SQLException error) {
    return hasState(error, "23505");
  }
}
