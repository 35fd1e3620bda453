package dev.holdfast.jdbc.admin;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.spi.StoreCheck;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * The checks of MariaDB and MySQL. Listing transactions, and MySQL's replicas, needs the PROCESS
 * privilege.
 */
record InnoDbDoctor(Sql sql, TableNames names) implements DoctorQueries {

  /**
   * The maximum number of rows per table that {@link #sampleLocks} probes. Probing locks each row
   * briefly.
   */
  private static final int PROBED_ROWS_MAX = 5000;

  /** With a shorter timeout, an outage of the replica makes replication asynchronous. */
  private static final Duration SEMI_SYNC_TIMEOUT_MIN = Duration.ofHours(1);

  @Override
  public String monitoringPrivilege() {
    return "the PROCESS privilege";
  }

  @Override
  public List<String> relaxedDurability() throws SQLException {
    String flush = sql.queryString("SELECT @@global.innodb_flush_log_at_trx_commit");
    // MariaDB's value 3 syncs the commit itself, so recovery does not need the binary log.
    if (flush.equals("3")) {
      return List.of();
    }
    List<String> relaxed = new ArrayList<>();
    if (!flush.equals("1")) {
      relaxed.add("innodb_flush_log_at_trx_commit=" + flush);
    }
    // Recovery rolls back a transaction that is missing from the binary log.
    String sync = sql.queryString("SELECT IF(@@global.log_bin, @@global.sync_binlog, 1)");
    if (!sync.equals("1")) {
      relaxed.add("sync_binlog=" + sync);
    }
    return List.copyOf(relaxed);
  }

  @Override
  public String durableSettings() {
    return "Set each of these to 1";
  }

  @Override
  public StoreFinding replication(StoreCheck check) throws SQLException {
    if (sql.queryString("SELECT @@global.log_bin + 0").equals("0")) {
      return check.ok("no replica, because the binary log is off");
    }
    Map<String, String> state = replicationState();
    if (!state.getOrDefault("group_replication_group_name", "").isEmpty()) {
      String consistency = sql.queryString("SELECT @@group_replication_consistency");
      String group = "Group Replication, with group_replication_consistency=" + consistency;
      return consistency.equals("EVENTUAL")
          ? check.problem(
              Status.WARNING,
              group,
              "A new primary may answer before it has applied every grant.",
              "Set it to BEFORE_ON_PRIMARY_FAILOVER on every member, or fence every write.")
          : check.ok(group);
    }
    String detail;
    if ("ON".equals(state.get("rpl_semi_sync_source_status"))) {
      String waitPoint = state.getOrDefault("rpl_semi_sync_source_wait_point", "");
      String timeout = state.getOrDefault("rpl_semi_sync_source_timeout", "0");
      detail = "semisynchronous, with wait point %s and timeout %sms".formatted(waitPoint, timeout);
      if ("OFF".equals(state.get("rpl_semi_sync_source_wait_no_replica"))) {
        detail += ", but asynchronous whenever its replicas disconnect, as wait_no_slave is OFF";
      } else if (waitPoint.equals("AFTER_SYNC")
          // The timeout can exceed a long.
          && Double.parseDouble(timeout) >= SEMI_SYNC_TIMEOUT_MIN.toMillis()) {
        return unlessExcluded(
            check,
            state,
            detail + "; a failover keeps locks if it promotes the most advanced replica");
      }
    } else if ("ON".equals(state.get("rpl_semi_sync_source_enabled"))) {
      detail = "semisynchronous replication is enabled, but has fallen back to asynchronous";
    } else {
      String replicas = state.get("replicas_connected");
      replicas = replicas == null ? countMysqlReplicas() : replicas;
      if (replicas.equals("0")) {
        return check.ok("no replica is connected");
      }
      detail = "asynchronous replicas: " + replicas;
    }
    return check.problem(
        Status.WARNING,
        detail,
        JdbcDoctor.FAILOVER_CONSEQUENCE,
        "Replicate semisynchronously with AFTER_SYNC, a timeout of an hour or more and"
            + " wait_no_slave=ON (wait_no_replica on MySQL), or fence every write.");
  }

  /** A commit that is left out of the binary log waits for no replica, and reaches none. */
  private StoreFinding unlessExcluded(StoreCheck check, Map<String, String> state, String detail)
      throws SQLException {
    String setting = "";
    if (sql.queryString("SELECT @@session.sql_log_bin + 0").equals("0")) {
      setting = "sql_log_bin=OFF";
    } else if ("0".equals(state.get("rpl_semi_sync_source_wait_sessions"))) {
      // Commits that wait for a replica would block the query for the filters.
      setting = excludingFilter();
    }
    return setting.isEmpty()
        ? check.ok(detail)
        : check.problem(
            Status.WARNING,
            "the lock tables are not replicated, because of " + setting,
            JdbcDoctor.FAILOVER_CONSEQUENCE,
            "Include them in the binary log, or fence every write.");
  }

  /** Returns the filter that excludes the tables' database; empty if this user sees none. */
  private String excludingFilter() throws SQLException {
    int dot = names.resource().indexOf('.');
    String database =
        dot < 0 ? sql.queryString("SELECT DATABASE()") : names.resource().substring(0, dot);
    // MySQL 8.4 knows only the second spelling, and 8.0 only the first.
    for (String query : List.of("SHOW MASTER STATUS", "SHOW BINARY LOG STATUS")) {
      try {
        return String.join("", sql.query(query, row -> excludingFilter(row, database)));
      } catch (SQLException error) {
        // The class of syntax errors includes missing privileges.
        if (!String.valueOf(error.getSQLState()).startsWith("42")) {
          throw error;
        }
      }
    }
    return "";
  }

  /** The server ignores binlog_ignore_db if binlog_do_db is set. */
  private static String excludingFilter(ResultSet status, String database) throws SQLException {
    String included = Objects.toString(status.getString("Binlog_Do_DB"), "");
    if (!included.isEmpty()) {
      return List.of(included.split(",", -1)).contains(database) ? "" : "binlog_do_db";
    }
    String excluded = Objects.toString(status.getString("Binlog_Ignore_DB"), "");
    return List.of(excluded.split(",", -1)).contains(database) ? "binlog_ignore_db" : "";
  }

  /**
   * Returns the replication variables and status. Names have "source" for "master" and "replica"
   * for "slave", as in current MySQL versions.
   */
  private Map<String, String> replicationState() throws SQLException {
    Map<String, String> state = new HashMap<>();
    for (String kind : List.of("VARIABLES", "STATUS")) {
      sql.query(
              ("SHOW GLOBAL " + kind + " WHERE Variable_name LIKE 'rpl_semi_sync%'")
                  + " OR Variable_name IN ('group_replication_group_name', 'Slaves_connected')",
              row ->
                  Map.entry(
                      row.getString(1).toLowerCase(Locale.ROOT),
                      Objects.toString(row.getString(2), "")))
          .forEach(each ->
              state.put(
                  each.getKey().replace("master", "source").replace("slave", "replica"),
                  each.getValue()));
    }
    return state;
  }

  private String countMysqlReplicas() throws SQLException {
    // Only checks for the PROCESS privilege: without it, the process list would silently omit other
    // users.
    sql.queryString("SELECT COUNT(*) FROM information_schema.innodb_trx");
    return sql.queryString(
        "SELECT COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'");
  }

  @Override
  public List<String> oldTransactions(Duration age) throws SQLException {
    return transactions("age >= ?", age.toSeconds());
  }

  /**
   * Describes the oldest matching transactions. InnoDB reports their start times in the system time
   * zone, regardless of the session time zone.
   */
  List<String> transactions(String condition, Object parameter) throws SQLException {
    return sql.query(
        """
        SELECT CONCAT('connection ', trx_mysql_thread_id, ' (',
          CONCAT_WS(', ', CONCAT('user ', user), host, CONCAT('open for ', age, 's')), ')',
          IF(trx_state = 'LOCK WAIT', ', which waits for a lock', ''))
        FROM (SELECT trx_id, trx_state, trx_mysql_thread_id, trx_rows_locked,
          TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')) AS age
          FROM information_schema.innodb_trx) transactions
        LEFT JOIN information_schema.processlist ON id = trx_mysql_thread_id
        WHERE %s ORDER BY trx_state = 'LOCK WAIT', age DESC LIMIT ?
        """
            .formatted(condition),
        row -> row.getString(1),
        parameter,
        LISTED_TRANSACTIONS_MAX);
  }

  @Override
  public boolean hidesTransactions() {
    return false;
  }

  /**
   * MariaDB lists a row lock only if a transaction waits for it, so this finds locked rows with
   * {@code SKIP LOCKED}.
   */
  @Override
  public List<String> sampleLocks() throws SQLException {
    List<String> locks = new ArrayList<>(lockedRows(names.resource(), "name", "version"));
    locks.addAll(lockedRows(names.session(), "id", "expires"));
    return locks;
  }

  private List<String> lockedRows(String table, String key, String version) throws SQLException {
    return lockedRows(table, key, version, "", "FOR UPDATE");
  }

  List<String> lockedRows(String table, String key, String version, String order, String lock)
      throws SQLException {
    return sql.query(
        """
        SELECT CONCAT(HEX(%2$s), ' ', %3$s) FROM (SELECT %2$s, %3$s FROM %1$s %4$s LIMIT ?) probed
        WHERE (SELECT 1 FROM %1$s t WHERE t.%2$s = probed.%2$s %5$s SKIP LOCKED) IS NULL
        LIMIT 100
        """
            .formatted(table, key, version, order, lock),
        row -> row.getString(1),
        PROBED_ROWS_MAX);
  }

  @Override
  public String describeBlockers(List<String> locks) {
    return "locked rows in the lock tables: " + locks.size() + "; " + oldestWithRowLocks();
  }

  String oldestWithRowLocks() {
    try {
      return "the oldest transactions with row locks: "
          + String.join("; ", transactions("age >= ? AND trx_rows_locked > 0", 1));
    } catch (SQLException notPermitted) {
      return "naming the transaction needs " + monitoringPrivilege();
    }
  }

  @Override
  public long freeConnections() throws SQLException {
    long connected =
        sql.query("SHOW GLOBAL STATUS LIKE 'Threads_connected'", row -> row.getLong(2)).get(0);
    return sql.query(
            """
            SELECT @@global.max_connections, @@max_user_connections, COUNT(*)
            FROM information_schema.processlist WHERE user = SUBSTRING_INDEX(USER(), '@', 1)
            """,
            row ->
                Math.min(
                    row.getLong(1) - connected,
                    row.getLong(2) > 0 ? row.getLong(2) - row.getLong(3) : Long.MAX_VALUE))
        .get(0);
  }
}
