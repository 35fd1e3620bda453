package dev.holdfast.spring.fence;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the transactions of one connection. During a {@link FencedCall}, it records the fencing
 * tokens in the database's {@linkplain GuardTable guard table} before the first statement, so that
 * earlier lock holders can no longer commit. It then runs the {@link CommitCheck} before every
 * commit. Like the connection, it is used by one thread at a time.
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
  private @Nullable FencedCall owningCall;

  /** The call whose {@link FencedCall#connections} set contains this object. */
  private @Nullable FencedCall trackingCall;

  /**
   * The last call to join the open transaction. It fences the transaction until the transaction
   * ends, even after the call itself has returned.
   */
  private @Nullable FencedCall joinedCall;

  ConnectionFence(Connection connection, DataSource source) {
    this.connection = connection;
    this.checks = new ConnectionChecks(connection, source);
  }

  /** The call that fences this connection's next statement, if any. */
  @Nullable FencedCall currentCall() {
    FencedCall current = FencedCall.current();
    return joinedCall != null && (current == null || joinedCall.callChain.includes(current))
        ? joinedCall
        : current;
  }

  /** Whether the open transaction may have read or written. */
  boolean hasRunStatements() {
    return transactionKind != SqlKind.NONE && transactionKind != SqlKind.SCHEMA_SWITCH;
  }

  /**
   * Lets a call join the open transaction. {@link JoinedTransaction} has checked that this is safe.
   */
  void join(FencedCall call) {
    joinedCall = call;
    if (transactionKind != SqlKind.NONE) {
      owningCall = call;
    }
  }

  /**
   * Classifies a statement. The SQL is parsed only during a fenced call, or in a transaction that
   * Spring does not manage, which a later fenced call may find still open. In all other cases the
   * kind is irrelevant, and this returns {@code WRITE}.
   */
  SqlKind kindOf(String sql) throws SQLException {
    boolean kindIsIrrelevant =
        currentCall() == null && (FencedMethod.isTransactionOpen() || connection.getAutoCommit());
    return kindIsIrrelevant ? SqlKind.WRITE : SqlKind.of(sql);
  }

  /** Registers a statement that is about to run in the open transaction, if there is one. */
  void registerStatement(SqlKind kind) throws SQLException {
    ensureFenced(kind);
    if (connection.getAutoCommit()) {
      return;
    }
    FencedCall call = currentCall();
    if (transactionKind == SqlKind.NONE) {
      springManaged = FencedMethod.isTransactionOpen();
    }
    if (call != null && !isCallersTransaction(call)) {
      owningCall = call;
      // Do not prepare the transaction before a SET statement: it reads and locks no rows, and SET
      // TRANSACTION must be the transaction's first statement.
      if (!kind.isSetting() && !checks.isUnguarded()) {
        checks.prepareTransaction(call);
      }
    }
    transactionKind = transactionKind.combine(kind);
  }

  /**
   * Whether the open transaction belongs to the fenced method's caller. The call has suspended that
   * transaction, but can still use it by lazily loading an entity.
   */
  private boolean isCallersTransaction(FencedCall call) {
    return (joinedCall != null && joinedCall != call)
        || (springManaged && transactionKind != SqlKind.NONE && owningCall != call);
  }

  /**
   * Checks the leases, and records the tokens unless the current call has already recorded them on
   * this connection.
   */
  void ensureFenced(SqlKind kind) throws SQLException {
    FencedCall owner = owningCall;
    FencedCall joined = joinedCall;
    try {
      checkAndRecord(kind);
    } catch (FencedRollbackException | PartialCommitException lost) {
      // Applications reset the schema just before they close a connection, so an exception here
      // would leak it. The call stays rejected, which fails its next statement or its commit.
      if (kind != SqlKind.SCHEMA_SWITCH) {
        throw lost;
      }
      owningCall = owner;
      joinedCall = joined;
      checks.schemaSwitched();
    }
  }

  private void checkAndRecord(SqlKind kind) throws SQLException {
    FencedCall call = currentCall();
    if (call != null) {
      call.requireActiveLeases();
      call.connections.add(this);
      trackingCall = call.callChain.get(0);
    }
    if (kind == SqlKind.SCHEMA_SWITCH || kind == SqlKind.LOCAL_SCHEMA_SWITCH) {
      if (owningCall != null && transactionKind.mayWrite()) {
        // Verify now, because the current schema's guard table will no longer be accessible at
        // commit time.
        verifyOrRejectCall(owningCall, false);
      }
      checks.schemaSwitched();
    } else if (call != null && checks.needsTokens(call, kind.writes())) {
      recordTokens(call, kind.writes());
      // A lease may have expired while waiting for the guard row or a replica.
      call.requireActiveLeases();
    }
  }

  private void recordTokens(FencedCall call, boolean isWrite) throws SQLException {
    if (connection.getAutoCommit()) {
      // Auto-commit is on, so no transaction is open. Reset the tracked state, which may be stale:
      // a JPA provider that bypasses the proxy ends its transactions without notifying this class.
      databaseTransactionEnded();
    }
    if (isCallersTransaction(call) && !isWrite) {
      for (FencedManager manager : call.setup.managers()) {
        manager.recordTokensInOwnTransaction(call, this);
      }
      return;
    }
    if (isCallersTransaction(call) || (owningCall != call && transactionKind.mayWrite())) {
      throw call.rejectAsUnfenceable(
          "it uses a connection whose transaction began before the lock was acquired. Commit that"
              + " transaction before the call",
          null);
    }
    if (owningCall == call && hasRunStatements()) {
      checks.recordTokensInTransaction(call, isWrite, call == joinedCall);
    } else {
      // If a transaction is open, it has written nothing, so recording the tokens may safely end
      // it. That also discards any snapshot that it took before the lock was acquired.
      databaseTransactionEnded();
      checks.recordTokens(call, isWrite);
    }
  }

  void commit() throws SQLException {
    beforeCommit();
    try {
      connection.commit();
    } finally {
      applicationTransactionEnded();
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
   * Runs {@link #verify}, and rejects the whole call if an SQL error occurs. Otherwise the
   * application could catch the error and continue, unaware that its transaction was rolled back.
   */
  private void verifyOrRejectCall(FencedCall call, boolean committing) {
    try {
      verify(call, committing);
    } catch (SQLException error) {
      throw call.reject(Fencing.translate("Check the fencing token", error));
    }
  }

  /**
   * Checks the call's leases and tokens. If a check fails, rolls the transaction back, so that no
   * later cleanup can commit it.
   */
  private void verify(FencedCall call, boolean committing) throws SQLException {
    try {
      call.requireLeases();
      if (call == joinedCall && hasRunStatements()) {
        // Record the tokens now if necessary. A call that has joined a transaction records them at
        // its first statement, and it may have run none.
        ensureFenced(SqlKind.NONE);
      }
      boolean wrote =
          FencedCall.callUnfenced(
              () ->
                  checks.checkTokensIfWritten(
                      call, transactionKind, this::anotherConnectionHasSnapshot));
      // Check the leases again while the rows are locked. This rejects a stale holder whose
      // successor has not yet recorded its token.
      call.requireLeasesAtCommit();
      if (wrote && committing) {
        call.markMayHaveCommitted();
      }
    } catch (SQLException | RuntimeException | Error failure) {
      rollBackQuietly();
      throw failure;
    }
  }

  private boolean anotherConnectionHasSnapshot(FencedCall call) {
    return call.connections.stream().anyMatch(other -> other != this && other.hasSnapshot(call));
  }

  private boolean hasSnapshot(FencedCall call) {
    return owningCall != null
        && owningCall.covers(call.lease)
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
      applicationTransactionEnded();
    }
  }

  /**
   * Enables auto-commit, which commits the open transaction. The writes of after-commit callbacks
   * are committed this way.
   */
  void enableAutoCommit() throws SQLException {
    FencedCall call = owningCall;
    try {
      if (call != null && transactionKind.mayWrite()) {
        commitOrRejectCall(call);
      }
    } finally {
      applicationTransactionEnded();
      connection.setAutoCommit(true);
    }
  }

  /**
   * Commits. If that fails, rejects the fenced call, because Spring would swallow a plain exception
   * and the call would appear to succeed.
   */
  private void commitOrRejectCall(FencedCall call) {
    try {
      commit();
    } catch (SQLException error) {
      throw call.reject(Fencing.translate("Commit after the transaction's callbacks", error));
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

  private void databaseTransactionEnded() {
    transactionKind = SqlKind.NONE;
    owningCall = null;
    checks.transactionEnded();
  }

  /**
   * Called when the application's transaction ends. Also forgets the joined call. {@link
   * #databaseTransactionEnded} does not, because it also runs when this class restarts the database
   * transaction to record tokens.
   */
  private void applicationTransactionEnded() {
    databaseTransactionEnded();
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
  void callEnded(FencedCall call, boolean inCallback, boolean returnedNormally) {
    if (joinedCall != null) {
      // The joined transaction keeps the lock, so it stays fenced after the call.
      return;
    }
    checks.callEnded(call);
    if (trackingCall == call) {
      trackingCall = null;
    }
    if (owningCall != call) {
      return;
    }
    if (!transactionKind.mayWrite()) {
      databaseTransactionEnded();
    } else if (!returnedNormally) {
      rollBackQuietly();
    } else if (inCallback || !transactionKind.writes()) {
      // Commit in two cases. A completion callback's writes would be committed by Spring anyway.
      // And a transaction without a definite write contains only queries that call functions. Those
      // ran outside a Spring transaction on a pool with auto-commit off, so commit them as
      // auto-commit would have.
      commitOrRejectCall(call);
    } else {
      rollBackQuietly();
      throw call.rejectAsUnfenceable(FencedMethod.OPEN_TRANSACTION_MESSAGE, null);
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
      // Roll back, because some pools would pass the open transaction on to the connection's next
      // user.
      rollBackQuietly();
    }
    applicationTransactionEnded();
    checks.connectionClosed();
    if (trackingCall != null) {
      trackingCall.connections.remove(this);
      trackingCall = null;
    }
  }
}
