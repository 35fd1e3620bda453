package dev.holdfast.guard.jdbc;

import dev.holdfast.Lease;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.fence.table.GuardPruner;
import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.guard.fence.table.Rejections;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.Token;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.ReplayBarrier;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import javax.sql.DataSource;

/**
 * Rejects stale fencing tokens in the caller's transaction, using a table with one row per
 * resource.
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * guard.check(connection, lease);       // first, before anything is read
 * ... read and write what the lock protects ...
 * connection.commit();
 * }</pre>
 *
 * <p><b>Guarantee.</b> A checked transaction commits only if no higher token was accepted for the
 * resource before its check. An earlier holder therefore cannot change what a later holder reads
 * after its check. This requires READ COMMITTED or above, and the check must come <b>first</b>:
 * earlier reads may be stale.
 *
 * <p><b>Cost.</b> The check locks the resource's row until the transaction ends, which serializes
 * that resource's transactions. A holder paused in mid-transaction blocks the next holder's check,
 * up to the database's timeouts; see {@code docs/guards.md}.
 *
 * <p><b>Limit.</b> It protects only writes in the same transaction, and only against writers that
 * also check.
 *
 * <p>An equal token is accepted, so one lease can span many transactions. A rollback undoes the
 * check, as does a rollback to an earlier savepoint. The guard never commits, rolls back or
 * retries. Database errors propagate as {@link SQLException}; retry the transaction after a
 * deadlock or serialization failure (SQLState class 40). MariaDB's error 1020, which occurs with
 * {@code innodb_snapshot_isolation} (the default from 11.6.2), is reported as SQLState 40001; the
 * caller's own statements still get HY000.
 *
 * <p>The first check also looks up the token column's type, so reuse the instance. A token that the
 * column cannot store exactly causes a {@link java.sql.SQLDataException}.
 *
 * <p>Supports PostgreSQL, MariaDB, MySQL, H2 and SQLite. Immutable and thread-safe, with one
 * connection per thread.
 */
public final class JdbcGuard {

  static final String DEFAULT_TABLE = "holdfast_guard";

  private static final Duration MIN_UNCHANGED = Duration.ofHours(1);

  private final String table;
  private final GuardTable rows;

  private JdbcGuard(String table) {
    this.table = table;
    this.rows = new GuardTable(table);
  }

  /**
   * The guard that keeps its tokens in the table {@code holdfast_guard}.
   *
   * @return a guard
   */
  public static JdbcGuard create() {
    return inTable(DEFAULT_TABLE);
  }

  /**
   * Returns a guard that stores its tokens in the given table.
   *
   * @param table its unquoted name, optionally schema-qualified; the database's case folding
   *     applies
   * @return a guard
   * @throws IllegalArgumentException if it is not a valid unquoted name
   */
  public static JdbcGuard inTable(String table) {
    return new JdbcGuard(SqlNames.table(table));
  }

  /**
   * The name of this guard's table.
   *
   * @return the unquoted name, with its schema if one was given
   */
  public String table() {
    return table;
  }

  /**
   * Creates the table if it does not exist; if it does, no DDL privilege is needed. The table has
   * one row per resource, with its highest token and the number of accepted checks. To use a
   * migration instead, see {@code docs/guards.md}.
   *
   * @param connection a connection with auto-commit on, because some databases commit before DDL
   * @throws SQLException if the table cannot be created
   * @throws IllegalStateException if auto-commit is off
   */
  public void createTable(Connection connection) throws SQLException {
    rows.create(connection);
  }

  /**
   * Accepts and records a token, unless a higher one was accepted for the resource.
   *
   * <p>Waits for any open transaction that has checked the same resource, then locks the resource's
   * row until this transaction ends.
   *
   * @param connection a connection with auto-commit off; this method neither commits nor closes it
   * @param resource the resource's name, which all writers must agree on; usually the lock's name.
   *     At most 1,024 bytes in UTF-8; PostgreSQL refuses the character NUL
   * @param token the fencing token of the writer's lease
   * @throws StaleTokenException if a higher token was accepted before. The transaction can still be
   *     used, but should be rolled back: the caller no longer holds the lock
   * @throws SQLException if a database error occurs; it is then unknown whether the token is stale
   * @throws IllegalStateException if auto-commit is on: the row lock would be released immediately
   *     and protect nothing
   * @throws IllegalArgumentException if the token is not positive, or the name is empty, too long
   *     or not valid Unicode
   */
  public void check(Connection connection, String resource, long token) throws SQLException {
    check(connection, resource, token, token);
  }

  private void check(Connection connection, String resource, long token, long tokenToRecord)
      throws SQLException {
    long accepted = record(connection, resource, token, tokenToRecord);
    if (accepted > token) {
      throw new StaleTokenException(resource, "table " + table, token, accepted);
    }
  }

  /** Returns the highest accepted token afterwards. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private long record(Connection connection, String resource, long token, long tokenToRecord)
      throws SQLException {
    ResourceNames.check(resource);
    Token.requireValid(token);
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "The guard of '"
              + resource
              + "' was checked outside of a transaction: it protects what is written in the"
              + " same transaction, so begin one (auto-commit off) before the check");
    }
    Connection own = ParsingWrappers.beneathSeata(connection);
    if (own == connection
        && ParsingWrappers.isParsedBySeata(connection)
        && SqlDialect.require(connection).has(Trait.SEATA_CANNOT_UNDO_GUARD)) {
      throw new SQLFeatureNotSupportedException(ParsingWrappers.SEATA_IS_HIDDEN);
    }
    ReplayBarrier barrier = ReplayBarrier.prepare(connection);
    rows.requireFits(own, token);
    long accepted = rows.raiseToken(own, resource, tokenToRecord);
    barrier.raise();
    return accepted;
  }

  /**
   * Accepts a reader's token unless a writer's higher token was accepted. The reader's token is not
   * recorded, because concurrent readers' tokens are unordered.
   *
   * <p>Locks the resource's row until the transaction ends, like {@link #check(Connection, String,
   * long)}, so checked readers are serialized too.
   *
   * @param connection a connection with auto-commit off
   * @param resource the resource name that the writers use
   * @param token the fencing token of the read lease
   * @throws StaleTokenException if a writer's higher token was accepted before
   * @throws SQLException if a database error occurs
   * @throws IllegalStateException if auto-commit is on
   * @throws IllegalArgumentException if the token is not positive, or the name is empty, too long
   *     or not valid Unicode
   */
  public void checkReader(Connection connection, String resource, long token) throws SQLException {
    check(connection, resource, token, GuardTable.NO_TOKEN);
  }

  /**
   * Like {@link #check(Connection, String, long)}, with the lock's name as the resource. If the
   * lease covers several locks (a multi-lock), each lock is checked, in a fixed order to avoid
   * deadlocks. For a read lock, use {@link #checkReader}.
   *
   * <p>Before it rejects a lease that seems to be held, it asks the lock store, for at most a
   * second, in order to give {@linkplain StaleTokenException#advice advice}. A command in that
   * advice covers the tokens of the table's first 100,000 rows, or only of the rejected row at
   * SERIALIZABLE and on SQLite. {@code holdfast doctor} reads all rows.
   *
   * @param connection a connection with auto-commit off
   * @param lease a lease of the lock that protects the data
   * @throws dev.holdfast.LockLostException if a lease of the SQL store has ended
   * @throws StaleTokenException if a higher token was accepted before
   * @throws SQLException if a database error occurs
   * @throws IllegalStateException if auto-commit is on
   */
  public void check(Connection connection, Lease lease) throws SQLException {
    for (Lease singleLockLease : lease.members()) {
      long token = singleLockLease.fencingToken();
      long accepted = record(connection, singleLockLease.name(), token, token);
      if (accepted > token) {
        throw Rejections.explain(singleLockLease, accepted, rows, connection);
      }
      if (singleLockLease instanceof StoreLease stored && stored.storeKind().contains("jdbc")) {
        // The SQL store can also fence a transaction through the lock's own row, and then records
        // the token in the guard table only if that table exists. A later holder may thus have
        // committed before the table was created, without leaving its token here. To rule that out,
        // require that the lease is still held: any later holder then starts after the table was
        // created.
        singleLockLease.requireRemaining(Duration.ZERO);
      }
    }
  }

  /**
   * Returns the highest accepted token visible to this transaction, for diagnostics and tests. It
   * does not lock the row, so the result may be stale.
   *
   * @param connection a connection with auto-commit on or off
   * @param resource the resource's name
   * @return the token; empty if none was accepted
   * @throws SQLException if a database error occurs
   */
  public OptionalLong acceptedToken(Connection connection, String resource) throws SQLException {
    ResourceNames.check(resource);
    long stored = rows.storedToken(connection, resource);
    return stored == GuardTable.NO_TOKEN ? OptionalLong.empty() : OptionalLong.of(stored);
  }

  /**
   * Deletes the rows that have not changed for the given time. Schedule it, for example daily, if
   * the application keeps using new lock names.
   *
   * <p><b>A deleted row no longer rejects older tokens.</b> Choose a time for which no writer can
   * hold its lease or stay paused and no replica can lag, such as a week. See {@code
   * docs/operating/pruning.md}.
   *
   * <p>Tokens are not timestamps, so each call notes the new and changed rows in a second table,
   * and a later call deletes those that are still the same. <b>The first call deletes nothing.</b>
   * That table has the guard table's name with the suffix {@code _seen}, and is created if it is
   * missing.
   *
   * <p>It borrows one connection, commits after at most 1,000 rows, and skips rows that a
   * transaction has locked. Several processes may call it at once. If the thread is interrupted, it
   * returns after the current batch, and the thread stays interrupted.
   *
   * @param dataSource leads to the primary that has the guard table
   * @param unchangedFor at least one hour, measured by the database's clock
   * @return the number of guard rows that this call has deleted
   * @throws SQLException if a statement fails or takes more than a minute, or if the second table
   *     is missing and cannot be created. Earlier batches stay committed, and the call can be
   *     repeated
   * @throws IllegalArgumentException if the time is less than one hour
   * @throws IllegalStateException inside a fenced call, or if the data source lends a connection
   *     that may belong to an open transaction
   */
  public long prune(DataSource dataSource, Duration unchangedFor) throws SQLException {
    Objects.requireNonNull(dataSource, "dataSource");
    if (unchangedFor.compareTo(MIN_UNCHANGED) < 0) {
      throw new IllegalArgumentException(
          "Rows must be unchanged for at least 1 hour before they are pruned, not "
              + DurationText.of(unchangedFor)
              + ". Choose a time for which no writer can be paused, such as 7 days");
    }
    try (Connection connection = IdleConnections.borrow(dataSource)) {
      return GuardPruner.prune(connection, rows, unchangedFor);
    }
  }
}
