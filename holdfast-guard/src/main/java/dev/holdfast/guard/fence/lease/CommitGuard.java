package dev.holdfast.guard.fence.lease;

import static dev.holdfast.guard.fence.lease.GuardedLease.keys;

import dev.holdfast.guard.fence.lease.DatabaseLock.Wait;
import dev.holdfast.guard.fence.lease.GuardedLease.Policy;
import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.guard.fence.statement.RowCounts;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.guard.fence.statement.SqlScript;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.SqlTransactions.Status;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Makes a write under a lease commit before the next holder reads, or not at all.
 *
 * <p>A writer takes the {@link DatabaseLock}, has the store confirm its lease, commits, and
 * releases that lock. A new holder waits for the lock before its first statement. If the store has
 * confirmed the writer's lease, the next holder came later, and so finds the lock taken.
 *
 * <p>Belongs to one borrowed connection, and is used by one thread at a time.
 */
public final class CommitGuard {

  /** What the connection's tracker knows. */
  public interface Tracker {
    SqlDialect dialect() throws SQLException;

    /** Whether the application has set the read-only flag. */
    boolean isReadOnly();

    /** Whether the application, rather than a fence, has a transaction open. */
    boolean isInTransaction() throws SQLException;

    /** Whether a framework's transaction is open on the thread. */
    boolean isManaged();

    /** False if a wrapper may commit the transaction. */
    boolean seesCommit();

    /** Whether a known pool has lent the connection, which ignores no commit or rollback. */
    boolean isPooled();
  }

  private static final Pattern DIAGNOSTICS =
      Pattern.compile(
          "(?i)\\s*+(?:show\\s++(?:count\\(\\*\\)\\s*+)?(?:warnings|errors)"
              + "|select\\s++@@(?:session\\.)?(?:warning|error)_count)\\b");

  private final Connection connection;
  private final DataSource source;
  private final Tracker tracker;
  private final StatementLog log = new StatementLog();

  // Both are null until a statement runs under a lease.
  private @Nullable DatabaseLock lock;
  private @Nullable GuardedTransaction open;

  public CommitGuard(Connection connection, DataSource source, Tracker tracker) {
    this.connection = connection;
    this.source = source;
    this.tracker = tracker;
  }

  /** The database's lock on this connection. It is released when the transaction ends. */
  public DatabaseLock lock() throws SQLException {
    if (lock == null) {
      lock = new DatabaseLock(connection, source, tracker.dialect());
    }
    return lock;
  }

  /** Null unless this connection has taken the database's lock. */
  public @Nullable DatabaseLock takenLock() {
    return lock != null && lock.isTaken() ? lock : null;
  }

  /** Whether the open transaction is known to have run only queries and writes. */
  public boolean hasOnlyPlainStatements() throws SQLException {
    return log.isPlain(tracker.dialect());
  }

  /** Whether the next statement must be classified, even if no fence needs that. */
  public boolean isActive() {
    return open != null || ThreadLeases.current() != null;
  }

  /** Null if the thread has no lease. */
  private @Nullable GuardedTransaction transaction() {
    ThreadLeases thread = ThreadLeases.current();
    if (thread == null) {
      return null;
    }
    if (open == null) {
      open = new GuardedTransaction(thread);
    } else if (open.thread != thread) {
      // Another thread has the connection now, or this one has had no lock in between.
      if (lock != null && open.thread.takenEarly.remove(lock)) {
        thread.takenEarly.add(lock);
      }
      open = open.continueUnder(thread);
    }
    return open;
  }

  /** Waits for earlier holders. It must precede every statement that could take a snapshot. */
  public void beforeStatement(SqlKind kind, String sql) throws SQLException {
    GuardedTransaction transaction = transaction();
    if (transaction == null || kind.isSetting() || onlyReadsCounts(kind, sql)) {
      return;
    }
    ThreadLeases thread = transaction.thread;
    if (thread.lingering != lock || !mayWrite(kind)) {
      thread.releaseLingering();
    }
    List<GuardedLease> leases = transaction.unnoted();
    if (!leases.isEmpty()) {
      boolean isOpen = tracker.isInTransaction();
      boolean hasSnapshot = awaitEarlierHolders(thread, leases, isOpen);
      List<GuardedLease> added = transaction.onStatement(leases, isOpen);
      if (isOpen && !added.isEmpty() && hasOldSnapshot(transaction, hasSnapshot)) {
        transaction.markNewerThanSnapshot(added);
      }
    }
    if (transaction.hasUnnotedOldSnapshot() && StatementLog.readsSnapshot(kind, sql)) {
      transaction.onSnapshotRead();
    }
  }

  /** A query of ours would replace the counts or warnings that such a statement asks for. */
  private static boolean onlyReadsCounts(SqlKind kind, String sql) {
    return (kind == SqlKind.FUNCTION_CALL && RowCounts.of(sql).readsPrevious())
        || (!kind.writes() && DIAGNOSTICS.matcher(sql).lookingAt());
  }

  private boolean mayWrite(SqlKind kind) {
    return kind.writes() ? kind != SqlKind.ROLLBACK : kind.mayWrite() && !tracker.isReadOnly();
  }

  /** Returns whether the wait itself has taken a snapshot that lacks the awaited commit. */
  private boolean awaitEarlierHolders(
      ThreadLeases thread, List<GuardedLease> leases, boolean isOpen) throws SQLException {
    boolean readOnly = tracker.isReadOnly();
    GuardedLease strictest = strictest(leases);
    Wait wait =
        lock().awaitEarlierHolders(keys(leases), readOnly, strictest.maxWait, thread.takenEarly);
    if (wait == Wait.TIMED_OUT) {
      // After a cooldown, the other transaction may be unrelated work of any length.
      List<LeaseKey> required =
          keys(leases.stream().filter(it -> it.policy() == Policy.REQUIRED).toList());
      if (lock().awaitEarlierHolders(required, readOnly, Duration.ZERO, thread.takenEarly)
          == Wait.TIMED_OUT) {
        throw strictest.rejectAsBusy(strictest.maxWait);
      }
      lock().stopAwaiting(keys(leases), readOnly);
    }
    return wait == Wait.ENDED
        && isOpen
        && SqlTransactions.status(connection) == Status.IN_TRANSACTION;
  }

  private static GuardedLease strictest(List<GuardedLease> leases) {
    return leases.stream().min(Comparator.comparing(GuardedLease::policy)).orElseThrow();
  }

  /** At SERIALIZABLE, the database itself refuses a write that depends on old rows. */
  private boolean hasOldSnapshot(GuardedTransaction transaction, boolean hasSnapshot)
      throws SQLException {
    SqlDialect dialect = tracker.dialect();
    if (Boolean.FALSE.equals(transaction.keepsSnapshot)
        || !dialect.isSupported()
        || !(hasSnapshot || log.mayHaveSnapshot(dialect))) {
      return false;
    }
    if (transaction.keepsSnapshot == null) {
      transaction.keepsSnapshot =
          connection.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ;
    }
    return transaction.keepsSnapshot;
  }

  /** Sends a statement after {@link #beforeStatement}, with its batch if that has its own SQL. */
  public @Nullable Object execute(
      SqlKind kind, String sql, Statement statement, @Nullable SqlScript batch, Execution execution)
      throws SQLException {
    log.add(sql);
    GuardedTransaction transaction = transaction();
    if (transaction == null || kind.isSetting() || onlyReadsCounts(kind, sql)) {
      return execution.run();
    }
    transaction.isChecked = false;
    if (connection.getAutoCommit()) {
      try {
        boolean writes = mayWrite(kind) && kind != SqlKind.BEGIN;
        return writes
            ? executeAlone(transaction, kind, sql, statement, batch, execution)
            : execution.run();
      } finally {
        open = null;
      }
    }
    if (mayWrite(kind)) {
      noteWrite(transaction, kind, sql);
    }
    takeEarly(transaction, kind);
    if (lock != null) {
      lock.lastStatement = statement;
    }
    if (!kind.mayCommit(tracker.dialect())) {
      if (kind.writes() && kind != SqlKind.ROLLBACK && !tracker.seesCommit()) {
        checkAhead(transaction);
      }
      return execution.run();
    }
    try {
      check(transaction);
      transaction.needed.forEach(GuardedLease::onCommit);
      return execution.run();
    } finally {
      // It may also have written after its commit, or not have committed at all.
      transaction.isChecked = false;
      if (transaction.takenEarly == 0) {
        linger(transaction.thread);
      }
    }
  }

  /**
   * Checks before a write whose commit may be a wrapper's. Only PostgreSQL's lock lasts until then,
   * and the store is asked once for each lease.
   */
  private void checkAhead(GuardedTransaction transaction) throws SQLException {
    List<GuardedLease> leases = transaction.needed.stream().filter(GuardedLease::require).toList();
    if (transaction.checkedAhead < transaction.needed.size() && !leases.isEmpty()) {
      if (lock().endsWithTransaction()) {
        var _ = lock().take(keys(leases), Duration.ZERO);
      }
      GuardedLease.verify(leases);
      transaction.checkedAhead = transaction.needed.size();
    }
  }

  /** Called for a write that is sent later, or through the driver's own objects. */
  public void beforeUnseenWrite(SqlKind kind) throws SQLException {
    GuardedTransaction transaction = transaction();
    if (transaction != null && mayWrite(kind) && tracker.isInTransaction()) {
      transaction.isChecked = false;
      noteWrite(transaction, kind, "");
    }
  }

  private void noteWrite(GuardedTransaction transaction, SqlKind kind, String sql)
      throws SQLException {
    boolean isOpen = tracker.isInTransaction();
    transaction.onPossibleWrite(isOpen);
    if (isOpen && kind.writes() && (kind == SqlKind.WRITE || !kind.mayCommit(tracker.dialect()))) {
      transaction.onWrite();
    }
    ThreadLeases thread = transaction.thread;
    if (transaction.writtenAfterOldRead == null
        && !thread.oldReads.isEmpty()
        && (kind.writes() || !sql.isEmpty())
        && StatementLog.isMeantToWrite(kind, sql)) {
      transaction.writtenAfterOldRead = thread.oldReads.keySet().stream().findAny().orElse(null);
    }
  }

  /**
   * A lease that may be a cooldown fails no commit by expiring. So its transaction has the
   * database's lock from the start, and the next holder waits for that.
   */
  private void takeEarly(GuardedTransaction transaction, SqlKind kind) throws SQLException {
    if (tracker.isReadOnly() || !(kind.writes() || tracker.isManaged())) {
      return;
    }
    List<GuardedLease> leases = transaction.mayExpire();
    if (!leases.isEmpty() && transaction.takenEarly + leases.size() <= LockKeys.MAX) {
      transaction.takenEarly += leases.size();
      transaction.thread.takenEarly.add(lock());
      var _ = lock().take(keys(leases), Duration.ZERO);
    }
  }

  /** Runs a statement that commits by itself. */
  private @Nullable Object executeAlone(
      GuardedTransaction transaction,
      SqlKind kind,
      String sql,
      Statement statement,
      @Nullable SqlScript batch,
      Execution execution)
      throws SQLException {
    noteWrite(transaction, kind, sql);
    if (transaction.needed.isEmpty() && transaction.writtenAfterOldRead == null) {
      return execution.run();
    }
    if (kind != SqlKind.WRITE
        && statement.getFetchSize() == Integer.MIN_VALUE
        && tracker.dialect().has(Trait.BLOCKING_STREAMS)) {
      // No release could pass its stream, during which the thread may write on another connection.
      transaction.thread.releaseLingering();
      GuardedLease.verify(validLeases(transaction));
      transaction.needed.forEach(GuardedLease::onCommit);
      return execution.run();
    }
    Connection idle = lock().endsWithTransaction() ? SqlTransactions.idleDriver(connection) : null;
    // The driver would enforce the read-only flag only in a transaction.
    if (idle != null
        && !idle.isReadOnly()
        && StatementTransaction.fits(kind, sql, batch, tracker.dialect())) {
      var _ = validLeases(transaction);
      try {
        return StatementTransaction.run(
            idle,
            statement,
            () -> {
              Object result = execution.run();
              check(transaction);
              transaction.needed.forEach(GuardedLease::onCommit);
              return result;
            });
      } finally {
        lock().release(/* mayCloseResults= */ false);
      }
    }
    lock().lastStatement = statement;
    try {
      check(transaction);
      transaction.needed.forEach(GuardedLease::onCommit);
      return execution.run();
    } catch (RuntimeException rejected) {
      if (kind == SqlKind.COMMIT) {
        // The application has begun its transaction in SQL, so no pool would end that.
        SqlTransactions.execute(connection, "ROLLBACK");
      }
      throw rejected;
    } finally {
      linger(transaction.thread);
    }
  }

  /** InnoDB's next statement may ask for the row count or warnings, so the release waits for it. */
  private void linger(ThreadLeases thread) throws SQLException {
    boolean keepsResults = tracker.dialect().has(Trait.BLOCKING_STREAMS);
    if (lock != null && !keepsResults) {
      lock.release(/* mayCloseResults= */ false);
    } else if (lock != null && lock.linger()) {
      thread.lingering = lock;
    }
  }

  /**
   * Checks the open transaction, and keeps the next holder from reading until {@link #afterEnd}. If
   * this throws, the caller must roll back.
   */
  public void beforeCommit() throws SQLException {
    GuardedTransaction transaction = open;
    if (transaction == null || transaction.isChecked) {
      return;
    }
    try {
      check(transaction);
    } catch (SQLException error) {
      // PostgreSQL turns the commit of a failed transaction into a rollback.
      if (!SqlDialect.isAborted(error)) {
        throw error;
      }
    }
    transaction.isChecked = true;
  }

  /** The leases that its commit needs. Throws if it is known that it must not commit. */
  private static List<GuardedLease> validLeases(GuardedTransaction transaction) {
    GuardedLease misled = transaction.writtenAfterOldRead;
    RuntimeException refusal = misled == null ? null : misled.refuseOldSnapshot();
    if (refusal != null) {
      throw refusal;
    }
    return transaction.needed.stream().filter(GuardedLease::require).toList();
  }

  private void check(GuardedTransaction transaction) throws SQLException {
    List<GuardedLease> leases = validLeases(transaction);
    if (leases.isEmpty()) {
      return;
    }
    if (ThreadLeases.current() == transaction.thread && transaction.thread.lingering != lock) {
      transaction.thread.releaseLingering();
    }
    // A cooldown must not wait for unrelated work that has outlasted an earlier one.
    List<GuardedLease> lenient =
        leases.stream().filter(it -> it.policy() != Policy.REQUIRED).toList();
    List<GuardedLease> required =
        leases.stream().filter(it -> it.policy() == Policy.REQUIRED).toList();
    if (!required.isEmpty() && !lock().take(keys(required), required.getFirst().maxWait)) {
      throw required.getFirst().rejectAsBusy(required.getFirst().maxWait);
    }
    if (!lenient.isEmpty()) {
      var _ = lock().take(keys(lenient), Duration.ZERO);
    }
    GuardedLease.verify(leases);
  }

  /** Called just before the driver commits. */
  public void onCommit() {
    if (open != null) {
      open.needed.forEach(GuardedLease::onCommit);
    }
  }

  /** Runs a commit or rollback. If that throws, the transaction may still be open. */
  public void end(SqlReset step) throws SQLException {
    try {
      step.close();
    } catch (SQLException | RuntimeException | Error failure) {
      if (open != null) {
        open.isChecked = false;
      }
      if (lock != null) {
        lock.release(/* mayCloseResults= */ false);
      }
      throw failure;
    }
    if (lock != null && tracker.isPooled()) {
      lock.onEndedOnServer();
    }
    afterEnd();
  }

  /** Called when a transaction has ended, or is about to begin. */
  public void afterEnd() {
    log.clear();
    if (lock != null) {
      lock.release(/* mayCloseResults= */ false);
    }
    GuardedTransaction ended = open;
    open = null;
    if (ended != null) {
      if (lock != null) {
        ended.thread.takenEarly.remove(lock);
      }
      ended.end();
    }
  }

  /** Called before the connection returns to its pool. */
  public void beforeClose() {
    if (lock != null) {
      lock.close();
    }
    afterEnd();
    lock = null;
  }

  /** Whether the open transaction has run a statement after this {@link System#nanoTime}. */
  public boolean hasRunSince(long nanos) throws SQLException {
    return log.hasRunSince(nanos) && tracker.isInTransaction();
  }

  /** Like {@link #hasRunSince}, for a write. */
  public boolean hasWrittenSince(long nanos) throws SQLException {
    return hasRunSince(nanos) && log.hasWrittenSince(nanos, tracker.dialect());
  }
}
