package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.call.TransactionState.Event;
import dev.holdfast.guard.fence.protocol.CheckTiming;
import dev.holdfast.guard.fence.protocol.Claim;
import dev.holdfast.guard.fence.protocol.SqlSupplier;
import dev.holdfast.guard.fence.protocol.StoreCheck.NamedLocks;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.protocol.TransactionFence.Verdict;
import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Has the {@link TransactionFence} check a {@link FencedTransaction} before anything can commit it,
 * and commits it. Like the connection, it is used by one thread at a time.
 */
public final class TransactionChecks {

  private final FencedTransaction transaction;
  private final TrackedConnection connection;
  private final TransactionOpener opener;
  private final IdleWatch idleWatch = new IdleWatch();

  /** The weightiest verdict so far. */
  private Verdict verdict = Verdict.NO_CHANGE;

  /** Whether a write was checked beforehand, and may since have been committed unseen. */
  private boolean checkedAhead;

  /** Whether earlier statements were rolled back without the application's knowledge. */
  private boolean replacesDiscarded;

  TransactionChecks(FencedTransaction transaction) {
    this.transaction = transaction;
    this.connection = transaction.connection;
    this.opener = transaction.opener;
  }

  Verdict verdict() {
    return verdict;
  }

  boolean isCheckedAhead() {
    return checkedAhead;
  }

  void writesWereUndone() {
    checkedAhead = false;
  }

  boolean hasUncheckedWrite() {
    boolean mayWrite = transaction.kind().mayWrite();
    return !checkedAhead
        && (mayWrite || !Objects.requireNonNull(transaction.owner()).connections.hasHandedOver())
        && transaction.askForWrites().orElse(mayWrite);
  }

  /** Checks before a registered statement, if its {@link CommitMode} needs that. */
  void beforeStatement(SqlKind next) throws SQLException {
    FencedCall call = transaction.owner();
    if (call == null
        || next.isSetting()
        || connection.isReadOnly()
        || connection.autoCommit.isEmulated()) {
      return;
    }
    CheckTiming timing = opener.mode().checkBefore(next, transaction);
    if (timing != null) {
      checkOrReject(call, timing);
      checkedAhead = true;
    }
    if (timing == CheckTiming.LOCK_BEFORE_STATEMENT) {
      // The last check also counts the commit.
      transaction.apply(Event.CHECK_OUTDATED);
    }
  }

  /**
   * Checks a query that has turned out to write, before a wrapper can commit it. Checking every
   * function call ahead would make a long cursor lock the guard row.
   */
  void afterQuery() {
    FencedCall call = transaction.owner();
    if (call != null
        && opener.mode().commitsUnseen()
        && transaction.is(TransactionState.OPEN)
        && !checkedAhead
        && !connection.isReadOnly()
        && transaction.askForWrites().orElse(false)) {
      checkOrReject(call, CheckTiming.MIDWAY);
      checkedAhead = true;
    }
  }

  /** Checks before a registered query, because a later check would replace its FOUND_ROWS(). */
  void beforeCountedQuery() {
    FencedCall call = transaction.owner();
    SqlKind kind = transaction.kind();
    if (call != null
        && (connection.autoCommit.isEmulated() || opener.mode().commitsUnseen())
        && !kind.writes()
        && !(kind.mayWrite() && opener.requireFence().isUnconfirmed())) {
      checkOrReject(call, CheckTiming.LOCK_BEFORE_STATEMENT);
    }
  }

  /**
   * Checks the statements so far, because the current schema's tables will be out of reach at the
   * commit. Never throws: applications reset the schema just before they close a connection, which
   * would leak. A rejected call still fails its next statement and its commit.
   */
  public void beforeSchemaSwitch() {
    FencedCall call = transaction.owner();
    if (call != null && needsCheck()) {
      try {
        checkOrReject(call, CheckTiming.MIDWAY);
      } catch (RuntimeException rejected) {
        RuntimeException _ = call.reject(rejected);
        connection.transaction().replaceRejected(transaction);
      }
    }
    opener.ifOpen(TransactionFence::forget);
  }

  /** Sends a registered statement. */
  @Nullable Object execute(Execution statement) throws SQLException {
    TransactionFence fence = opener.fence();
    FencedCall call = transaction.owner();
    return fence == null || call == null
        ? statement.run()
        : fetch(() -> idleWatch.run(call, fence.idleTimeout(), statement));
  }

  /** Calls a method that may receive the failure of a statement, also of a streaming one. */
  public @Nullable Object fetch(Execution method) throws SQLException {
    try {
      return method.run();
    } catch (SQLException error) {
      if (opener.fence() != null && transaction.owner() != null) {
        opener.requireFence().explainFailedStatement(error);
      }
      throw error;
    }
  }

  /** Like {@link #execute}, for a statement that may commit without a JDBC call. */
  @Nullable Object executeCommitting(Execution statement) throws SQLException {
    FencedCall call = transaction.owner();
    if (call == null || transaction.kind().isSetting()) {
      return statement.run();
    }
    call.runOrReject(() -> allowCommit(true, CheckTiming.BEFORE_IMPLICIT_COMMIT));
    try {
      return execute(statement);
    } finally {
      // It may also have written after its commit, or not committed at all.
      transaction.apply(Event.CHECK_OUTDATED);
      transaction.assume(SqlKind.FUNCTION_CALL);
      opener.requireFence().afterPossibleCommit();
    }
  }

  /** Sets the isolation level. H2's driver first commits the open transaction. */
  @Nullable Object setIsolation(Execution method) throws SQLException {
    if ((opener.fence() == null && !replacesDiscarded)
        || !transaction.hasPendingWork()
        || !connection.dialect().has(Trait.SETTINGS_COMMIT)) {
      return method.run();
    }
    SqlKind kind = transaction.kind();
    FencedCall call = Objects.requireNonNull(transaction.owner());
    if (kind == SqlKind.LOCKING_READ && !call.holdsLeases() && opener.isAlone(call)) {
      // H2 reports row locks as writes. Cleanup code may still roll back, so only a commit fails.
      call.runOrReject(transaction.end::abort);
      connection.transaction().replaceRejected(transaction);
      connection.transaction().assume(kind);
      connection.transaction().checks.replacesDiscarded = true;
      return method.run();
    }
    if (!kind.mayWrite()) {
      // A view can write. The server cannot tell that from the writes of others, or of the fence.
      if (!opener.isAlone(call)
          || opener.fenceIs(TransactionFence::locksGuardRows)
          || !transaction.askForWrites().orElse(false)) {
        return method.run();
      }
      transaction.assume(SqlKind.FUNCTION_CALL);
      return executeCommitting(method);
    }
    boolean mayCommitWrites =
        kind.writes() || replacesDiscarded || transaction.askForWrites().orElse(true);
    return mayCommitWrites ? executeCommitting(method) : method.run();
  }

  private boolean needsCheck() {
    return transaction.is(TransactionState.OPEN) && !transaction.kind().isSetting();
  }

  private void checkOrReject(FencedCall call, CheckTiming timing) {
    call.runOrReject(() -> check(call, timing));
  }

  /** Proves the statements so far. If that fails, the call's work can no longer commit. */
  private void check(FencedCall call, CheckTiming timing) throws SQLException {
    try {
      call.requireLeases();
      if (replacesDiscarded) {
        // After a system suspend, a lease can become valid again.
        throw new SQLException(
            "The transaction was rolled back while the lock was in doubt", "40000");
      }
      if (needsCheck()) {
        // A call that has joined may have run no statement yet.
        TransactionFence fence = opener.prove(call, SqlKind.NONE);
        SqlDialect dialect = connection.dialect();
        Predicate<Claim> onlyLocks =
            claim ->
                timing == CheckTiming.LOCK_BEFORE_STATEMENT
                    || call.connections.updateWouldDisturbAnother(
                        connection, (FencedCall) claim, dialect);
        boolean seesEnd =
            !connection.isBypassed()
                && (timing == CheckTiming.COMMIT || !opener.mode().commitsUnseen());
        NamedLocks locks = new UnfencedHolders(call, connection.guard.lock()).forCheck(seesEnd);
        SqlSupplier<Verdict> check =
            () ->
                fence.check(transaction.kind(), timing, connection.isReadOnly(), onlyLocks, locks);
        call.connections.beforeQuery(true);
        Object found = execute(() -> ThreadCalls.callUnfenced(check));
        // With the rows locked, this rejects a holder whose successor has recorded nothing yet.
        call.requireLeases();
        verdict = verdict == Verdict.NO_CHANGE ? (Verdict) Objects.requireNonNull(found) : verdict;
      }
      if (transaction.joinedCall() != null && timing == CheckTiming.COMMIT) {
        call.callChain.forEach(Claim::requireFreshReads);
      }
      transaction.apply(Event.CHECK_PASSED);
    } catch (SQLException | RuntimeException | Error failure) {
      if (opener.mode().rollsBackAfter(timing, transaction)) {
        FencedTransaction.quietly(transaction.end::abort);
      }
      transaction.ended();
      throw failure;
    }
  }

  /** Runs the last check. Called directly only where a framework's own commit comes too late. */
  public void beforeCommit() throws SQLException {
    allowCommit(true, CheckTiming.COMMIT);
  }

  void allowCommit(boolean endsWork, CheckTiming timing) throws SQLException {
    FencedCall call = transaction.owner();
    // Cleanup code may commit its settings after the lock was lost.
    if (call == null
        || transaction.is(TransactionState.COMMITTING)
        || (transaction.kind().isSetting() && transaction.joinedCall() == null)) {
      return;
    }
    check(call, timing);
    transaction.apply(Event.COMMIT_ALLOWED);
    checkedAhead = false;
    if (endsWork) {
      call.markReachedCommit();
    }
    if (verdict == Verdict.CHANGE && !IdGenerators.isCommitting()) {
      call.markMayHaveCommitted();
    }
  }

  /**
   * Checks and commits.
   *
   * @param endsWork false for queries outside a transaction, after which the lock is still needed
   */
  void commit(boolean endsWork) throws SQLException {
    commit(endsWork, connection.target::commit);
  }

  void commit(boolean endsWork, FencedCall.SqlAction commit) throws SQLException {
    connection.checkLeases();
    connection.guard.end(() -> commitFenced(endsWork, commit));
  }

  private void commitFenced(boolean endsWork, FencedCall.SqlAction commit) throws SQLException {
    FencedCall call = transaction.owner();
    long earlierCommits = call == null ? 0 : call.outcome.possibleCommits();
    allowCommit(endsWork, CheckTiming.COMMIT);
    boolean mayWrite = transaction.kind().mayWrite();
    if (connection.isBorrowed() && mayWrite && opener.fenceIs(TransactionFence::wasFoundFailed)) {
      // The driver would report PostgreSQL's rollback as a successful commit.
      transaction.end.abort();
      throw new SQLException(
          "The transaction is aborted, because one of its statements has failed", "25P02");
    }
    try {
      if (verdict != Verdict.DISCARD) {
        connection.guard.onCommit();
        commit.run();
        return;
      }
      if (mayWrite) {
        String product = connection.target.getMetaData().getDatabaseProductName();
        CallWarning.QUERY_NOT_COMMITTED.log(Objects.requireNonNull(call), product, product);
      }
      connection.target.rollback();
    } catch (SQLException | RuntimeException failure) {
      if (call != null && connection.driverMayReplay()) {
        // A driver that has replayed part of the transaction leaves that part open.
        FencedTransaction.quietly(connection.target::rollback);
      }
      if (call != null && call.outcome.possibleCommits() > earlierCommits) {
        call.commitFailed(failure);
      }
      throw failure;
    } finally {
      transaction.ended();
    }
  }
}
