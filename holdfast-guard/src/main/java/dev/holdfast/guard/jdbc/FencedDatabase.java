package dev.holdfast.guard.jdbc;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.spi.ClientHandle;
import dev.holdfast.spi.DurationText;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Runs transactions that commit only while their lock is held. Immutable and thread-safe. Keep one
 * instance per data source, because it remembers what it has found out about the database.
 *
 * <pre>{@code
 * FencedDatabase database = FencedDatabase.of(dataSource);
 * database.run(locks.lock("account:" + id), connection -> deposit(connection, id, amount));
 * }</pre>
 *
 * <p>A call acquires the lock, borrows a connection, runs the work, checks the lock in the
 * database, commits and releases. If the work throws, the open transaction is rolled back. The work
 * may commit on the connection, which is checked too. Closing the connection has no effect.
 *
 * <p>Besides those of {@link DistributedLock#acquire()}, a call throws these unchecked exceptions:
 *
 * <ul>
 *   <li>{@link LockNotAcquiredException}: the lock or its row stayed busy, or the transaction could
 *       not use the lock. Part of the work may have run, but nothing was committed.
 *   <li>{@link RolledBackException}: the lock was lost. Nothing was committed.
 *   <li>{@link PartlyCommittedException}: it failed after the work had committed.
 *   <li>{@link CommitUnknownException}: the database did not confirm a commit.
 *   <li>{@link IllegalStateException}: the setup cannot be fenced, for example without a guard
 *       table.
 * </ul>
 */
public final class FencedDatabase {

  /**
   * Work in a fenced transaction.
   *
   * @param <X> what it may throw besides {@link SQLException}
   */
  @FunctionalInterface
  public interface Action<X extends Exception> {
    /**
     * Does the work.
     *
     * @param connection has auto-commit off, and is valid until this method returns
     * @throws SQLException to roll back
     * @throws X to roll back
     */
    void run(Connection connection) throws SQLException, X;
  }

  /**
   * Work with a result.
   *
   * @param <T> the result
   * @param <X> what it may throw besides {@link SQLException}
   */
  @FunctionalInterface
  public interface Function<T extends @Nullable Object, X extends Exception> {
    /**
     * Does the work.
     *
     * @param connection has auto-commit off, and is valid until this method returns
     * @return the result
     * @throws SQLException to roll back
     * @throws X to roll back
     */
    T call(Connection connection) throws SQLException, X;
  }

  private static final System.Logger LOGGER = System.getLogger(FencedDatabase.class.getName());

  // Even a call that does not wait for its lock may have to wait for its predecessor's commit.
  private static final Duration MIN_ROW_WAIT = Duration.ofSeconds(1);
  private static final Duration MAX_ROW_WAIT = Duration.ofSeconds(5);

  private final DataSource source;
  private final @Nullable JdbcGuard guard;
  private final Duration idleTimeout;
  private final Fencer fencer;

  private FencedDatabase(DataSource source, @Nullable JdbcGuard guard, Duration idleTimeout) {
    this.source = source;
    this.guard = guard;
    this.idleTimeout = idleTimeout;
    this.fencer =
        new Fencer(
            guard == null ? JdbcGuard.DEFAULT_TABLE : guard.table(),
            guard != null,
            Fencer.Creation.ON_REQUEST,
            idleTimeout,
            false);
  }

  /**
   * Creates an instance without connecting. Its calls check the lock's own row if the SQL store
   * keeps that in this database, and the table {@code holdfast_guard} if that exists.
   *
   * @param dataSource leads to a primary of PostgreSQL, MariaDB, MySQL, H2 or SQLite
   * @return the instance
   */
  public static FencedDatabase of(DataSource dataSource) {
    return new FencedDatabase(
        Objects.requireNonNull(dataSource, "dataSource"), null, Duration.ZERO);
  }

  /**
   * Returns a copy that uses this guard's table, and requires it even beside the lock's own row.
   *
   * @param guard the guard that other writers use
   * @return the copy
   */
  public FencedDatabase withGuard(JdbcGuard guard) {
    return new FencedDatabase(source, Objects.requireNonNull(guard, "guard"), idleTimeout);
  }

  /**
   * Returns a copy whose transactions the database ends if they are idle for this long, so that a
   * paused holder's row locks do not block its successor. The default is the session TTL in the SQL
   * store's database, and otherwise no limit. H2 and SQLite ignore it.
   *
   * @param timeout from one second to 24 days
   * @return the copy
   */
  public FencedDatabase withIdleTimeout(Duration timeout) {
    if (timeout.toSeconds() < 1 || timeout.compareTo(Duration.ofDays(24)) > 0) {
      throw new IllegalArgumentException(
          "The idle timeout must be from 1 second to 24 days, not " + DurationText.of(timeout));
    }
    return new FencedDatabase(source, guard, timeout);
  }

  /**
   * Creates the guard table unless it exists. Several processes may do so at once.
   *
   * @throws SQLException if the database is not supported, or refuses
   * @throws IllegalStateException if the data source lends a connection with an open transaction
   */
  public void createGuardTable() throws SQLException {
    try (Connection connection = source.getConnection()) {
      if (!fencer.createTable(connection)) {
        throw new IllegalStateException("Call createGuardTable outside a transaction");
      }
    }
  }

  /**
   * Runs the work under the lock, waiting up to the client's default wait. If the thread owns the
   * lock through {@code lock()}, the call uses that hold.
   *
   * @param <X> what else the work may throw
   * @param lock a lock, a read lock or a multi-lock
   * @param work uses the connection
   * @throws SQLException if the work or the database throws it
   * @throws X if the work throws it
   * @throws InterruptedException if the thread is interrupted while it waits for the lock
   */
  public <X extends Exception> void run(DistributedLock lock, Action<X> work)
      throws SQLException, InterruptedException, X {
    call(lock, asFunction(work));
  }

  /**
   * Like {@link #run(DistributedLock, Action)}, with a wait.
   *
   * @param <X> what else the work may throw
   * @param lock a lock, a read lock or a multi-lock
   * @param wait the longest wait for the lock, not negative
   * @param work uses the connection
   * @throws SQLException if the work or the database throws it
   * @throws X if the work throws it
   * @throws InterruptedException if the thread is interrupted while it waits for the lock
   */
  public <X extends Exception> void run(DistributedLock lock, Duration wait, Action<X> work)
      throws SQLException, InterruptedException, X {
    call(lock, wait, asFunction(work));
  }

  /**
   * Runs the work under a lease, which stays open.
   *
   * @param <X> what else the work may throw
   * @param lease a lease that the caller holds, and closes after this call
   * @param work uses the connection
   * @throws SQLException if the work or the database throws it
   * @throws X if the work throws it
   */
  public <X extends Exception> void run(Lease lease, Action<X> work) throws SQLException, X {
    call(lease, asFunction(work));
  }

  /**
   * Like {@link #run(DistributedLock, Action)}, with a result.
   *
   * @param <T> the result
   * @param <X> what else the work may throw
   * @param lock a lock, a read lock or a multi-lock
   * @param work uses the connection
   * @return the work's result, once it is committed
   * @throws SQLException if the work or the database throws it
   * @throws X if the work throws it
   * @throws InterruptedException if the thread is interrupted while it waits for the lock
   */
  public <T extends @Nullable Object, X extends Exception> T call(
      DistributedLock lock, Function<T, X> work) throws SQLException, InterruptedException, X {
    return acquireAndCall(lock, null, work);
  }

  /**
   * Like {@link #run(DistributedLock, Action)}, with a wait and a result.
   *
   * @param <T> the result
   * @param <X> what else the work may throw
   * @param lock a lock, a read lock or a multi-lock
   * @param wait the longest wait for the lock, not negative
   * @param work uses the connection
   * @return the work's result, once it is committed
   * @throws SQLException if the work or the database throws it
   * @throws X if the work throws it
   * @throws InterruptedException if the thread is interrupted while it waits for the lock
   */
  public <T extends @Nullable Object, X extends Exception> T call(
      DistributedLock lock, Duration wait, Function<T, X> work)
      throws SQLException, InterruptedException, X {
    if (wait.isNegative()) {
      throw new IllegalArgumentException("The wait must not be negative: " + DurationText.of(wait));
    }
    return acquireAndCall(lock, wait, work);
  }

  /**
   * Like {@link #run(Lease, Action)}, with a result.
   *
   * @param <T> the result
   * @param <X> what else the work may throw
   * @param lease a lease that the caller holds, and closes after this call
   * @param work uses the connection
   * @return the work's result, once it is committed
   * @throws SQLException if the work or the database throws it
   * @throws X if the work throws it
   */
  public <T extends @Nullable Object, X extends Exception> T call(Lease lease, Function<T, X> work)
      throws SQLException, X {
    Objects.requireNonNull(work, "work");
    return new PlainTransaction(lease, MAX_ROW_WAIT, fencer).run(source, work);
  }

  private <T extends @Nullable Object, X extends Exception> T acquireAndCall(
      DistributedLock lock, @Nullable Duration wait, Function<T, X> work)
      throws SQLException, InterruptedException, X {
    Objects.requireNonNull(work, "work");
    if (lock.getHoldCount() > 0) {
      return call(lock.currentLease().orElseThrow(), work);
    }

    Duration rowWait =
        wait == null || wait.compareTo(MAX_ROW_WAIT) > 0
            ? MAX_ROW_WAIT
            : Collections.max(List.of(wait, MIN_ROW_WAIT));
    Lease lease = acquire(lock, wait);
    try {
      return new PlainTransaction(lease, rowWait, fencer).run(source, work);
    } finally {
      release(lease);
    }
  }

  private static Lease acquire(DistributedLock lock, @Nullable Duration wait)
      throws InterruptedException {
    if (!PlainTransaction.storesHolding(lock.name()).isEmpty()) {
      return acquireAgain(lock);
    }
    for (DistributedLock member :
        lock instanceof ClientHandle multi ? multi.memberLocks() : List.<DistributedLock>of()) {
      if (member instanceof ClientHandle handle
          && PlainTransaction.storesHolding(member.name()).contains(handle.owner().store())) {
        // Only a trial: the call may wait for the other members.
        handle.discard(acquireAgain(member));
      }
    }
    return wait == null ? lock.acquire() : lock.acquire(wait);
  }

  /** Only a second reader can succeed, and only if no writer is waiting for the first. */
  private static Lease acquireAgain(DistributedLock lock) throws InterruptedException {
    return lock.tryAcquire(Duration.ZERO)
        .orElseThrow(() ->
            new IllegalStateException(
                ("A FencedDatabase call would wait for lock '%s', which the call around it holds. Pass that"
                        + " call's connection or lease on instead, and acquire any other lock with it in a multi-lock")
                    .formatted(lock.name())));
  }

  /** Every commit was checked, and an exception could make the caller repeat them. */
  private static void release(Lease lease) {
    try {
      lease.close();
    } catch (LockLostException lost) {
      LOGGER.log(
          Level.WARNING,
          "Lock ''{0}'' was lost during a call ({1}). Fencing covers only the work on its connection",
          lost.lockName(),
          lost.reason());
    } catch (HoldfastException failure) {
      LOGGER.log(Level.WARNING, failure.getMessage());
    }
  }

  private static <X extends Exception> Function<Boolean, X> asFunction(Action<X> work) {
    Objects.requireNonNull(work, "work");
    return connection -> {
      work.run(connection);
      return true;
    };
  }
}
