package dev.holdfast.verification.bank;

import dev.holdfast.testing.server.DatabaseProgram;
import java.util.Locale;

/** The databases that the workload runs on. */
enum Dialect {
  POSTGRESQL(
      DatabaseProgram.POSTGRESQL,
      "SELECT concat(state, ': ', query) FROM pg_stat_activity WHERE xact_start IS NOT NULL"
          + " AND backend_type = 'client backend' AND pid <> pg_backend_pid()"
          + " OR state = 'idle in transaction (aborted)'"),
  MARIADB(
      DatabaseProgram.MARIADB,
      "SELECT concat(trx_state, ' with ', trx_rows_locked, ' locked rows')"
          + " FROM information_schema.innodb_trx"
          + " WHERE trx_mysql_thread_id NOT IN (0, connection_id())");

  final DatabaseProgram program;

  /** SQL that lists the open transactions of other connections. */
  final String openTransactionsQuery;

  Dialect(DatabaseProgram program, String openTransactionsQuery) {
    this.program = program;
    this.openTransactionsQuery = openTransactionsQuery;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
