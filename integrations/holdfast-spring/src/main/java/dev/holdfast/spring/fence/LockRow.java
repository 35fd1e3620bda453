package dev.holdfast.spring.fence;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockLostException;
import dev.holdfast.jdbc.fence.LeaseFence;
import dev.holdfast.jdbc.fence.LeaseFence.Grant;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The row in which the SQL store keeps a fenced call's lock. Isolates this package's use of
 * holdfast-jdbc, which may be absent if the application uses another store. Confined to the call's
 * thread.
 */
final class LockRow implements Comparable<LockRow> {

  final FencedCall call;
  private final LeaseFence row;

  private LockRow(FencedCall call, LeaseFence row) {
    this.call = call;
    this.row = row;
  }

  /**
   * Returns the call's lock row, or null if the lock is in another store. As a side effect, the
   * lease can no longer be handed directly to another waiter in this process.
   */
  static @Nullable LockRow of(FencedCall call) {
    try {
      return LeaseFence.of(call.lease, call.exclusive)
          .map(row -> new LockRow(call, row))
          .orElse(null);
    } catch (LockLostException lost) {
      throw call.reject(lost);
    }
  }

  String table() {
    return row.table();
  }

  Duration sessionTtl() {
    return row.sessionTtl();
  }

  /**
   * Whether the row, read through this connection, shows that the lock is granted to the call. If
   * so, the connection is to the lock's database or to a replica of it. Rejects the call if the row
   * shows that a later grant has replaced the call's.
   */
  boolean isVisible(Connection connection) throws SQLException {
    Grant grant = row.read(connection);
    if (grant == Grant.SUPERSEDED) {
      throw call.reject(row.lost());
    }
    return grant == Grant.VALID;
  }

  /** Rejects the call unless the store confirms its lease. */
  void requireHeldInStore() {
    try {
      row.requireHeldInStore();
    } catch (LockLostException | HoldfastException failure) {
      throw call.reject(failure);
    }
  }

  /**
   * Locks the row, so that no conflicting grant is possible until the transaction ends. Rejects the
   * call if its grant is no longer valid.
   */
  void lock(Connection connection, SqlDialect dialect) throws SQLException {
    try (var unused = dialect.limitLockWait(connection, call.maxWait, false)) {
      if (row.lock(connection) != Grant.VALID) {
        throw call.reject(row.lost());
      }
    } catch (SQLException error) {
      if (SqlDialect.isConflict(error)) {
        // Above READ COMMITTED, the conflict may mean that the lock has a new holder. Read the row
        // again in a new transaction, and report a lost lock if the call's grant is gone.
        connection.rollback();
        try (SqlDialect.Reset unused = connection::rollback) {
          if (!isVisible(connection)) {
            throw call.reject(row.lost());
          }
        }
      } else if (dialect.isLockTimeout(error)) {
        throw call.rejectAsTimedOut("another transaction has locked its row in " + table());
      }
      throw translateSetupError(dialect, error);
    }
  }

  SQLException translateSetupError(SqlDialect dialect, SQLException error) {
    if (dialect.isHiddenByTableLocks(error)) {
      throw call.rejectAsUnfenceable(
          "LOCK TABLES hides the lock's table. Lock rows with FOR UPDATE", error);
    }
    if (SqlDialect.isAccessError(error)) {
      throw call.rejectAsUnfenceable(
          "the lock's table %s is not accessible to its transaction. Grant SELECT and UPDATE on it"
              .formatted(table()),
          error);
    }
    return error;
  }

  /** The order in which rows are locked. */
  @Override
  public int compareTo(LockRow other) {
    return LeaseFence.KEY_ORDER.compare(row, other.row);
  }
}
