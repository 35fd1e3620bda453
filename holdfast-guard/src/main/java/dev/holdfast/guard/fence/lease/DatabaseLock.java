package dev.holdfast.guard.fence.lease;

import dev.holdfast.guard.fence.lease.KnownServer.Operation;
import dev.holdfast.guard.fence.protocol.SqlSupplier;
import dev.holdfast.guard.fence.protocol.SystemClock;
import dev.holdfast.sql.NamedLockSql;
import dev.holdfast.sql.NamedLockSql.Attempt;
import dev.holdfast.sql.NamedLockSql.Holder;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.SqlSavepoint;
import dev.holdfast.sql.SqlTransactions;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The database's own locks on one borrowed connection. All methods do nothing where it has none.
 * Like the connection, it is used by one thread at a time, except for {@link #releaseIfLingering}.
 */
public final class DatabaseLock {
  /** The result of {@link #awaitOthers}. */
  public enum Wait {
    NONE,
    ENDED,
    TIMED_OUT
  }

  /** With some drivers, the read-only flag selects another server. */
  private record Route(KnownServer.Address address, boolean readOnly) {}

  /** PostgreSQL and MySQL limit the size of a query. */
  private static final int MAX_KEYS_PER_QUERY = 500;

  private static final long MAX_PAUSE_MILLIS = 20;

  private final Connection connection;
  private final SqlDialect dialect;
  private final KnownServer server;

  /** Guards the next four fields. The lease's thread may have passed the connection on. */
  private final ReentrantLock mutex = new ReentrantLock();

  /** The keys that the session may hold until it releases them, and its physical connection. */
  private final Set<Long> held = new LinkedHashSet<>(2);

  private Connection holder;

  /** Whether no open work needs them. */
  private boolean lingers;

  /** The grants for whose leases the open transaction has taken keys. */
  private final Set<GrantCommits> committing = new HashSet<>(2);

  private int readerSlot;

  /** The server's id of the session that has taken keys for the open work; otherwise zero. */
  private volatile long session;

  /** The application's last statement, whose open results could block the release. */
  @Nullable Statement lastStatement;

  public DatabaseLock(Connection connection, DataSource source, SqlDialect dialect)
      throws SQLException {
    this.connection = connection;
    this.holder = connection;
    this.dialect = dialect;
    this.server = KnownServer.of(source, connection);
  }

  private @Nullable NamedLockSql sql() throws SQLException {
    return server.locks(connection, dialect);
  }

  public boolean endsWithTransaction() throws SQLException {
    NamedLockSql sql = sql();
    return sql != null && sql.endsWithTransaction();
  }

  /** Whether it may have keys. */
  public boolean isTaken() {
    return session != 0;
  }

  /** Whether the session keeps another from taking the key of an exclusive lease. */
  public boolean hasKeyOf(LeaseKey lease) {
    mutex.lock();
    try {
      return held.contains(lease.value());
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Waits until no earlier holder of the leases can commit here, unless that is already known.
   *
   * @param own the thread's other connections, for which it must not wait
   */
  public Wait awaitEarlierHolders(
      Collection<LeaseKey> leases, boolean readOnly, Duration limit, Collection<DatabaseLock> own)
      throws SQLException {
    Route route = new Route(server.address, readOnly);
    List<LeaseKey> unknown = leases.stream().filter(it -> !it.isCleared(route)).toList();
    Wait wait = unknown.isEmpty() ? Wait.NONE : awaitOthers(unknown, limit, own);
    if (wait != Wait.TIMED_OUT) {
      unknown.forEach(it -> it.markCleared(route));
    }
    // The next holder runs on another thread, which must also wait for this one's transactions.
    if (wait != Wait.TIMED_OUT && own.isEmpty() && !isTaken()) {
      unknown.forEach(it -> it.grant().markCleared(route));
    }
    return wait;
  }

  /** Spares the leases a further wait, although an earlier holder may still commit. */
  void stopAwaiting(Collection<LeaseKey> leases, boolean readOnly) {
    leases.forEach(it -> it.markCleared(new Route(server.address, readOnly)));
  }

  /** Waits for the commits that are in progress now. Later ones cannot be an earlier holder's. */
  private Wait awaitOthers(
      Collection<LeaseKey> leases, Duration limit, Collection<DatabaseLock> own)
      throws SQLException {
    NamedLockSql sql = sql();
    if (sql == null) {
      return Wait.NONE;
    }
    List<Long> keys = LockKeys.toAwait(leases);
    // Inside PostgreSQL's transaction, the probe would take the snapshot before the wait.
    Connection idle = sql.endsWithTransaction() ? SqlTransactions.idleDriver(connection) : null;
    try (SqlReset _ = idle == null ? SqlReset.NONE : SqlReset.autoCommit(idle, true)) {
      Set<Holder> awaited = holders(sql, keys, idle);
      awaited.removeIf(it -> own.stream().anyMatch(lock -> lock.session == it.session()));
      if (awaited.isEmpty()) {
        return Wait.NONE;
      }
      long startNanos = SystemClock.INSTANCE.nanos();
      for (long pause = 1; !awaited.isEmpty(); pause = Math.min(2 * pause, MAX_PAUSE_MILLIS)) {
        if (SystemClock.INSTANCE.nanos() - startNanos >= limit.toNanos()) {
          return Wait.TIMED_OUT;
        }
        sleep(pause);
        awaited.retainAll(holders(sql, keys, idle));
      }
      return Wait.ENDED;
    }
  }

  /** Like the statement that waits, this ignores an interrupt, and preserves it. */
  private static void sleep(long millis) {
    boolean interrupted = Thread.interrupted();
    try {
      SystemClock.INSTANCE.sleep(millis);
    } catch (InterruptedException interrupt) {
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private Set<Holder> holders(NamedLockSql sql, List<Long> keys, @Nullable Connection idle)
      throws SQLException {
    Set<Holder> all = new HashSet<>();
    Connection physical = idle == null ? ParsingWrappers.physical(connection) : idle;
    for (List<Long> part :
        keys.stream().gather(Gatherers.windowFixed(MAX_KEYS_PER_QUERY)).toList()) {
      all.addAll(run(sql, Operation.PROBE, physical, () -> sql.holders(physical, part), Set.of()));
    }
    return all;
  }

  /**
   * Returns false if another session has kept the key of an exclusive lease for the whole wait.
   * Readers never wait for each other: if all of their slots are busy, one goes without.
   */
  public boolean take(List<LeaseKey> leases, Duration wait) throws SQLException {
    NamedLockSql sql = sql();
    if (sql == null) {
      return true;
    }
    countCommit(leases);
    Map<Boolean, List<LeaseKey>> byMode =
        leases.stream().collect(Collectors.partitioningBy(LeaseKey::isExclusive));
    mutex.lock();
    try {
      lingers = false;
      if (!take(sql, LockKeys.toTake(byMode.getOrDefault(true, List.of()), sql, 0), wait)) {
        return false;
      }
      List<LeaseKey> readers = byMode.getOrDefault(false, List.of());
      for (int i = 0;
          i < LockKeys.READER_SLOTS
              && !take(sql, LockKeys.toTake(readers, sql, readerSlot), Duration.ZERO);
          i++) {
        readerSlot = (readerSlot + 1) % LockKeys.READER_SLOTS;
      }
      return true;
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Like {@link #take}, as part of a batch. Returns false unless the lock is known to work here,
   * and ends with the transaction.
   */
  public boolean takeIn(SqlBatch batch, List<LeaseKey> leases) {
    NamedLockSql sql = dialect.namedLocks();
    if (sql == null
        || !server.hasWorked(Operation.TAKE)
        || !batch.isPipelined()
        || !leases.stream().allMatch(LeaseKey::isExclusive)
        || !sql.takeIn(batch, LockKeys.toTake(leases, sql, 0), id -> session = id)) {
      return false;
    }
    countCommit(leases);
    return true;
  }

  private void countCommit(List<LeaseKey> leases) {
    List<GrantCommits> grants = leases.stream().map(LeaseKey::grant).toList();
    mutex.lock();
    try {
      for (GrantCommits grant : grants) {
        if (committing.add(grant)) {
          grant.onTaken();
        }
      }
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Called when the server has ended the transaction. After any other end, a commit may still be in
   * progress, so the later holders of its grants keep probing.
   */
  void onEndedOnServer() {
    mutex.lock();
    try {
      committing.forEach(GrantCommits::onEnded);
      committing.clear();
    } finally {
      mutex.unlock();
    }
  }

  /** Whether the lock has shown that the driver reaches the server without a proxy. */
  public boolean isTakenDirectly() throws SQLException {
    return isTaken()
        && dialect.directSessionId(connection) instanceof Number greeted
        && greeted.longValue() == session;
  }

  private boolean take(NamedLockSql sql, List<Long> wanted, Duration wait) throws SQLException {
    List<Long> keys = wanted.stream().filter(it -> !held.contains(it)).toList();
    if (keys.isEmpty() || sql() == null) {
      return true;
    }
    holder = held.isEmpty() ? ParsingWrappers.physical(connection) : holder;
    boolean forSession =
        !sql.endsWithTransaction()
            || (holder.getAutoCommit() && SqlTransactions.idleDriver(holder) != null);
    SqlSupplier<Attempt> step =
        () -> forSession ? sql.takeForSession(holder, keys, wait) : sql.take(holder, keys, wait);
    // A statement that fails may have taken some of the keys.
    Attempt attempt = new Attempt(session, false, forSession);
    try {
      attempt = run(sql, Operation.TAKE, holder, step, new Attempt(0, true, false));
      session = attempt.session();
      return attempt.isComplete();
    } finally {
      if (attempt.needsRelease() && (attempt.isComplete() || !tryRelease(keys))) {
        held.addAll(keys);
      }
    }
  }

  /** Returns {@code ifRefused} if the server or a proxy does not allow the operation. */
  private <T> T run(
      NamedLockSql sql, Operation operation, Connection physical, SqlSupplier<T> step, T ifRefused)
      throws SQLException {
    // A refusal must not abort the application's transaction.
    boolean shields =
        sql.endsWithTransaction() && !server.hasWorked(operation) && !physical.getAutoCommit();
    try (SqlSavepoint savepoint = shields ? SqlSavepoint.set(physical) : null) {
      T result = hidden(step);
      if (savepoint != null) {
        savepoint.keep();
      }
      server.onSuccess(operation);
      return result;
    } catch (SQLException error) {
      server.onFailure(operation, error);
      return ifRefused;
    }
  }

  /** Another proxy beneath a wrapper must not take our statements for the application's. */
  private static <T> T hidden(SqlSupplier<T> step) throws SQLException {
    ThreadLeases leases = ThreadLeases.current();
    ThreadLeases.setCurrent(null);
    try {
      return step.get();
    } finally {
      ThreadLeases.setCurrent(leases);
    }
  }

  /** Keeps the keys of a committed statement for now. Returns false if there are none. */
  boolean linger() {
    mutex.lock();
    try {
      lingers = !held.isEmpty();
      return lingers;
    } finally {
      mutex.unlock();
    }
  }

  void releaseIfLingering() {
    mutex.lock();
    try {
      if (lingers) {
        release(/* mayCloseResults= */ false);
      }
    } finally {
      mutex.unlock();
    }
  }

  /** Never throws. If it fails, the next call tries again. */
  void release(boolean mayCloseResults) {
    mutex.lock();
    try {
      committing.clear();
      List<Long> keys = List.copyOf(held);
      if (keys.isEmpty()
          || tryRelease(keys)
          || (mayCloseResults && closeResults() && tryRelease(keys))) {
        held.clear();
        lingers = false;
        session = 0;
      }
    } finally {
      mutex.unlock();
    }
  }

  /** Called before the connection returns to its pool, after which it must not be used. */
  void close() {
    mutex.lock();
    try {
      release(/* mayCloseResults= */ true);
      // If keys remain, the connection is broken, and its session has ended.
      held.clear();
    } finally {
      mutex.unlock();
    }
  }

  private boolean tryRelease(List<Long> keys) {
    return attempt(() -> Objects.requireNonNull(dialect.namedLocks()).release(holder, keys));
  }

  /** MySQL's driver sends nothing while a result is being streamed. */
  private boolean closeResults() {
    Statement statement = lastStatement;
    return statement != null && attempt(statement::close);
  }

  private static boolean attempt(SqlReset step) {
    try {
      return hidden(() -> {
        step.close();
        return true;
      });
    } catch (SQLException | RuntimeException failure) {
      System.getLogger(DatabaseLock.class.getName())
          .log(Level.DEBUG, "Cannot release the database's lock", failure);
      return false;
    }
  }
}
