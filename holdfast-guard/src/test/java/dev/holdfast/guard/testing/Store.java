package dev.holdfast.guard.testing;

/** Where a test application keeps its locks, and so what its fenced methods check. */
public enum Store {
  /** Outside the database: only the guard table is checked. */
  MEMORY,
  /** In the application's database, which has no guard table: only the lock's row is checked. */
  SQL,
  /** In the application's database, which also has a guard table: both are checked. */
  SQL_WITH_GUARD_TABLE;

  public boolean hasGuardTable() {
    return this != SQL;
  }
}
