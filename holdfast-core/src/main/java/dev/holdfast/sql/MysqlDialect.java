package dev.holdfast.sql;

import dev.holdfast.sql.ServerTransaction.Content;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** MySQL and its driver. Each statement of a batch takes a round trip. */
public final class MysqlDialect extends InnoDbDialect {

  public static final MysqlDialect INSTANCE = new MysqlDialect();

  private static final @Nullable Class<?> DRIVER =
      SqlTransactions.findClass("com.mysql.cj.jdbc.JdbcConnection");
  private static final int SEVERAL_CHANNELS = 3079;
  private static final Pattern WITHOUT_TIMEOUTS =
      Pattern.compile(
          "(?i)maxPerformance|enableQueryTimeouts=(false|no)|queryTimeoutKillsConnection=(true|yes)");

  private MysqlDialect() {
    super(List.of("wait_timeout"), Trait.SEATA_PASSES_LOCK_ROWS);
  }

  /** A replica that repeats statements would test the requirement again, and fail. */
  @Override
  public String claimQuery() {
    return "SELECT @@binlog_format <> 'STATEMENT'";
  }

  /** Each false condition causes an overflow. The last assignment sees the stored token. */
  @Override
  public void claimToken(
      SqlBatch batch,
      String table,
      Object key,
      long token,
      String requirement,
      Runnable ifChanged) {
    batch.update(
        ("INSERT INTO %1$s (resource, token, checks)"
                + " VALUES (?, ?%2$s + (@@binlog_format = 'STATEMENT') - %3$s + 1)"
                + " ON DUPLICATE KEY UPDATE checks = checks + (token < ?), token = GREATEST(token, ?),"
                + " checks = %3$s + (? NOT IN (0, CAST(token AS SIGNED))) - %3$s + checks")
            .formatted(table, requirement, Long.MAX_VALUE),
        2,
        ifChanged,
        key,
        token,
        token,
        token,
        token);
  }

  /** Interceptors have the driver's connection, and can commit. */
  @Override
  public @Nullable Object directSessionId(Connection pooled) throws SQLException {
    Class<?> type = pooled.unwrap(Connection.class).getClass();
    return type.getName().equals("com.mysql.cj.jdbc.ConnectionImpl")
            && SqlTransactions.askDriver(pooled, DRIVER, "getProperties")
                instanceof Properties options
            && options.stringPropertyNames().stream().noneMatch(it -> it.endsWith("Interceptors"))
        ? SqlTransactions.askDriver(pooled, DRIVER, "getId")
        : null;
  }

  @Override
  public ServerTransaction findTransaction(SqlRunner runner, boolean anyIsWork)
      throws SQLException {
    try {
      failIfInTransaction(runner);
      return ServerTransaction.of(Content.NOTHING);
    } catch (SQLException error) {
      if (hasState(error, "25001")) {
        return ServerTransaction.of(Content.SNAPSHOT_OR_WORK);
      }
      throw error;
    }
  }

  /** The next commit or rollback undoes the statement's effect. */
  private static void failIfInTransaction(SqlRunner runner) throws SQLException {
    if (!runner.batchesRefused().get()) {
      try {
        SqlTransactions.execute(runner.connection(), "SET TRANSACTION READ WRITE");
        return;
      } catch (SQLException error) {
        if (error.getSQLState() != null) {
          throw error;
        }
      }
    }
    // Druid's firewall accepts only this spelling.
    SqlTransactions.execute(runner.connection(), "SET @@transaction_read_only = 0");
    runner.batchesRefused().set(true);
  }

  @Override
  public void afterFindingNothing(SqlRunner runner) throws SQLException {
    SqlTransactions.rollBack(runner.connection(), this);
  }

  @Override
  public boolean replicates(SqlRunner runner) throws SQLException {
    return hasRows(runner, "SHOW REPLICA STATUS");
  }

  /**
   * Uses what MySQL tells every user. It misses a replica that has failed since its last restart.
   */
  @Override
  public boolean showsSignsOfReplication(SqlRunner runner) throws SQLException {
    // The function returns NULL unless the server is applying a binary log of that name.
    String running =
        Stream.of("SUBSTRING_INDEX(@@log_bin_basename, '/', -1)", "'binlog'", "'mysql-bin'")
            .map("SOURCE_POS_WAIT(CONCAT(%s, '.000001'), 4, 0.01) IS NOT NULL"::formatted)
            .collect(Collectors.joining(" OR ", "SELECT ", ""));
    try {
      return hasRows(
              runner,
              "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_replica_start', 'Com_replica_stop') AND Value <> '0'")
          || runner.ask(running);
    } catch (SQLException error) {
      if (hasState(error, "08")) {
        throw error;
      }
      return error.getErrorCode() == SEVERAL_CHANNELS;
    }
  }

  @Override
  void send(SqlBatch batch) throws SQLException {
    Duration lockWait = batch.lockWait();
    if (lockWait != null && lacksQueryTimeouts(batch.connection())) {
      String variable = "@@innodb_lock_wait_timeout";
      batch.sendWith("SELECT " + variable, "SET " + variable + " = ", seconds(lockWait));
      return;
    }
    if (lockWait != null) {
      // The setting takes three more round trips, and MySQL ignores it in a SET_VAR hint.
      batch.limitTime(lockWait);
    }
    batch.sendSteps();
  }

  /** Whether the driver ignores query timeouts, or closes the connection after one. */
  private static boolean lacksQueryTimeouts(Connection connection) throws SQLException {
    if (SqlTransactions.askDriver(connection, DRIVER, "getProperties")
        instanceof Properties options) {
      return options.getProperty("enableQueryTimeouts", "").matches("(?i)false|no")
          || options.getProperty("queryTimeoutKillsConnection", "").matches("(?i)true|yes");
    }
    // A wrapper or class loader hides the driver.
    return WITHOUT_TIMEOUTS.matcher(String.valueOf(connection.getMetaData().getURL())).find();
  }

  @Override
  boolean canPrepare(String statement) {
    return !statement.startsWith("START ");
  }

  @Override
  public boolean isLockTimeout(SQLException error) {
    return super.isLockTimeout(error) || error instanceof SQLTimeoutException;
  }
}
