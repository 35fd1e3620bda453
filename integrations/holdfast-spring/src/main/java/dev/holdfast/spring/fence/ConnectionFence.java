package dev.holdfast.spring.fence;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the transactions of one connection. During a fenced call (a call of a
 * {@code @Locked(fenced = true)} method, represented by a {@link Fence}), it records the fencing
 * tokens in the database's guard table before the first statement, so that earlier lock holders can
 * no longer commit. It then runs the {@link CommitCheck} before every commit. Like the connection,
 * it is used by one thread at a time.
 */
final class ConnectionFence {

  private static final Logger LOGGER = System.getLogger(ConnectionFence.class.getName());

  final Connection connection;
  final ConnectionChecks checks;

  /** The most conservative {@link SqlKind} among the open transaction's statements. */
  private SqlKind transactionKind = SqlKind.NONE;

  /** Whether the open transaction began within a Spring transaction, which will end it. */
  private boolean springManaged;

  /** The call that must hold its locks when the open transaction commits. */
  private @Nullable Fence owningCall;

  /** The call whose {@link Fence#connections} set contains this object. */
  private @Nullable Fence trackingCall;

  /**
   * The last call that has joined the open transaction, which is its caller's. It fences that
   * transaction to its end, even after it has returned.
   */
  private @Nullable Fence joinedCall;

  ConnectionFence(Connection connection, DataSource source) {
    this.connection = connection;
    this.checks = new ConnectionChecks(connection, source);
  }

  /** The call that fences this connection's next statement, if any. */
  @Nullable Fence call() {
    Fence current = Fence.current();
    return joinedCall != null && (current == null || joinedCall.callChain.includes(current))
        ? joinedCall
        : current;
  }

  /** Whether the open transaction may have read or written. */
  boolean hasRunStatements() {
    return transactionKind != SqlKind.NONE && transactionKind != SqlKind.SCHEMA_SWITCH;
  }

  /** Hands the open transaction to a call, once {@link JoinedTransaction} has found that safe. */
  void join(Fence fence) {
    joinedCall = fence;
    if (transactionKind != SqlKind.NONE) {
      owningCall = fence;
    }
  }

  /**
   * Classifies a statement. Outside fenced calls, the SQL is parsed only in a transaction that
   * Spring does not manage; elsewhere the kind is irrelevant.
   */
  SqlKind kindOf(String sql) throws SQLException {
    boolean kindIsIrrelevant =
        call() == null && (FencedMethod.isTransactionOpen() || connection.getAutoCommit());
    return kindIsIrrelevant ? SqlKind.WRITE : SqlKind.of(sql);
  }

  /** Registers a statement that is about to run in the open transaction, if there is one. */
  void registerStatement(SqlKind kind) throws SQLException {
    ensureFenced(kind);
    if (connection.getAutoCommit()) {
      return;
    }
    Fence fence = call();
    if (transactionKind == SqlKind.NONE) {
      springManaged = FencedMethod.isTransactionOpen();
    }
    if (fence != null && !isCallersTransaction(fence)) {
      owningCall = fence;
      // Do not set the idle timeout before a SET statement: it locks no rows, and SET TRANSACTION
      // must be the transaction's first statement.
      if (!kind.isSetting() && !checks.isUnguarded()) {
        checks.limitIdleTime(fence);
      }
    }
    transactionKind = transactionKind.combine(kind);
  }

  /**
   * Whether the open transaction belongs to the fenced method's caller. The call has suspended that
   * transaction, but can still use it by lazily loading an entity.
   */
  private boolean isCallersTransaction(Fence fence) {
    return (joinedCall != null && joinedCall != fence)
        || (springManaged && transactionKind != SqlKind.NONE && owningCall != fence);
  }

  /**
   * Checks the leases, and records the tokens unless the current call has already recorded them on
   * this connection.
   */
  void ensureFenced(SqlKind kind) throws SQLException {
    Fence fence = call();
    if (fence != null) {
      fence.requireActiveLeases();
      fence.connections.add(this);
      trackingCall = fence.callChain.get(0);
    }
    if (kind == SqlKind.SCHEMA_SWITCH || kind == SqlKind.LOCAL_SCHEMA_SWITCH) {
      if (owningCall != null && transactionKind.mayWrite()) {
        // Verify now, because the current schema's guard table will no longer be accessible at
        // commit time.
        verifyOrRejectCall(owningCall, false);
      }
      checks.schemaSwitched();
    } else if (fence != null && checks.needsTokens(fence, kind.writes())) {
      recordTokens(fence, kind.writes());
      // A lease may have expired while waiting for the guard row or a replica.
      fence.requireActiveLeases();
    }
  }

  private void recordTokens(Fence fence, boolean isWrite) throws SQLException {
    if (connection.getAutoCommit()) {
      // An unproxied JPA provider ends its transactions without notifying this class.
      transactionEnded();
    }
    if (isCallersTransaction(fence) && !isWrite) {
      for (FencedManager manager : fence.setup.managers()) {
        manager.recordTokensInOwnTransaction(fence, this);
      }
      return;
    }
    if (isCallersTransaction(fence) || (owningCall != fence && transactionKind.mayWrite())) {
      throw fence.rejectAsUnfenceable(
          "it uses a connection whose transaction began before the lock was acquired. Commit that"
              + " transaction before the call",
          null);
    }
    if (owningCall == fence && hasRunStatements()) {
      checks.recordTokensInTransaction(fence, isWrite, fence == joinedCall);
    } else {
      // Ends a transaction that has only read, and with it any snapshot from before the lock.
      transactionEnded();
      checks.recordTokens(fence, isWrite);
    }
  }

  void commit() throws SQLException {
    beforeCommit();
    try {
      connection.commit();
    } finally {
      transactionCompleted();
    }
  }

  void beforeCommit() throws SQLException {
    if (owningCall != null) {
      verify(owningCall, true);
      owningCall = null;
      transactionKind = SqlKind.NONE;
    }
  }

  /**
   * Called before a statement that may commit by itself, without a JDBC call that could be
   * intercepted.
   */
  void beforeCommitInSql() {
    if (owningCall != null) {
      verifyOrRejectCall(owningCall, true);
    }
  }

  /**
   * Called after a statement that may have committed. It may also have written after its commit, or
   * not committed at all, so the transaction still counts as a possible write.
   */
  void afterCommitInSql() {
    transactionKind = SqlKind.FUNCTION_CALL;
    checks.afterCommitInSql();
  }

  /**
   * Verifies before the commit. A failure rejects the whole call, because the application could
   * otherwise catch it and continue, unaware of the rollback.
   */
  private void verifyOrRejectCall(Fence fence, boolean committing) {
    try {
      verify(fence, committing);
    } catch (SQLException error) {
      throw fence.reject(Fencing.translate("Check the fencing token", error));
    }
  }

  /** Rolls the transaction back if it must not commit, so that no later cleanup can commit it. */
  private void verify(Fence fence, boolean committing) throws SQLException {
    try {
      fence.requireLeases();
      if (fence == joinedCall && hasRunStatements()) {
        // No statement may have followed the join.
        ensureFenced(SqlKind.NONE);
      }
      boolean wrote =
          Fence.callUnfenced(
              () ->
                  checks.checkTokensIfWritten(
                      fence, transactionKind, this::anotherConnectionHasSnapshot));
      // Check the leases again while the rows are locked. This rejects a stale holder whose
      // successor has not yet recorded its token.
      fence.requireLeasesAtCommit();
      if (wrote && committing) {
        fence.markMayHaveCommitted();
      }
    } catch (SQLException | RuntimeException | Error failure) {
      rollBackQuietly();
      throw failure;
    }
  }

  private boolean anotherConnectionHasSnapshot(Fence fence) {
    return fence.connections.stream().anyMatch(other -> other != this && other.hasSnapshot(fence));
  }

  private boolean hasSnapshot(Fence fence) {
    return owningCall != null
        && owningCall.covers(fence.lease)
        && Snapshots.isolationKeepsSnapshot(connection);
  }

  void rollBackQuietly() {
    try {
      rollback();
    } catch (SQLException failure) {
      LOGGER.log(Level.DEBUG, "Cannot roll back", failure);
    }
  }

  void rollback() throws SQLException {
    try {
      connection.rollback();
    } finally {
      transactionCompleted();
    }
  }

  /**
   * Enables auto-commit, which commits the open transaction. The writes of after-commit callbacks
   * are committed this way.
   */
  void enableAutoCommit() throws SQLException {
    Fence fence = owningCall;
    try {
      if (fence != null && transactionKind.mayWrite()) {
        commitOrRejectCall(fence);
      }
    } finally {
      transactionCompleted();
      connection.setAutoCommit(true);
    }
  }

  /**
   * Commits, and rejects the fenced call if that fails, because Spring would ignore the exception.
   */
  private void commitOrRejectCall(Fence fence) {
    try {
      commit();
    } catch (SQLException error) {
      throw fence.reject(Fencing.translate("Commit after the transaction's callbacks", error));
    }
  }

  /**
   * Commits the writes of earlier completion callbacks, which Spring would otherwise commit when it
   * resets the connection.
   */
  void commitPending() throws SQLException {
    if (transactionKind != SqlKind.NONE && !connection.getAutoCommit()) {
      commit();
    }
  }

  private void transactionEnded() {
    transactionKind = SqlKind.NONE;
    owningCall = null;
    checks.transactionEnded();
  }

  /**
   * Like {@link #transactionEnded}, which also runs when a transaction is restarted to record
   * tokens, but for the end of the Spring transaction.
   */
  private void transactionCompleted() {
    transactionEnded();
    if (joinedCall != null) {
      checks.callEnded(joinedCall);
      joinedCall = null;
    }
  }

  /**
   * Ends the call's use of this connection, so that nothing can commit after the lock's release.
   *
   * @param inCallback whether the call was made by a completion callback, whose writes Spring would
   *     commit
   */
  void callEnded(Fence fence, boolean inCallback, boolean returnedNormally) {
    if (joinedCall != null) {
      // The lock outlasts the call.
      return;
    }
    checks.callEnded(fence);
    if (trackingCall == fence) {
      trackingCall = null;
    }
    if (owningCall != fence) {
      return;
    }
    if (!transactionKind.mayWrite()) {
      transactionEnded();
    } else if (!returnedNormally) {
      rollBackQuietly();
    } else if (inCallback || !transactionKind.writes()) {
      // Without a definite write, the transaction contains only queries that call functions, run
      // outside a Spring transaction on a pool with auto-commit off. Commit them as auto-commit
      // would.
      commitOrRejectCall(fence);
    } else {
      rollBackQuietly();
      throw fence.rejectAsUnfenceable(FencedMethod.OPEN_TRANSACTION_MESSAGE, null);
    }
  }

  /** Called before the connection returns to its pool. */
  void beforeClose() {
    if (owningCall != null && transactionKind.mayWrite()) {
      if (transactionKind.writes()) {
        LOGGER.log(
            Level.WARNING,
            "A connection was closed with uncommitted writes under lock ''{0}''; they were rolled"
                + " back. Use a transaction if the pool has auto-commit off",
            owningCall.lease.name());
      }
      // Some pools would leave the transaction to the connection's next user.
      rollBackQuietly();
    }
    transactionCompleted();
    checks.connectionClosed();
    if (trackingCall != null) {
      trackingCall.connections.remove(this);
      trackingCall = null;
    }
  }
}
