package dev.holdfast.sql;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spi.StoreLease;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The row in which the SQL store keeps a lease's lock, as an application's connection sees it.
 *
 * <p>See {@code docs/internals/fencing.md} for the terms claim, proof, mark and guard row.
 */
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

  /** A store session whose locks are rows. */
  interface Source {
    Optional<? extends LockRow> rowOf(Lease lease, boolean exclusive);
  }

  /** The order of the primary key, in which InnoDB also locks rows for the store's own writes. */
  Comparator<LockRow> KEY_ORDER = Comparator.comparing(LockRow::key, Arrays::compareUnsigned);

  /**
   * Returns the row of a single lock's lease, if it is in the SQL store. That also disables the
   * lease's local handoff, which would not wait for a locked row.
   *
   * @throws LockLostException if such a lease has ended
   */
  static Optional<LockRow> of(Lease lease, boolean exclusive) {
    if (!(lease instanceof StoreLease storeLease) || !storeLease.storeKind().equals("jdbc")) {
      return Optional.empty();
    }
    Optional<StoreLease.OwnRequest> request = storeLease.ownRequest();
    lease.requireRemaining(Duration.ZERO);
    return request.flatMap(it ->
        it.session() instanceof Source source ? source.rowOf(lease, exclusive) : Optional.empty());
  }

  /**
   * Returns the query of a row. Its parameters are two parts of the expected state, and the key
   * twice. Its columns are the fence, 0 if a part is absent, and the version in the snapshot.
   */
  static String query(SqlBatch batch, String table, boolean locks) {
    // The subquery takes no lock, so it reads the transaction's snapshot even where the outer query
    // reads the latest row, as on InnoDB.
    return ("SELECT fence, LEAST(POSITION(? IN state), POSITION(? IN state)),"
            + " (SELECT version FROM %1$s s WHERE s.name = ?) FROM %1$s r WHERE r.name = ?%2$s")
        .formatted(table, locks ? batch.dialect().lockRowClause(batch) : "");
  }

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
