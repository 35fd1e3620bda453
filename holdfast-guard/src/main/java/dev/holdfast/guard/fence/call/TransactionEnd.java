package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.CheckTiming;
import dev.holdfast.guard.fence.protocol.DatabaseAddress;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.protocol.TransactionFence.Verdict;
import dev.holdfast.sql.SqlTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The ways in which a {@link FencedTransaction} ends other than by its own commit: a rollback,
 * auto-commit, the connection's return, and the end of the call. Each leaves the work either rolled
 * back or checked. Like the connection, it is used by one thread at a time.
 */
public final class TransactionEnd {

  private final FencedTransaction transaction;
  private final TransactionOpener opener;
  private final TransactionChecks checks;
  private final TrackedConnection connection;

  /** Whether another borrower has rolled back without a statement, possibly on this connection. */
  private boolean siblingRolledBack;

  TransactionEnd(FencedTransaction transaction) {
    this.transaction = transaction;
    this.opener = transaction.opener;
    this.checks = transaction.checks;
    this.connection = transaction.connection;
  }

  /**
   * Passes a rollback on. If a wrapper ignores it, the work can still commit, and so is checked.
   */
  public void rollback() throws SQLException {
    TransactionFence open = opener.fence();
    try {
      if (open == null || transaction.owner() == null || transaction.kind().isSetting()) {
        FencedCall call = connection.runningCall();
        if (call != null && !connection.isPooled()) {
          call.connections
              .siblingsOf(connection)
              .forEach(it -> it.end.siblingRolledBack = it.hasRunStatements());
        }
        connection.target.rollback();
      } else if (ThreadCalls.callUnfenced(open::rollBack)) {
        sawRollback(open);
      } else if (connection.autoCommit.isEmulated() && !opener.mode().sharesTransaction()) {
        abort();
      } else {
        // A failure has rejected the call.
        FencedTransaction.quietly(this::handOver);
      }
    } catch (SQLException | RuntimeException failure) {
      if (transaction.hasPendingWork() && !mayHaveAnotherOwner()) {
        FencedTransaction.quietly(this::discardBeneathWrappers);
      }
      throw failure;
    } finally {
      transaction.ended();
    }
  }

  /** Rolls back work that must not commit, whatever the wrappers do. */
  void abort() throws SQLException {
    abort(/* mustDiscard= */ true);
  }

  private void abort(boolean mustDiscard) throws SQLException {
    TransactionFence open = opener.fence();
    try {
      if (open == null) {
        connection.target.rollback();
      } else {
        ThreadCalls.runUnfenced(open::abort);
        sawRollback(open);
      }
    } catch (SQLException | RuntimeException failure) {
      if (mustDiscard) {
        FencedTransaction.quietly(this::discardBeneathWrappers);
      }
      throw failure;
    } finally {
      transaction.ended();
    }
  }

  /** Rolls back although no check has failed. */
  private void abandon() throws SQLException {
    abort(/* mustDiscard= */ !mayHaveAnotherOwner());
  }

  /**
   * Whether a wrapper or a JTA manager may refuse a rollback, and commit later. It would report
   * success for discarded work. Under JTA, a pool lends its connection with auto-commit off.
   */
  private boolean mayHaveAnotherOwner() {
    boolean beganHere =
        connection.sawBegin() || connection.isBorrowed() || connection.autoCommit.isSuspended();
    return opener.mode().commitsUnseen() || (connection.isPooled() && !beganHere);
  }

  /** The proxy forgets the work now, so a later commit or auto-commit would pass unchecked. */
  private void discardBeneathWrappers() throws SQLException {
    if (hasOpenTransaction()) {
      try {
        connection.target.unwrap(Connection.class).rollback();
      } catch (SQLException | RuntimeException failure) {
        SqlTransactions.abort(connection.target);
      }
    }
  }

  private void sawRollback(TransactionFence open) {
    DatabaseAddress address = open.address();
    if (transaction.owner() != null
        && address != null
        && (!opener.mode().sharesTransaction() || open.isKept())
        && !open.endedUnseen()) {
      if (!open.isMarkUnreadable()) {
        checks.writesWereUndone();
      }
      if (transaction.kind().writes() || !transaction.owner().holdsLeases()) {
        transaction.owner().wholeOutcome().sawRollback(address);
      }
    }
  }

  /** Called at every end. Notes a commit that the proxy may have missed. */
  void reportUnseenCommit() {
    FencedCall call = transaction.owner();
    boolean endedUnseen =
        opener.fenceIs(TransactionFence::endedUnseen) && transaction.kind().mayWrite();
    if (call != null
        && (endedUnseen || (checks.isCheckedAhead() && checks.verdict() == Verdict.CHANGE))) {
      call.markMayHaveCommitted();
    }
    if (call != null
        && endedUnseen
        && !opener.mode().commitsUnseen()
        && opener.isAlone(call)
        && !connection.isBypassed()
        && !siblingRolledBack) {
      opener.requireFence().expectUnseenEnds();
      Class<?> source = connection.source.getClass();
      CallWarning.ENDED_UNSEEN.log(call, source.getName(), call.lease.name(), source);
    }
  }

  /** Checks a transaction that a wrapper will end. Its row locks make a later commit safe. */
  void handOver() {
    FencedCall call = transaction.owner();
    if (call != null && transaction.hasPendingWork()) {
      call.runOrReject(() -> {
        if (opener.fence() != null && opener.requireFence().isFailed()) {
          return;
        }
        checks.allowCommit(transaction.kind().mayWrite(), CheckTiming.MIDWAY);
        if (checks.verdict() == Verdict.DISCARD) {
          connection.target.rollback();
        }
      });
      if (opener.fenceIs(TransactionFence::locksGuardRows) || checks.verdict() == Verdict.CHANGE) {
        call.connections.markHandedOver();
      }
    }
    transaction.ended();
  }

  /**
   * Ends a transaction that the application has not ended itself, as auto-commit would. Rejects the
   * call if that fails, because Spring swallows exceptions while it resets a connection.
   */
  void commitImplicitly(FencedCall.SqlAction commit) {
    FencedCall call = transaction.owner();
    if (call == null || (transaction.is(TransactionState.COMMITTING) && !hasOpenTransaction())) {
      transaction.ended();
    } else if (!transaction.kind().mayWrite() && !call.holdsLeases() && opener.isAlone(call)) {
      // A lock that is lost after the call's last commit must not fail the call.
      FencedTransaction.quietly(this::abandon);
    } else {
      call.runOrReject(() -> checks.commit(transaction.kind().mayWrite(), commit));
    }
  }

  /** False if a JPA provider that bypasses the proxy has ended the transaction. */
  private boolean hasOpenTransaction() {
    try {
      return !connection.target.isClosed() && !connection.target.getAutoCommit();
    } catch (SQLException closed) {
      return false;
    }
  }

  /** Commits the writes of earlier completion callbacks, as Spring would when it resets. */
  public void commitPending() throws SQLException {
    if (!transaction.is(TransactionState.IDLE) && hasOpenTransaction()) {
      checks.commit(true);
    }
  }

  /** See {@link TrackedConnection#callEnded}. The call owns this transaction. */
  void callEnded(FencedCall call, boolean inCallback, boolean returnedNormally) {
    if (opener.mode().commitsUnseen() && !hasOpenTransaction()) {
      // A wrapper has ended the transaction, and has taken its connection back.
      if (transaction.is(TransactionState.OPEN) && transaction.kind().mayWrite()) {
        call.markMayHaveCommitted();
      }
      transaction.ended();
    } else if (!opener.isAlone(call) && !inCallback) {
      handOver();
    } else if (!inCallback && mustStayOpen()) {
      // As below, a loss after the last commit does not fail a call that has only run queries.
      transaction.leaveOpen(
          transaction.kind().mayWrite() || call.holdsLeases()
              ? this::handOver
              : transaction::ended);
    } else if (returnedNormally && (inCallback || !transaction.kind().writes())) {
      // Such queries ran outside a Spring transaction on a pool with auto-commit off.
      commitImplicitly(connection.target::commit);
    } else {
      FencedTransaction.quietly(this::abandon);
      if (returnedNormally && !opener.fenceIs(TransactionFence::endedUnseen)) {
        throw call.rejectAsUnfenceable(FencedCall.OPEN_TRANSACTION_MESSAGE, null);
      }
    }
  }

  /** Whether a commit could end a setting or cursor that the borrower still needs. */
  private boolean mustStayOpen() {
    return !transaction.kind().writes()
        && (transaction.hasLocalState() || opener.fenceIs(TransactionFence::isKept))
        // The check of a write would leave its rows locked.
        && !(transaction.isDisposable() && transaction.askForWrites().orElse(true));
  }

  /** The call whose writes are uncommitted, unless they may be a wrapper's to commit. */
  public @Nullable FencedCall uncommittedWriter() {
    return transaction.hasPendingWork()
            && transaction.kind().writes()
            && !opener.mode().sharesTransaction()
            && !connection.isBypassed()
        ? transaction.owner()
        : null;
  }

  /** A wrapper may roll back, commit, or pass the open transaction on to the next borrower. */
  void leaveToPool() throws SQLException {
    FencedCall call = transaction.owner();
    if (call == null || !transaction.hasPendingWork()) {
      return;
    }
    if (connection.isBypassed()) {
      connection.target.rollback();
      return;
    }
    if (!hasOpenTransaction()) {
      return;
    }
    if (connection.isPooled()) {
      // The work is abandoned. Some pools would pass it on, together with its row locks.
      rollback();
      return;
    }
    if (opener.fence() == null
        || transaction.kind().locksRows()
        || transaction.hasSettings()
        || opener.fenceIs(TransactionFence::isKept)
        || !opener.isAlone(call)) {
      handOver();
      return;
    }
    Optional<Boolean> written =
        transaction.is(TransactionState.CHECKED)
            ? Optional.of(checks.verdict() == Verdict.CHANGE)
            : transaction.askForWrites();
    if (written.isEmpty()) {
      rollback();
    } else if (written.get()) {
      handOver();
    } else {
      // The next borrower must not inherit the snapshot. A wrapper that owns the transaction
      // ignores a commit, but may remember a rollback.
      connection.target.commit();
    }
  }
}
