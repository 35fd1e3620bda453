package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.call.TransactionState.Event;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.guard.fence.statement.SqlScript;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.SqlTransactions.Status;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;

/**
 * Decides for which call a connection's next statement runs, and obtains that call's proof. An
 * earlier transaction without writes may have to end first. Like the connection, it is used by one
 * thread at a time.
 */
public final class StatementAdmission {

  private final TrackedConnection connection;

  /** Whether the last transaction that the proxy saw begin is a framework's, which will end it. */
  private boolean frameworkManaged;

  StatementAdmission(TrackedConnection connection) {
    this.connection = connection;
  }

  private FencedTransaction transaction() {
    return connection.transaction();
  }

  /** Registers a statement. In auto-commit mode, only settings and unfenced ones come here. */
  public void admit(SqlKind next) throws SQLException {
    connection.unseenWrites.beforeStatement();
    FencedCall call = connection.currentCall();
    if (call == null) {
      // Its result set gets no proxy.
      connection.loan.end();
    }
    if (next == SqlKind.SCHEMA_SWITCH) {
      transaction().checks.beforeSchemaSwitch();
    } else if (call != null && !next.isSetting()) {
      call.requireActiveLeases();
      call.beforeStatement(connection);
    }
    if (connection.target.getAutoCommit()) {
      connection.loan.sendPostponed();
      return;
    }
    if (transaction().is(TransactionState.IDLE)) {
      frameworkManaged = connection.framework.hasTransaction();
      if ((call != null || !next.mayWrite())
          && SqlTransactions.status(connection.target) == Status.IDLE) {
        transaction().beginsHere();
      }
    }
    transaction().apply(Event.STATEMENT);
    if (call != null && next != SqlKind.SCHEMA_SWITCH) {
      if (next.isSetting()) {
        fenceSetting(call, next);
      } else if (isCallersTransaction(call)) {
        readThroughCallersTransaction(call, next);
      } else {
        fenceStatement(call, next);
      }
    }
    connection.loan.sendPostponed();
    transaction().addStatement(next);
  }

  /**
   * MySQL's driver looks the procedure up, which begins the transaction. A read-only one could not
   * record its token afterwards.
   */
  public void beforePrepareCall(String sql) throws SQLException {
    FencedCall call = connection.currentCall();
    if (call != null
        && connection.isReadOnly()
        && !transaction().hasRunStatements()
        && connection.dialect().enforcesReadOnlyFlag(connection.target)
        && !connection.autoCommit.isOn()) {
      call.requireActiveLeases();
      transaction().opener.prove(call, new SqlScript(connection.dialect()).add(sql).kind());
    }
  }

  public void beforeSavepoint() throws SQLException {
    transaction().beforeSavepoint();
    beforeDriverQuery();
    transaction().addLocalState();
  }

  /**
   * Called before the driver sends a statement that writes nothing. It is checked ahead like any
   * query, or a later rejection would mistake the writes of others for the call's, and undo them.
   */
  public void beforeDriverQuery() throws SQLException {
    admit(SqlKind.READ);
    transaction().checks.beforeStatement(SqlKind.READ);
  }

  /**
   * Obtains the proof before a setting, which its commit would end. Like {@link
   * TransactionChecks#beforeSchemaSwitch}, this throws no rejection.
   */
  private void fenceSetting(FencedCall call, SqlKind next) throws SQLException {
    try {
      if (call.holdsLeases() && !isCallersTransaction(call)) {
        fenceStatement(call, next);
      } else if (next == SqlKind.LOCAL_SCHEMA_SWITCH) {
        transaction().checks.beforeSchemaSwitch();
      }
    } catch (RuntimeException rejected) {
      RuntimeException _ = call.reject(rejected);
    }
  }

  /**
   * Whether the transaction belongs to the fenced method's caller. The call has suspended it, but
   * can still use it by lazily loading an entity.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private boolean isCallersTransaction(FencedCall call) {
    FencedTransaction open = transaction();
    return open.joinedCall() != null
        ? open.joinedCall() != call
        : frameworkManaged && open.hasRunStatements() && open.owner() != call;
  }

  private void readThroughCallersTransaction(FencedCall call, SqlKind next) throws SQLException {
    if (next.writes()) {
      throw beganBeforeTheLock(call);
    }
    call.recordBeside(connection);
    transaction().apply(Event.CHECK_OUTDATED);
  }

  private static RuntimeException beganBeforeTheLock(FencedCall call) {
    return call.rejectAsUnfenceable(
        "it uses a connection whose transaction began before the lock was acquired. Commit that"
            + " transaction before the call",
        null);
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private void fenceStatement(FencedCall call, SqlKind next) throws SQLException {
    if (transaction().owner() != call && transaction().hasRunStatements()) {
      endEarlierQueries(call, transaction());
      frameworkManaged = connection.framework.hasTransaction();
    }
    FencedTransaction open = transaction();
    if (next == SqlKind.LOCAL_SCHEMA_SWITCH) {
      if (connection.isReadOnly()) {
        // The last chance to record the tokens, in case both schemas share the guard table.
        open.opener.prove(call, next);
      }
      open.checks.beforeSchemaSwitch();
      call.requireActiveLeases();
      connection.track(call);
    } else if (next.isSetting() && open.provesAfterSettings() && !open.isDisposable()) {
      // The transaction is kept anyway, and SET TRANSACTION cannot follow the proof's queries.
      connection.track(call);
    } else {
      TransactionFence fence = open.opener.prove(call, next);
      call.markStatement();
      ThreadCalls.runUnfenced(() -> transaction().opener.prepare(call, fence, next));
    }
    transaction().fenceFor(call);
  }

  /** They may have left a snapshot that is older than the lock. */
  private void endEarlierQueries(FencedCall call, FencedTransaction earlier) throws SQLException {
    if (earlier.kind().mayWrite()) {
      throw beganBeforeTheLock(call);
    }
    if (!earlier.opener.isAlone(call)) {
      earlier.end.handOver();
    } else if (!connection.dialect().has(Trait.KEEPS_SETUP) || mayCommit(earlier)) {
      earlier.checks.commit(false);
    } else {
      earlier.leaveOpen(earlier.end::handOver);
    }
  }

  /** At READ COMMITTED, the caller's queries leave no snapshot, but may have left a cursor. */
  private boolean mayCommit(FencedTransaction earlier) {
    return earlier.isDisposable()
        && !earlier.continuesEarlierUse()
        && (earlier.kind().isSetting()
            || CallConnections.isolationKeepsSnapshot(connection.target));
  }
}
