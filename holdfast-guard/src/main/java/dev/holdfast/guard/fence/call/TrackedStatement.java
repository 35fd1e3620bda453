package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.guard.fence.statement.RowCounts;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.guard.fence.statement.SqlScript;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Classifies the SQL of one statement, and sends it through admission and checks. Like its
 * connection, it is used by one thread at a time.
 */
public final class TrackedStatement {

  private final TrackedConnection connection;
  private final String preparedSql;

  /** Null until it matters. */
  private @Nullable SqlKind preparedKind;

  /** The SQL of the pending batch; null if there is none. */
  private @Nullable SqlScript batch;

  /** Whether its last execution was a query that may have written. */
  private boolean mayHaveWrittenUnchecked;

  public TrackedStatement(TrackedConnection connection, String preparedSql) {
    this.connection = connection;
    this.preparedSql = preparedSql;
  }

  /** {@code sql} is null for the prepared statement. */
  public void addBatch(@Nullable String sql) throws SQLException {
    // The batch may be sent only by the commit, when the code has left its lock.
    connection.guard.beforeUnseenWrite(SqlKind.WRITE);
    if (sql != null) {
      batch = (batch == null ? new SqlScript(connection.dialect()) : batch).add(sql);
    }
  }

  public void clearBatch() {
    batch = null;
  }

  /**
   * Outside locks, a statement's kind matters only in a transaction that no framework manages,
   * which a later call may find open. Any other statement is taken for a write.
   */
  private @Nullable SqlKind kindOf(String sql) throws SQLException {
    return connection.currentCall() != null
            || connection.guard.isActive()
            || !(connection.framework.hasTransaction() || connection.target.getAutoCommit())
        ? new SqlScript(connection.dialect()).add(sql).kind()
        : null;
  }

  private SqlKind preparedKind() throws SQLException {
    preparedKind = preparedKind == null ? kindOf(preparedSql) : preparedKind;
    return Objects.requireNonNullElse(preparedKind, SqlKind.WRITE);
  }

  /** Called before a bind that may write. One check ahead covers all binds of a kind. */
  public void beforeWritingBind() throws SQLException {
    // Elsewhere, a check would disturb a streaming result set and FOUND_ROWS().
    if (!connection.autoCommit.isOn() && connection.dialect().has(Trait.BINDS_WRITE)) {
      SqlKind earlier = connection.transaction().kind();
      SqlKind kind = preparedKind();
      connection.statements.admit(kind);
      FencedTransaction transaction = connection.transaction();
      if (transaction.kind() != earlier && transaction.opener.mode().sharesTransaction()) {
        refuseTemporaryTableOnReplica(kind, preparedSql);
        transaction.checks.beforeStatement(kind);
      }
    }
  }

  /** Must precede a check, which would take the statement for a write and so admit the server. */
  private void refuseTemporaryTableOnReplica(SqlKind kind, String sql) throws SQLException {
    TransactionOpener opener = connection.transaction().opener;
    if (opener.fenceIs(TransactionFence::isUnconfirmed)
        && kind.writes()
        && SqlKind.mentionsTemporaryTable(sql)) {
      ThreadCalls.runUnfenced(opener.requireFence()::beforeTemporaryTable);
    }
  }

  /** Runs an {@code execute} method. {@code sql} is null for the prepared statement. */
  public @Nullable Object execute(
      @Nullable String sql, boolean isBatch, Statement statement, Execution execution)
      throws SQLException {
    SqlKind kind =
        sql == null ? preparedKind() : Objects.requireNonNullElse(kindOf(sql), SqlKind.WRITE);
    if (isBatch && batch != null) {
      kind = kind.combine(batch.kind());
    }
    Object result =
        execute(
            kind, sql == null ? preparedSql : sql, statement, isBatch ? batch : null, execution);
    // A batch that has thrown may still be the driver's.
    batch = isBatch ? null : batch;
    return result;
  }

  /** Runs SQL of a known kind, or the write of an updatable result set. */
  public @Nullable Object execute(
      SqlKind kind,
      String sql,
      Statement statement,
      @Nullable SqlScript script,
      Execution execution)
      throws SQLException {
    connection.guard.beforeStatement(kind, sql);
    return executeFenced(
        kind,
        sql,
        statement,
        () -> connection.guard.execute(kind, sql, statement, script, execution));
  }

  private @Nullable Object executeFenced(
      SqlKind kind, String sql, Statement statement, Execution execution) throws SQLException {
    FencedCall fencing = connection.currentCall();
    if (fencing != null && kind == SqlKind.UNCHECKABLE) {
      throw fencing.rejectAsUnfenceable(
          "it sends statements that would commit without a check, because they follow a COMMIT,"
              + " ROLLBACK, BEGIN or SET autocommit in the same string or batch. Send them separately",
          null);
    }
    FencedCall call = connection.runningCall();
    connection.autoCommit.beforeStatement(call);
    RowCounts counts = call == null ? RowCounts.NONE : RowCounts.of(sql);
    if (call != null && counts.readsPrevious() && !kind.writes() && wouldFollowOurQuery(call)) {
      if (counts != RowCounts.ONLY_FOUND_ROWS || call.connections.isPreviousResultLost()) {
        throw call.rejectAsUnfenceable(
            "it calls FOUND_ROWS or ROW_COUNT outside a transaction, where they would describe the"
                + " fencing check. Run both statements in one transaction",
            null);
      }
      // It touches no table.
      call.requireActiveLeases();
      return execution.run();
    }
    Execution fenced = () -> executeInTransaction(kind, sql, counts, execution);
    return call == null || kind.isSetting() || !connection.autoCommit.isOn()
        ? fenced.run()
        : connection.autoCommit.execute(call, kind, statement, fenced, execution);
  }

  private boolean wouldFollowOurQuery(FencedCall call) throws SQLException {
    return connection.autoCommit.isOn()
        || !connection.transaction().hasRunStatements()
        || (connection.transaction().opener.mode().commitsUnseen()
            && call.connections.isPreviousResultLost());
  }

  private @Nullable Object executeInTransaction(
      SqlKind kind, String sql, RowCounts counts, Execution execution) throws SQLException {
    connection.statements.admit(kind);
    TransactionChecks checks = connection.transaction().checks;
    FencedCall call = connection.currentCall();
    if (call == null) {
      return checks.execute(execution);
    }
    refuseTemporaryTableOnReplica(kind, sql);
    mayHaveWrittenUnchecked = kind.mayWrite() && !kind.writes();
    if (kind.mayCommit(connection.dialect())) {
      return checks.executeCommitting(execution);
    }
    if (kind == SqlKind.ROLLBACK) {
      connection.transaction().beforePartialRollback(/* mayEnd= */ true);
    } else if (!counts.readsPrevious() || !checks.isCheckedAhead()) {
      checks.beforeStatement(kind);
    }
    if (counts == RowCounts.CALCULATES) {
      checks.beforeCountedQuery();
    }
    call.connections.beforeQuery(false);
    return checks.execute(execution);
  }

  /** Called when the statement, or a result set of that statement, has been closed. */
  public void closed(Object statement) {
    connection.autoCommit.resultClosed(statement);
    if (mayHaveWrittenUnchecked) {
      mayHaveWrittenUnchecked = false;
      connection.transaction().checks.afterQuery();
    }
  }
}
