package dev.holdfast.sql;

import dev.holdfast.LockLostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.Consumer;

/** The row in which the SQL store keeps a lease's lock, as an application's connection sees it. */
public interface LockRow {

  /** What the row shows of the lease's grant. */
  enum Grant {
    /** The connection leads to the lock's database, or to a replica that has caught up. */
    VALID,
    /** The row still has the request, but another grant or a downgrade has followed. */
    SUPERSEDED,
    /** The lease has ended, or this is another database or an older state of the right one. */
    ABSENT
  }

  /** The order of the primary key, in which InnoDB also locks rows for the store's own writes. */
  Comparator<LockRow> KEY_ORDER = Comparator.comparing(LockRow::key, Arrays::compareUnsigned);

  byte[] key();

  String table();

  Duration sessionTtl();

  /** Adds a plain query of the row. */
  void read(SqlBatch batch, Consumer<Grant> result);

  /**
   * Adds a query that locks the row, so that no conflicting grant can commit before the transaction
   * ends. Above READ COMMITTED, PostgreSQL reports such a grant as a serialization failure.
   */
  void lock(SqlBatch batch, Consumer<Grant> result);

  /**
   * Asks the store whether the lease is held. If it is, a query that did not show the grant has
   * read another database or an older state.
   *
   * @throws LockLostException if the lease has ended
   * @throws dev.holdfast.HoldfastException if the store fails to answer
   */
  void requireHeldInStore();

  /** Returns the exception for a row that no longer shows the grant. */
  LockLostException lost();
}
