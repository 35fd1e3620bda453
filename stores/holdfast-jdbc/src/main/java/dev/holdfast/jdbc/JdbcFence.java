package dev.holdfast.jdbc;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.jdbc.fence.MarkedTransaction;
import dev.holdfast.jdbc.session.LeaseFence;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.spi.DurationText;
import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.LockRow.Grant;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.ReplayBarrier;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlRunner;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.Trait;
import dev.holdfast.sql.TransactionMark.Seen;
import dev.holdfast.store.support.LeaseTimes;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that commits only while a lease of the SQL store is held. The data must be in the
 * same database as the lock; no further table is needed.
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
 *   ... read and write what the lock protects ...
 *   fence.commit();
 * }
 * }</pre>
 *
 * <p><b>Guarantee.</b> The transaction commits before the lock is granted to a conflicting holder,
 * or not at all. A later holder therefore reads what it wrote. This requires READ COMMITTED or
 * above, and a transaction that begins after the lease was acquired.
 *
 * <p><b>Cost.</b> The lock's row stays locked from the check to the commit. Releasing the lease
 * always goes through the database; it is never handed directly to another thread of this client.
 * The database ends the connection if the transaction stays idle, so that a paused holder cannot
 * block others.
 *
 * <p><b>Limit.</b> A fence does not exclude a writer that uses only a {@code JdbcGuard}. As long as
 * a lock has such writers, check the guard in fenced transactions too.
 *
 * <p><b>Order.</b> Acquire, begin, check, commit, release. A commit before the check, such as that
 * of jOOQ's {@code transaction()}, is not fenced; begin the fence inside such a call instead. A
 * lease that is closed between the check and the commit is released in the background, with a
 * warning.
 *
 * <p>Like its connection, an instance is used by one thread at a time.
 */
public final class JdbcFence implements AutoCloseable {

  /** PostgreSQL stores its timeouts as 32-bit milliseconds. */
  private static final Duration IDLE_TIMEOUT_MAX = Duration.ofDays(24);

  private static final String ENDED_INSIDE =
      "The transaction fenced by '%s' ended before its check. If it was committed, as by jOOQ's"
          + " transaction() or Connection.commit(), its writes are stored and were not fenced."
          + " Commit with fence.commit(), or call fence.check() before a framework commits";

  private final Connection connection;
  private final List<LeaseFence> locks;
  private final SqlDialect dialect;
  private final SqlRunner runner;
  private final MarkedTransaction transaction;

  /** PostgreSQL's id of the checked transaction. */
  private long transactionId;

  private @Nullable Exception rollbackFailure;
  private boolean checked;
  private boolean ended;
  private boolean closed;

  private JdbcFence(
      Connection connection, Lease lease, boolean exclusive, @Nullable Duration idleTimeout)
      throws SQLException {
    if (idleTimeout != null && idleTimeout.compareTo(Duration.ZERO) <= 0) {
      throw new IllegalArgumentException(
          "The idle timeout must be positive, not " + DurationText.of(idleTimeout));
    }
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "A fence protects the writes of one transaction, so turn auto-commit off first");
    }
    this.connection = connection;
    this.locks =
        lease.members().stream()
            .map(member -> LeaseFence.of(member, exclusive).orElseThrow(() -> foreignLease(member)))
            .sorted(LockRow.KEY_ORDER)
            .toList();
    Duration idle =
        idleTimeout == null
            ? Collections.min(locks.stream().map(LeaseFence::sessionTtl).toList())
            : idleTimeout;
    // Refuses a database that cannot be the store's.
    Dialect.of(connection);
    this.dialect = SqlDialect.require(connection);
    Duration limit = Collections.min(List.of(idle, IDLE_TIMEOUT_MAX));
    this.runner =
        new SqlRunner(ParsingWrappers.beneathSeata(connection), dialect, new AtomicBoolean());
    this.transaction = new MarkedTransaction(connection, runner, limit);
  }

  /**
   * Fences the connection's transaction with an exclusive lease. The transaction may then be idle
   * for at most the lease's session TTL. Call this before its first query or savepoint.
   *
   * @param connection a connection to the lock's database, with auto-commit off
   * @param lease a lease of a lock, a write lock or a multi-lock of those
   * @return the fence, which the caller must close
   * @throws LockLostException if the lease has ended
   * @throws IllegalArgumentException if the lease is not from a lock of the SQL store
   * @throws IllegalStateException if auto-commit is on
   * @throws SQLException if the database is not supported, or a statement fails
   */
  public static JdbcFence begin(Connection connection, Lease lease) throws SQLException {
    return new JdbcFence(connection, lease, /* exclusive= */ true, /* idleTimeout= */ null);
  }

  /**
   * Like {@link #begin(Connection, Lease)}, with another idle timeout.
   *
   * @param connection a connection to the lock's database, with auto-commit off
   * @param lease a lease of a lock, a write lock or a multi-lock of those
   * @param idleTimeout positive; the longest pause between two statements, and so the longest time
   *     for which a paused holder blocks others. MariaDB and MySQL round it up to seconds. If the
   *     connection already has a shorter timeout, that one is kept
   * @return the fence, which the caller must close
   * @throws SQLException if the database is not supported, or a statement fails
   */
  public static JdbcFence begin(Connection connection, Lease lease, Duration idleTimeout)
      throws SQLException {
    return new JdbcFence(
        connection,
        lease,
        /* exclusive= */ true,
        Objects.requireNonNull(idleTimeout, "idleTimeout"));
  }

  /**
   * Like {@link #begin(Connection, Lease)}, but excludes only writers.
   *
   * @param connection a connection to the lock's database, with auto-commit off
   * @param lease a read lease, a downgraded lease, or a multi-lock's lease that includes one
   * @return the fence, which the caller must close
   * @throws SQLException if the database is not supported, or a statement fails
   */
  public static JdbcFence beginReader(Connection connection, Lease lease) throws SQLException {
    return new JdbcFence(connection, lease, /* exclusive= */ false, /* idleTimeout= */ null);
  }

  /**
   * Like {@link #begin(Connection, Lease, Duration)}, but excludes only writers.
   *
   * @param connection a connection to the lock's database, with auto-commit off
   * @param lease a read lease, a downgraded lease, or a multi-lock's lease that includes one
   * @param idleTimeout positive; the longest pause between two statements
   * @return the fence, which the caller must close
   * @throws SQLException if the database is not supported, or a statement fails
   */
  public static JdbcFence beginReader(Connection connection, Lease lease, Duration idleTimeout)
      throws SQLException {
    return new JdbcFence(
        connection,
        lease,
        /* exclusive= */ false,
        Objects.requireNonNull(idleTimeout, "idleTimeout"));
  }

  private static IllegalArgumentException foreignLease(Lease lease) {
    return new IllegalArgumentException(
        lease
            + " is not the lease of a lock in the SQL store; check it with a JdbcGuard. That is"
            + " also needed while the client has a previous store");
  }

  /**
   * Calls {@link #check}, then commits.
   *
   * @throws LockLostException if the lease has ended; this call has committed nothing
   * @throws IllegalStateException in the same cases as {@link #check}
   * @throws SQLException if the check or the commit fails; in the latter case, the outcome may be
   *     unknown
   */
  public void commit() throws SQLException {
    verify(/* committing= */ true);
    try {
      connection.commit();
      ended = true;
    } catch (SQLException | RuntimeException failure) {
      discardAfter(failure);
      throw failure;
    }
  }

  /**
   * Verifies the lease, and delays the next conflicting grant until the transaction ends. Use this
   * instead of {@link #commit} if a framework commits. Flush its writes first. Once the check has
   * passed, ending the transaction is up to the caller.
   *
   * <p>If the check fails, the open transaction's writes cannot commit, even if the exception is
   * caught. They are rolled back, and later statements run in a new, unfenced transaction. If the
   * connection refuses a rollback, as under JTA, it is aborted, so the transaction manager's commit
   * fails. Call this before closing the connection.
   *
   * @throws LockLostException if the lease has ended
   * @throws IllegalStateException if the connection leads to another database, the transaction's
   *     snapshot is older than the lease, the lease is not exclusive although {@link #begin}
   *     requires that, or the fence has ended. Also replaces any other failure if the transaction
   *     ended before its first check: its writes may be stored, so do not repeat them blindly
   * @throws SQLException if a database error occurs. PostgreSQL refuses the check in a read-only
   *     transaction; there, call {@link Lease#requireRemaining} after the last query instead
   */
  public void check() throws SQLException {
    verify(/* committing= */ false);
    checked = true;
    transaction.mark.rearm();
    locks.forEach(lock -> lock.onChecked(transactionId));
  }

  private void verify(boolean committing) throws SQLException {
    if (ended || connection.getAutoCommit()) {
      throw new IllegalStateException("The fenced transaction has ended; begin a new fence");
    }
    try {
      requireLeases();
      // PostgreSQL answers nothing after an error. On InnoDB, the caller may still need its
      // savepoints.
      if (committing || !transaction.mark.isSavepoint()) {
        transaction.readMark();
      }
      for (LeaseFence lock : locks) {
        lockRow(lock);
      }
      // Taking the row locks may have waited.
      requireLeases();
    } catch (LockLostException lost) {
      discardAfter(lost);
      throw withOutcome(lost);
    } catch (SQLException | RuntimeException failure) {
      discardAfter(failure);
      throw failure;
    }
    warnIfEndedInside();
  }

  /** After a passed check, ending the transaction is the caller's job. */
  private boolean endedInside() {
    return !checked && transaction.mark.seen() == Seen.GONE;
  }

  private void warnIfEndedInside() {
    if (endedInside()) {
      locks.get(0).warnOnce(ENDED_INSIDE);
    }
  }

  /**
   * Rewords a lease's exception to say what became of the transaction. The original message advises
   * not to start the work, but here the work has already been done.
   */
  private LockLostException withOutcome(LockLostException lost) {
    String name = lost.lockName();
    return locks.stream()
        .map(LeaseFence::lease)
        .filter(lease -> lease.name().equals(name) && !lease.isHeld())
        .findFirst()
        .map(lease ->
            lease
                    .lossReason()
                    .map(reason -> "was lost (" + reason + ")")
                    .orElse("was released or has expired")
                + LeaseTimes.clauseOf(lost).map(clause -> " after its " + clause).orElse(""))
        .map(end -> {
          LockLostException reworded =
              new LockLostException(
                  "Lease of '%s' %s, so %s".formatted(name, end, outcome()),
                  name,
                  lost.store(),
                  lost.reason());
          Arrays.stream(lost.getSuppressed()).forEach(reworded::addSuppressed);
          return reworded;
        })
        .orElse(lost);
  }

  private String outcome() {
    if (transaction.mark.seen() != Seen.PRESENT) {
      return "the check failed. Anything committed earlier inside this fence remains stored.";
    }
    return rollbackFailure == null
        ? "the transaction was rolled back. To repeat it, acquire a new lease."
        : "the check failed. The connection could not roll back, as under JTA; do not use it again.";
  }

  private void requireLeases() {
    locks.forEach(lock -> lock.lease().requireRemaining(Duration.ZERO));
  }

  private void lockRow(LeaseFence lock) throws SQLException {
    SQLException error = null;
    try {
      AtomicReference<Grant> found = new AtomicReference<>(Grant.ABSENT);
      ReplayBarrier barrier = ReplayBarrier.prepare(connection);
      runner.run(batch -> {
        if (dialect.has(Trait.UNBOUNDED_LOCK_WAITS)) {
          batch.limitTime(lock.sessionTtl());
        }
        lock.lock(batch, found::set);
        dialect.readTransactionId(batch, id -> transactionId = id);
      });
      Grant grant = found.get();
      if (grant == Grant.VALID) {
        barrier.raise();
        return;
      }
      if (grant == Grant.SUPERSEDED) {
        throw new IllegalStateException(
            "The lease of '%s' is not exclusive; for a read or downgraded lease, use beginReader"
                .formatted(lock.lease().name()));
      }
    } catch (SQLException failure) {
      // InnoDB ends the transaction after a deadlock, and optionally after a lock timeout.
      transaction.mark.forget();
      if (!SqlDialect.isConflict(failure)
          && !dialect.isLockTimeout(failure)
          && !dialect.isMissingTable(failure)) {
        throw failure;
      }
      error = failure;
    }
    // Roll back before asking the store, which may need the rows that this transaction has locked.
    discard();
    lock.requireHeldInStore();
    if (error != null && !dialect.isMissingTable(error)) {
      throw error;
    }
    throw new IllegalStateException(
        ("The lease of '%s' is held, but this transaction does not see its grant in %s. Begin the"
                + " transaction after acquiring the lease, and in the lock's database. For another"
                + " database, use a JdbcGuard")
            .formatted(lock.lease().name(), lock.table()),
        error);
  }

  private void discard() {
    if (!ended) {
      ended = true;
      try {
        transaction.discard();
      } catch (SQLException | RuntimeException failure) {
        rollbackFailure = failure;
      }
    }
  }

  /** Throws another exception if the failure would invite repeating work that may be stored. */
  private void discardAfter(Exception failure) {
    discard();
    if (rollbackFailure != null) {
      failure.addSuppressed(rollbackFailure);
    }
    if (endedInside()) {
      throw new IllegalStateException(
          ENDED_INSIDE.formatted(locks.get(0).lease().name())
              + ". The fence has since failed; look at the data before repeating the work",
          failure);
    }
  }

  /**
   * Rolls the transaction back unless its check has passed, and restores the connection's idle
   * timeout. Does not close the lease, and aborts the connection only if it refuses the rollback,
   * or fails after a passed check. Later calls do nothing.
   *
   * <p>On MariaDB and MySQL, call this after the commit but before the connection returns to its
   * pool. If it is called earlier, the idle timeout no longer protects the commit. If it is called
   * later, the pooled connection keeps the short timeout.
   *
   * @throws SQLException if a statement fails; not thrown once {@link #check} has run
   */
  @Override
  public void close() throws SQLException {
    if (closed) {
      return;
    }
    boolean unchecked = !checked && !ended;
    boolean mayAwaitCommit = checked && !ended;
    closed = true;
    ended = true;
    try {
      if (unchecked && !connection.getAutoCommit()) {
        transaction.discard();
        warnIfEndedInside();
      }
      dialect.restoreIdle(connection);
    } catch (SQLException failure) {
      // An exception after a successful commit would invite a retry that writes twice.
      if (unchecked) {
        throw failure;
      }
      // A driver that has reconnected would let the commit of the lost transaction succeed.
      if (mayAwaitCommit && failure.getSQLState() != null && !connection.isClosed()) {
        SqlTransactions.abort(connection);
      }
    }
  }
}
