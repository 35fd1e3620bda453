package dev.holdfast.sql;

/** A behaviour that only some databases have. Each {@link SqlDialect} lists its own. */
public enum Trait {
  // Statements.

  /** DDL, procedures and the like commit the open transaction. */
  COMMITS_IMPLICITLY,
  /** So do most settings, and the DDL of temporary tables. */
  SETTINGS_COMMIT,
  /** END is another word for COMMIT. */
  END_COMMITS,
  /** BEGIN commits the open transaction, and fixes whether the next one can write. */
  BEGIN_RESTARTS,
  /** After a COMMIT, the rest of a multi-statement string commits by itself. */
  SCRIPTS_AUTO_COMMIT,
  /** SET also runs commands that are no settings, such as SET PASSWORD. */
  SET_RUNS_COMMANDS,
  /** Settings take only constants, and can end with their transaction. Marks and timeouts do. */
  LOCAL_SETTINGS,
  /** Binding a large object already writes to the database. */
  BINDS_WRITE,
  /** No query can write. */
  PURE_QUERIES,

  // Transactions.

  /** After an error, the transaction refuses all statements, and its commit is a rollback. */
  ERRORS_ABORT,
  /** The server cannot tell whether a transaction is open. */
  HIDES_TRANSACTIONS,
  /** A transaction that was found open without writes is continued: it may hold a SET LOCAL. */
  KEEPS_SETUP,
  /** Only the session's statement counters show whether a transaction has written. */
  COUNTS_WRITES,
  /** A {@link TransactionMark} is a savepoint. */
  MARKS_BY_SAVEPOINT,
  /** A driver may replay part of a transaction whose commit has failed, and leave it open. */
  DRIVER_REPLAYS,

  // Row locks.

  /** A shared row lock is allowed in a read-only transaction, and leaves no trace in the row. */
  TRACELESS_SHARE_LOCKS,
  /** A transaction does not fail if a wait for a row lock outdates its snapshot. */
  LOCKS_IGNORE_SNAPSHOT,
  /** Storing a token takes two statements, between which another transaction can store it. */
  RACY_UPSERT,
  /** There is no lock timeout by default. */
  UNBOUNDED_LOCK_WAITS,

  // Results.

  /** Every query reads its rows lazily, and a commit closes its result. */
  LAZY_RESULTS,
  /** A query with a fetch size streams its rows, and no other statement can run meanwhile. */
  BLOCKING_STREAMS,
  /** An update count may omit a row that already had the new values. */
  COUNTS_CHANGED_ROWS,
  /** All numeric columns have 64 bits, and a statement's types are known without running it. */
  DYNAMIC_TYPES,
  /** A collation could equate different strings, so resource names are stored as bytes. */
  BINARY_KEYS,

  // Deployments.

  /** The SQL store runs on this product, which also has a catalog that we can query. */
  LOCK_ROWS,
  /** A router such as Pgpool-II may send plain queries to a standby, but not locking ones. */
  ROUTED_QUERIES,
  /** A privileged user can write to a read-only server. */
  PRIVILEGED_WRITES,
  /** Seata's AT mode passes the queries of lock rows on unchanged. */
  SEATA_PASSES_LOCK_ROWS,
  /** Seata's AT mode cannot undo a transaction that has written the guard table. */
  SEATA_CANNOT_UNDO_GUARD
}
