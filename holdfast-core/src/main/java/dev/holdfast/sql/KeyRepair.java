package dev.holdfast.sql;

/** The statements that give a table its primary key back. */
public final class KeyRepair {

  private KeyRepair() {}

  /**
   * Returns statements, separated by semicolons, that delete duplicate rows and add the key.
   *
   * @param innoDb false for PostgreSQL
   * @param rank the column whose highest value selects the row to keep
   */
  public static String statements(boolean innoDb, String table, String key, String rank) {
    String statements =
        innoDb
            ? "ALTER TABLE %1$s ADD repair_id SERIAL, ADD KEY repair_key (%2$s);"
                + " DELETE a FROM %1$s a JOIN %1$s b USING (%2$s)"
                + " WHERE (a.%3$s, a.repair_id) < (b.%3$s, b.repair_id);"
                + " ALTER TABLE %1$s DROP repair_id, DROP KEY repair_key, ADD PRIMARY KEY (%2$s)"
            : "DELETE FROM %1$s a USING %1$s b"
                + " WHERE a.%2$s = b.%2$s AND (a.%3$s, a.ctid) < (b.%3$s, b.ctid);"
                + " ALTER TABLE %1$s ADD PRIMARY KEY (%2$s)";
    return statements.formatted(table, key, rank);
  }
}
