package dev.holdfast.jdbc.admin;

import dev.holdfast.jdbc.table.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Combines two sources on MariaDB and MySQL. The server's lock waits name a blocker exactly, in a
 * table of any size, but need privileges and a waiter. Probing the newest rows needs neither.
 */
final class InnoDbGuardBlockers implements GuardBlockers {

  private static final String MARIADB_BLOCKERS =
      """
      SELECT blocking_trx_id FROM information_schema.innodb_lock_waits
      JOIN information_schema.innodb_locks ON lock_id = requested_lock_id
      WHERE lock_table = CONCAT('`', COALESCE(NULLIF(?, ''), DATABASE()), '`.`', ?, '`')
      """;

  private static final String MYSQL_BLOCKERS =
      """
      SELECT blocking_engine_transaction_id FROM performance_schema.data_lock_waits
      JOIN performance_schema.data_locks ON engine_lock_id = requesting_engine_lock_id
      WHERE object_schema = COALESCE(NULLIF(?, ''), DATABASE()) AND object_name = ?
      """;

  private final InnoDbDoctor doctor;
  private final Sql sql;
  private final String table;
  private final boolean mariaDb;

  InnoDbGuardBlockers(InnoDbDoctor doctor, String table) throws SQLException {
    this.doctor = doctor;
    this.sql = doctor.sql();
    this.table = table;
    this.mariaDb = sql.queryString("SELECT VERSION()").contains("MariaDB");
    // The first check of a resource inserts its row, which other levels hide until the commit.
    sql.connection().setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
  }

  @Override
  public List<String> sample() throws SQLException {
    List<String> locks = new ArrayList<>(blockingTransactions());
    if (!locks.isEmpty()) {
      // The probe sorts the table, and its timeout would discard this exact result.
      return locks;
    }
    // Unlike FOR UPDATE on MySQL, a shared lock needs only the SELECT privilege.
    String lock = mariaDb ? "LOCK IN SHARE MODE" : "FOR SHARE";
    locks.addAll(doctor.lockedRows(table, "resource", "token", "ORDER BY token DESC", lock));
    return locks;
  }

  /** The ids of the transactions that others wait for; empty without the privileges. */
  private List<String> blockingTransactions() {
    int dot = table.lastIndexOf('.');
    try {
      return sql.query(
          (mariaDb ? MARIADB_BLOCKERS : MYSQL_BLOCKERS) + " GROUP BY 1 ORDER BY 1 LIMIT 100",
          row -> row.getString(1),
          table.substring(0, Math.max(0, dot)),
          table.substring(dot + 1));
    } catch (SQLException notPermitted) {
      return List.of();
    }
  }

  @Override
  public Report describe(List<String> locks) {
    List<String> ids = blockingTransactions().stream().filter(locks::contains).toList();
    try {
      List<String> blockers = doctor.transactions("FIND_IN_SET(trx_id, ?)", String.join(",", ids));
      return blockers.isEmpty()
          ? new Report(
              "the table has locked rows; " + doctor.oldestWithRowLocks(),
              doctor.transactions("trx_state = ?", "LOCK WAIT").isEmpty())
          : new Report("the table has locks of " + String.join("; ", blockers), false);
    } catch (SQLException notPermitted) {
      return new Report("the table has locked rows; " + doctor.oldestWithRowLocks(), false);
    }
  }
}
