package dev.holdfast.sql;

import dev.holdfast.sql.ServerTransaction.Content;
import dev.holdfast.sql.SqlBatch.Step;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** MariaDB, with its own driver or MySQL's. A batch is one compound statement. */
public final class MariadbDialect extends InnoDbDialect {

  public static final MariadbDialect INSTANCE = new MariadbDialect();

  private static final Pattern VERSION =
      Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+)(?:-\\d+)?-MariaDB");

  /**
   * The first patch release with innodb_snapshot_isolation, by MariaDB series (1006 is 10.6). All
   * releases from 11.5 have it.
   */
  private static final Map<Integer, Integer> FIRST_PATCH_WITH_SNAPSHOT_ISOLATION =
      Map.of(1006, 18, 1011, 8, 1100, 6, 1101, 5, 1102, 4, 1104, 2);

  private MariadbDialect() {
    // In a transaction, each of MariaDB's own variables overrides wait_timeout unless it is zero.
    super(
        List.of(
            "wait_timeout",
            "idle_transaction_timeout",
            "idle_write_transaction_timeout",
            "idle_readonly_transaction_timeout"));
  }

  @Override
  public boolean findNewTable(SqlBatch batch, String table, Runnable ifFound) {
    if (batch.isPipelined()) {
      findTable(batch, table, ifFound);
      // The catalog hides a table on which the user has no privilege. This statement fails for such
      // a table, but not for a missing one, which the driver would log.
      batch.query("CHECKSUM TABLE " + table + " QUICK", row -> {});
    }
    return batch.isPipelined();
  }

  /** A refusal to wait counts as a timeout here, which may roll the transaction back. */
  @Override
  public RowLock probeRow(SqlRunner runner, String table, Object key, Duration maxWait)
      throws SQLException {
    // The handler keeps the driver from logging each refusal. A block cannot use NOWAIT.
    String block =
        ("SET STATEMENT innodb_lock_wait_timeout = 0 FOR"
                + " BEGIN NOT ATOMIC DECLARE answer INT DEFAULT -1;"
                + " DECLARE CONTINUE HANDLER FOR 1205 SET answer = 1;"
                + " IF NOT %s THEN SELECT COUNT(*) INTO answer %s; END IF; SELECT answer; END")
            .formatted(ROLLS_BACK_ON_TIMEOUT, probe(table));
    AtomicLong answer = new AtomicLong(-1);
    runner.run(batch -> {
      if (batch.isPipelined()) {
        batch.query(block, row -> answer.set(row[0]), key, key);
      }
    });
    if (answer.get() >= 0) {
      return answer.get() == 0 ? RowLock.FREE : RowLock.HELD;
    }
    return runner.ask("SELECT " + ROLLS_BACK_ON_TIMEOUT)
        ? RowLock.UNKNOWN
        : super.probeRow(runner, table, key, maxWait);
  }

  @Override
  public ServerTransaction findTransaction(SqlRunner runner, boolean anyIsWork)
      throws SQLException {
    return ServerTransaction.of(
        runner.ask("SELECT @@in_transaction") ? Content.SNAPSHOT_OR_WORK : Content.NOTHING);
  }

  @Override
  public @Nullable Object directSessionId(Connection pooled) throws SQLException {
    Class<?> type = pooled.unwrap(Connection.class).getClass();
    // Only the URL shows a failover or replication mode.
    return type.getName().equals("org.mariadb.jdbc.Connection")
            && pooled.getMetaData().getURL().matches("jdbc:\\w+://.*")
        ? SqlTransactions.askDriver(pooled, type, "getThreadId")
        : MysqlDialect.INSTANCE.directSessionId(pooled);
  }

  @Override
  public boolean replicates(SqlRunner runner) throws SQLException {
    // The position outlasts a stopped replication, but is empty until the first change arrives.
    return runner.ask("SELECT LENGTH(@@gtid_slave_pos)")
        || hasRows(
            runner, "SHOW GLOBAL STATUS WHERE Variable_name = 'Slaves_running' AND Value <> '0'");
  }

  @Override
  boolean pipelines(Connection connection) {
    return true;
  }

  @Override
  String join(SqlBatch batch, List<Step> part, List<Step> answered) throws SQLException {
    String text = part.get(0).sql();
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
      text = block.toString();
    }
    Duration lockWait = batch.lockWait();
    StringJoiner settings = new StringJoiner(", ", "SET STATEMENT ", " FOR ").setEmptyValue("");
    if (lockWait != null && !text.startsWith("SET ")) {
      settings.add("innodb_lock_wait_timeout = " + seconds(lockWait));
    }
    // With snapshot isolation, a locking read fails on a row that has changed since the snapshot.
    if ((text.contains(sql.forShare()) || settings.length() > 0)
        && hasSnapshotIsolation(batch.connection().getMetaData().getDatabaseProductVersion())) {
      settings.add("innodb_snapshot_isolation = OFF");
    }
    return settings + text;
  }

  static boolean hasSnapshotIsolation(String serverVersion) {
    Matcher version = VERSION.matcher(serverVersion);
    if (!version.find()) {
      return false;
    }
    int series = 100 * Integer.parseInt(version.group(1)) + Integer.parseInt(version.group(2));
    return series >= 1105
        || Integer.parseInt(version.group(3))
            >= FIRST_PATCH_WITH_SNAPSHOT_ISOLATION.getOrDefault(series, Integer.MAX_VALUE);
  }
}
