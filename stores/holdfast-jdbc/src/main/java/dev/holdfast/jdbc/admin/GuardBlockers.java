package dev.holdfast.jdbc.admin;

import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Finds the transactions that keep rows of a guard table locked. As for the lock tables, a lock
 * counts if it is in two samples. Confined to the connection's thread.
 */
public interface GuardBlockers {

  /** The time between the samples. */
  Duration INTERVAL = JdbcDoctor.BLOCKING_TIME;

  /**
   * Who holds the locks.
   *
   * @param harmless whether it is known that nobody waits for them; long guarded work is legitimate
   */
  record Report(String text, boolean harmless) {}

  /** May change the connection's isolation level. The table's name must be safe to use in SQL. */
  static GuardBlockers of(Connection connection, String table) throws SQLException {
    Sql sql = new Sql(connection);
    return Dialect.of(connection) == Dialect.POSTGRESQL
        ? new PostgresGuardBlockers(new PostgresDoctor(sql, TableNames.DEFAULT), table)
        : new InnoDbGuardBlockers(new InnoDbDoctor(sql, TableNames.DEFAULT), table);
  }

  /** Returns ids for the locks that are held now. */
  List<String> sample() throws SQLException;

  Report describe(List<String> locks) throws SQLException;
}
