package dev.holdfast.jdbc.admin;

import java.sql.SQLException;
import java.util.List;

/** Reads pg_locks, which needs no privilege. */
record PostgresGuardBlockers(PostgresDoctor doctor, String table) implements GuardBlockers {

  @Override
  public List<String> sample() throws SQLException {
    return doctor.sampleLocks(table, table);
  }

  @Override
  public Report describe(List<String> locks) throws SQLException {
    // A transaction that waits for a row has already locked the table, and so is in a sample.
    String waiting =
        doctor
            .sql()
            .queryString(
                """
                SELECT count(*) FROM pg_locks
                WHERE NOT granted AND virtualtransaction = ANY (string_to_array(?, ' '))
                """,
                String.join(" ", sample()));
    return new Report("the table has locks of " + doctor.holders(locks), waiting.equals("0"));
  }
}
