package dev.holdfast.jdbc.fence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.session.JdbcSession;
import dev.holdfast.jdbc.state.FenceColumn;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.store.codec.KeyValueCodec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Checks, on the application's connection, that a lock's row still shows a lease's grant.
 *
 * <p>A row shows the grant if it contains the lease's request and no conflicting grant has changed
 * its {@link FenceColumn}. Request ids are unique, so this also proves that the connection leads to
 * the lock's database or to a replica that has caught up. The session table is never read: at
 * SERIALIZABLE, InnoDB would lock the session's row and block its renewal.
 *
 * <p>Immutable. Methods block on the caller's thread.
 */
public final class LeaseFence {

  /** What a row shows of the lease's grant. */
  public enum Grant {
    VALID,
    /**
     * The row still has the request, but its {@code fence} column has changed, as after a
     * downgrade.
     */
    SUPERSEDED,
    /** The lease has ended, or this is another database or an older state of the right one. */
    ABSENT
  }

  /** The order of the primary key, in which InnoDB also locks rows for the store's own writes. */
  public static final Comparator<LeaseFence> KEY_ORDER =
      Comparator.comparing(fence -> fence.key, Arrays::compareUnsigned);

  // The subquery takes no lock, so it reads the transaction's snapshot even where the outer query
  // reads the latest row, as on InnoDB.
  private static final String SELECT =
      "SELECT fence, POSITION(? IN state), (SELECT version FROM %1$s s WHERE s.name = ?)"
          + " FROM %1$s r WHERE r.name = ?";

  // Without a FROM clause, FOR UPDATE locks nothing. It makes Pgpool-II choose the primary.
  private static final String SELECT_ON_PRIMARY =
      "SELECT (SELECT fence FROM %1$s WHERE name = ?),"
          + " (SELECT POSITION(? IN state) FROM %1$s WHERE name = ?),"
          + " (SELECT version FROM %1$s WHERE name = ?) FOR UPDATE";

  private final Lease lease;
  private final OwnRequest request;
  private final JdbcSession session;
  private final boolean exclusive;
  private final byte[] key;

  private LeaseFence(Lease lease, boolean exclusive, OwnRequest request, JdbcSession session) {
    this.exclusive = exclusive;
    this.lease = lease;
    this.request = request;
    this.session = session;
    this.key = RowKey.of(request.resource()).bytes();
  }

  /**
   * Returns the fence of a single lock's lease; empty if it is not a lock of the SQL store. Also
   * disables the lease's local handoff, which would not wait for a locked row.
   *
   * @param exclusive whether the lease must be exclusive; if false, a read lease is valid too
   * @throws LockLostException if the lease has ended
   */
  public static Optional<LeaseFence> of(Lease lease, boolean exclusive) {
    Optional<OwnRequest> request =
        lease instanceof StoreLease storeLease ? storeLease.ownRequest() : Optional.empty();
    lease.requireRemaining(Duration.ZERO);
    return request
        .filter(it -> it.session() instanceof JdbcSession && RowKey.of(it.resource()).isLock())
        .map(it -> new LeaseFence(lease, exclusive, it, (JdbcSession) it.session()));
  }

  public Lease lease() {
    return lease;
  }

  /** The table of the lock's row. */
  public String table() {
    return session.tableNames().resource();
  }

  public Duration sessionTtl() {
    return session.ttl();
  }

  /** Reads the row. Takes no lock in auto-commit mode. */
  public Grant read(Connection connection) throws SQLException {
    boolean postgres = Dialect.of(connection) == Dialect.POSTGRESQL;
    String sql = (postgres ? SELECT_ON_PRIMARY : SELECT).formatted(table());
    try (PreparedStatement query = connection.prepareStatement(sql)) {
      if (postgres) {
        query.setBytes(1, key);
      }
      return findGrant(query, postgres ? 2 : 1);
    }
  }

  /**
   * Locks the row, so that no conflicting grant can commit before this transaction ends. Above READ
   * COMMITTED, PostgreSQL reports such a grant as a serialization failure.
   */
  public Grant lock(Connection connection) throws SQLException {
    boolean postgres = Dialect.of(connection) == Dialect.POSTGRESQL;
    try (PreparedStatement query = prepareLock(connection, postgres)) {
      if (postgres) {
        // Unlike InnoDB, PostgreSQL has no lock timeout by default.
        query.setQueryTimeout(FenceSettings.seconds(sessionTtl()));
      }
      return findGrant(query, 1);
    }
  }

  private PreparedStatement prepareLock(Connection connection, boolean postgres)
      throws SQLException {
    String select = SELECT.formatted(table());
    // A waiter that joins the queue changes the row too. Above READ COMMITTED, that would fail
    // FOR SHARE on PostgreSQL, and any locking read under MariaDB's snapshot isolation.
    if (!postgres) {
      return connection.prepareStatement(
          FenceSettings.withoutSnapshotIsolation(connection, select + " LOCK IN SHARE MODE"));
    }
    try {
      return connection.prepareStatement(select + " FOR KEY SHARE OF r");
    } catch (SQLException refused) {
      if (refused.getSQLState() != null) {
        throw refused;
      }
      // A wrapper that parses SQL, such as Druid's firewall, may not know KEY SHARE. The stronger
      // lock is as safe.
      return connection.prepareStatement(select + " FOR SHARE");
    }
  }

  private Grant findGrant(PreparedStatement query, int firstParameter) throws SQLException {
    query.setBytes(
        firstParameter,
        ("\nid=" + KeyValueCodec.encode(request.id().value()) + " ").getBytes(UTF_8));
    query.setBytes(firstParameter + 1, key);
    query.setBytes(firstParameter + 2, key);
    // MySQL's driver refuses executeQuery for a statement that starts with SET.
    query.execute();
    try (ResultSet row = query.getResultSet()) {
      long sequence = request.sequence();
      // Column 2 is the position of the request's entry, and column 3 is the row's version in this
      // transaction's snapshot.
      if (!row.next() || row.getLong(2) == 0 || row.getLong(3) < sequence) {
        return Grant.ABSENT;
      }
      long fence = row.getLong(1);
      // A reader may be using the write lock that its thread holds.
      boolean valid =
          FenceColumn.isValidForWriter(fence, sequence)
              || (!exclusive && FenceColumn.isValidForReader(fence, sequence));
      return valid ? Grant.VALID : Grant.SUPERSEDED;
    }
  }

  /**
   * Asks the store whether the lease is held. If it is, an earlier query that did not show the
   * grant has read another database or an older state.
   *
   * @throws LockLostException if the lease has ended
   * @throws HoldfastException if the store fails to answer
   */
  public void requireHeldInStore() {
    lease.requireRemaining(Duration.ZERO);
    try {
      // shrink() releases all but the given number of units. Keeping all of them changes nothing,
      // but reports whether the request still holds the lock.
      ShrinkAnswer answer =
          session
              .shrink(request.resource(), request.id(), Request.ALL)
              .toCompletableFuture()
              .get(lease.remaining().toMillis() + 1, MILLISECONDS);
      if (answer != ShrinkAnswer.SHRUNK) {
        throw lost();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw unconfirmed(interrupted);
    } catch (ExecutionException | TimeoutException failure) {
      lease.requireRemaining(Duration.ZERO);
      throw failure.getCause() instanceof HoldfastException translated
          ? translated
          : unconfirmed(failure);
    }
  }

  private StoreUnavailableException unconfirmed(Exception cause) {
    return new StoreUnavailableException(
        "The store has not confirmed the lease of '%s'".formatted(lease.name()),
        lease.name(),
        "table " + table(),
        cause);
  }

  /**
   * Returns the exception for a row that no longer shows the grant. Its reason, {@code STORE_SAID},
   * means that the store reported the loss.
   */
  public LockLostException lost() {
    return new LockLostException(
        "Lease of '%s' was lost: its row in %s no longer shows its grant. Stop this work."
            .formatted(lease.name(), table()),
        lease.name(),
        "table " + table(),
        LossReason.STORE_SAID);
  }
}
