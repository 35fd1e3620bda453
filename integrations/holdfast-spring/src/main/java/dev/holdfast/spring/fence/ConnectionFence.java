package dev.holdfast.spring.fence;

import dev.holdfast.spring.fence.CommitCheck.Access;
import dev.holdfast.spring.fence.CommitCheck.FirstUse;
import dev.holdfast.spring.fence.CommitCheck.Plan;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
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
  private final DataSource source;

  /** Whether the application, rather than the pool, has set the read-only flag. */
  boolean readOnly;

  /**
   * The lazy data source (one that picks its database at the first statement) that has chosen this
   * connection for a read-only transaction.
   */
  @Nullable DataSource routedBy;

  /**
   * The call whose tokens are recorded in this database. {@code plan} says what that call may do on
   * this connection, and what its commits must check.
   */
  private @Nullable Fence callWithRecordedTokens;

  private Plan plan = Plan.guardTableOnly(Access.UNGUARDED);

  /** Whether another schema has been selected since {@code plan} was made. */
  private boolean schemaSwitched;

  /** The most conservative {@link SqlKind} among the open transaction's statements. */
  private SqlKind transactionKind = SqlKind.NONE;

  /** Whether the open transaction began within a Spring transaction, which will end it. */
  private boolean springManaged;

  /** The call that must hold its locks when the open transaction commits. */
  private @Nullable Fence owningCall;

  /** The call whose {@link Fence#connections} set contains this object. */
  private @Nullable Fence trackingCall;

  private SqlDialect.@Nullable Reset idleTimeoutReset;

  ConnectionFence(Connection connection, DataSource source) {
    this.connection = connection;
    this.source = source;
  }

  /** Must be called before the underlying connection's read-only flag changes. */
  void setReadOnly(boolean flag) throws SQLException {
    // Query the flag only in a fenced call, because some drivers need a round trip for it.
    readOnly = flag && (readOnly || Fence.current() == null || !connection.isReadOnly());
    if (!flag && routedBy != null) {
      routedBy = null;
      callWithRecordedTokens = null;
    }
  }

  boolean isWritable() {
    return callWithRecordedTokens != null && plan.access() == Access.WRITABLE;
  }

  boolean isReplica() {
    return plan.access() == Access.REPLICA;
  }

  /**
   * Classifies a statement. Outside fenced calls, the SQL is parsed only in a transaction that
   * Spring does not manage; elsewhere the kind is irrelevant.
   */
  SqlKind kindOf(String sql) throws SQLException {
    boolean kindIsIrrelevant =
        Fence.current() == null && (FencedMethod.isTransactionOpen() || connection.getAutoCommit());
    return kindIsIrrelevant ? SqlKind.WRITE : SqlKind.of(sql);
  }

  /** Registers a statement that is about to run in the open transaction, if there is one. */
  void registerStatement(SqlKind kind) throws SQLException {
    ensureFenced(kind);
    if (connection.getAutoCommit()) {
      return;
    }
    Fence fence = Fence.current();
    if (transactionKind == SqlKind.NONE) {
      springManaged = FencedMethod.isTransactionOpen();
    }
    if (fence != null && !isCallersTransaction(fence)) {
      owningCall = fence;
      // Do not set the idle timeout before a SET statement: it locks no rows, and SET TRANSACTION
      // must be the transaction's first statement.
      if (!kind.isSetting() && plan.access() != Access.UNGUARDED) {
        limitIdleTime(fence);
      }
    }
    transactionKind = transactionKind.combine(kind);
  }

  private void limitIdleTime(Fence fence) throws SQLException {
    if (idleTimeoutReset == null) {
      // A transaction on a replica blocks no other holder.
      List<LockRow> rows = isReplica() ? List.of() : plan.lockRows();
      idleTimeoutReset = Fence.callUnfenced(() -> fence.setup.limitIdleTime(connection, rows));
    }
  }

  /**
   * Whether the open transaction belongs to the fenced method's caller. The call has suspended that
   * transaction, but can still use it by lazily loading an entity.
   */
  private boolean isCallersTransaction(Fence fence) {
    return springManaged && transactionKind != SqlKind.NONE && owningCall != fence;
  }

  /**
   * Checks the leases, and records the tokens unless the current call has already recorded them on
   * this connection.
   */
  void ensureFenced(SqlKind kind) throws SQLException {
    Fence fence = Fence.current();
    if (fence != null) {
      fence.requireLeases();
      fence.connections.add(this);
      trackingCall = fence.callChain.get(0);
    }
    if (kind == SqlKind.SCHEMA_SWITCH || kind == SqlKind.LOCAL_SCHEMA_SWITCH) {
      if (owningCall != null && transactionKind.mayWrite()) {
        // Verify now, because the current schema's guard table will no longer be accessible at
        // commit time.
        verifyOrRejectCall(owningCall, false);
      }
      callWithRecordedTokens = null;
      schemaSwitched = true;
    } else if (fence != null
        && (callWithRecordedTokens != fence
            || (plan.access() == Access.UNGUARDED && kind.writes()))) {
      recordTokens(fence, kind.writes());
      // A lease may have expired while waiting for the guard row or a replica.
      fence.requireLeases();
    }
  }

  private void recordTokens(Fence fence, boolean isWrite) throws SQLException {
    CommitCheck check = fence.setup.check();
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
    if (owningCall != fence
        || transactionKind == SqlKind.NONE
        || transactionKind == SqlKind.SCHEMA_SWITCH) {
      // Ends a transaction that has only read, and with it any snapshot from before the lock.
      transactionEnded();
      FirstUse use = new FirstUse(connection, source, readOnly, routedBy, isWrite);
      plan = Fence.callUnfenced(() -> check.recordTokens(fence, use));
      schemaSwitched = false;
    } else if ((readOnly || routedBy != null) && !isWrite) {
      plan = Plan.guardTableOnly(Access.READ_ONLY);
    } else {
      plan = Fence.callUnfenced(() -> check.recordTokensInTransaction(fence, connection));
      schemaSwitched = false;
    }
    callWithRecordedTokens = fence;
  }

  void commit() throws SQLException {
    beforeCommit();
    try {
      connection.commit();
    } finally {
      transactionEnded();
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
    // PostgreSQL's timeout ended with the commit. Elsewhere it stays, because the transaction may
    // still be open and hold the rows that the check has locked.
    if (idleTimeoutReset == SqlDialect.NO_RESET) {
      idleTimeoutReset = null;
    }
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
      boolean wrote = Fence.callUnfenced(() -> checkTokensIfWritten(fence));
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

  /**
   * Checks the tokens if the transaction may have written. Returns whether a commit could change
   * data.
   */
  private boolean checkTokensIfWritten(Fence fence) throws SQLException {
    SqlDialect dialect =
        transactionKind.mayWrite() && !isReplica() ? SqlDialect.of(connection) : null;
    if (dialect == null) {
      return false;
    }
    boolean writeIntended = plan.access() == Access.WRITABLE && !readOnly;
    if (!(transactionKind.writes() && writeIntended) && !dialect.mayHaveWritten(connection)) {
      return false;
    }
    // Only PostgreSQL can confirm a write. Elsewhere, a function in a query is most likely a
    // built-in one.
    boolean wrote = transactionKind.writes() || dialect == SqlDialect.POSTGRESQL;
    if (!wrote && plan.access() == Access.UNGUARDED) {
      return !readOnly;
    }
    CommitCheck check = fence.setup.check();
    try {
      if (schemaSwitched && !fence.lockRows().isEmpty()) {
        // The schema determines which of the tables are visible.
        plan = check.recordTokensInTransaction(fence, connection);
        schemaSwitched = false;
      }
      limitIdleTime(fence);
      check.beforeCommit(
          fence, connection, plan, it -> !writeIntended || anotherConnectionHasSnapshot(it));
    } catch (SQLException error) {
      if (dialect.provesThatNothingWasWritten(error)) {
        return false;
      }
      throw error;
    }
    return wrote || writeIntended;
  }

  private boolean anotherConnectionHasSnapshot(Fence fence) {
    return fence.connections.stream().anyMatch(other -> other != this && other.hasSnapshot(fence));
  }

  private boolean hasSnapshot(Fence fence) {
    try {
      return owningCall != null
          && owningCall.callChain.contains(fence)
          && connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED;
    } catch (SQLException failure) {
      // The other connection is broken, so its transaction can no longer commit and its snapshot
      // does not matter.
      return false;
    }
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
      transactionEnded();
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
      transactionEnded();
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
    resetIdleTimeout();
  }

  private void resetIdleTimeout() {
    SqlDialect.Reset reset = idleTimeoutReset;
    idleTimeoutReset = null;
    if (reset != null) {
      try {
        Fence.runUnfenced(reset::close);
      } catch (SQLException failure) {
        LOGGER.log(Level.DEBUG, "Cannot restore the connection's idle timeout", failure);
      }
    }
  }

  /**
   * Ends the call's use of this connection, so that nothing can commit after the lock's release.
   *
   * @param inCallback whether the call was made by a completion callback, whose writes Spring would
   *     commit
   */
  void callEnded(Fence fence, boolean inCallback, boolean returnedNormally) {
    if (callWithRecordedTokens == fence) {
      callWithRecordedTokens = null;
    }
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
    transactionEnded();
    callWithRecordedTokens = null;
    routedBy = null;
    if (trackingCall != null) {
      trackingCall.connections.remove(this);
      trackingCall = null;
    }
  }
}
