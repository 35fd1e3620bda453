package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.DatabaseAddress;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;

/**
 * Accounts for writes that do not pass through a connection's proxy: those of the driver's own
 * objects, as with PostgreSQL's COPY, and those of another borrower of the same connection. Like
 * the connection, it is used by one thread at a time.
 */
public final class UnseenWrites {

  private final TrackedConnection connection;

  /** Whether a call has obtained the driver's own objects, which it can keep across a commit. */
  private boolean unwrapped;

  /** Whether any code has obtained them, even outside a call. */
  private boolean lent;

  UnseenWrites(TrackedConnection connection) {
    this.connection = connection;
  }

  /** Called before the application gets the driver's own objects. */
  public void beforeUnwrap() throws SQLException {
    lent = true;
    connection.guard.beforeUnseenWrite(SqlKind.FUNCTION_CALL);
    connection.loan.end();
    FencedCall call = connection.runningCall();
    if (call != null && connection.autoCommit.isOn()) {
      connection.autoCommit.expose(call);
    } else {
      admitDriverObjects();
    }
  }

  void admitDriverObjects() throws SQLException {
    // An unsupported database would roll their writes back unnoticed, so refuse them.
    boolean unsupported = connection.currentCall() != null && !connection.dialect().isSupported();
    connection.statements.admit(unsupported ? SqlKind.WRITE : SqlKind.FUNCTION_CALL);
    unwrapped |= connection.runningCall() != null;
    connection
        .transaction()
        .checks
        .beforeStatement(connection.isOnPrimary() ? SqlKind.WRITE : SqlKind.FUNCTION_CALL);
  }

  boolean hasLentDriverObjects() {
    return lent;
  }

  void connectionClosed() {
    lent = false;
    unwrapped = false;
  }

  /**
   * Takes over a transaction that the driver's objects have begun, unless it may be a wrapper's.
   */
  void beforeStatement() throws SQLException {
    FencedCall call = connection.runningCall();
    FencedTransaction transaction = connection.transaction();
    if (unwrapped
        && call != null
        && transaction.opener.fence() == null
        && !transaction.hasRunStatements()
        && (connection.sawBegin() || connection.isPooled())
        && hasUnseenTransaction()) {
      transaction.assume(SqlKind.FUNCTION_CALL);
      connection.track(call);
      transaction.fenceFor(call);
    }
  }

  private boolean hasUnseenTransaction() throws SQLException {
    FencedCall call = connection.runningCall();
    return call != null
        && !connection.autoCommit.isEmulated()
        && !connection.target.getAutoCommit()
        && (connection.dialect().has(Trait.HIDES_TRANSACTIONS)
            || connection.transaction().opener.findOpenWork(call));
  }

  /** Makes the next check include what the driver's objects have written. */
  public void coverDriverObjects() throws SQLException {
    FencedTransaction transaction = connection.transaction();
    if (unwrapped
        && !transaction.kind().mayWrite()
        && !transaction.is(TransactionState.COMMITTING)
        && !connection.autoCommit.isEmulated()
        && (!transaction.is(TransactionState.IDLE) || hasUnseenTransaction())) {
      if (transaction.owner() != null) {
        // Even if the call is rejected, this transaction must not pass for an empty one.
        transaction.assume(SqlKind.FUNCTION_CALL);
      }
      connection.statements.admit(SqlKind.FUNCTION_CALL);
    }
  }

  void beforeIsolationChange() throws SQLException {
    if (unwrapped && connection.dialect().has(Trait.SETTINGS_COMMIT)) {
      coverDriverObjects();
    }
  }

  /** Called before the application commits, which also commits the writes of other borrowers. */
  void beforeCommit() throws SQLException {
    coverDriverObjects();
    FencedCall call = connection.currentCall();
    if (call == null
        || connection.sawBegin()
        || connection.transaction().kind().writes()
        || connection.isPooled()
        || connection.target.getAutoCommit()) {
      return;
    }
    for (FencedTransaction other : call.connections.siblingsOf(connection)) {
      TransactionFence fence = other.opener.fence();
      if (other.is(TransactionState.OPEN)
          && other.kind().mayWrite()
          && fence != null
          && DatabaseAddress.of(connection.target).equals(fence.address())) {
        connection.statements.admit(SqlKind.READ);
        if (!connection.transaction().opener.isAlone(call)) {
          connection.statements.admit(
              other.kind().writes() ? SqlKind.WRITE : SqlKind.FUNCTION_CALL);
        }
      }
    }
  }
}
