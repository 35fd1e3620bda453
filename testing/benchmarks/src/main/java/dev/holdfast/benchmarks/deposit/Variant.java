package dev.holdfast.benchmarks.deposit;

/** A way to protect the deposit. */
public enum Variant {
  /** Nothing, so concurrent deposits overwrite each other. */
  NO_LOCK("no lock"),
  /** A row lock, with which the others are compared. */
  FOR_UPDATE("FOR UPDATE"),
  /** Redisson's lock around an unfenced transaction, with which the others are also compared. */
  REDISSON("Redisson"),
  /** A lock in Redis. */
  LOCKED_REDIS("@Locked, Redis"),
  /** A lock in the application's database. */
  LOCKED_SQL("@Locked, SQL store"),
  /** A lease in Redis, which the transaction checks first. */
  GUARD_REDIS("JdbcTemplateGuard, Redis"),
  /** A lock in Redis, with fencing. */
  FENCED_REDIS("fenced, Redis"),
  /** The same with a pool whose connections Spring need not switch from auto-commit and back. */
  FENCED_REDIS_NO_AUTO_COMMIT("fenced, Redis, pool without auto-commit"),
  /** A fenced lock in Redis around the transaction, as in the variant with Redisson. */
  FENCED_LOCK_REDIS("fenced getLock, Redis"),
  /** A lock in the application's database, with fencing. */
  FENCED_SQL("fenced, SQL store"),
  /** The call without Spring, with a lock in Redis. */
  DATABASE_REDIS("FencedDatabase, Redis"),
  /** The call without Spring, with a lock in the application's database. */
  DATABASE_SQL("FencedDatabase, SQL store");

  private final String title;

  Variant(String title) {
    this.title = title;
  }

  boolean usesSqlStore() {
    return this == LOCKED_SQL || this == FENCED_SQL || this == DATABASE_SQL;
  }

  /** Only some variants do, because a long queue takes seconds to empty after each slice. */
  boolean runsInSeveralInstances() {
    return !usesSqlStore() && this != NO_LOCK && this != DATABASE_REDIS;
  }

  /** The name in the report. */
  public String title() {
    return title;
  }
}
