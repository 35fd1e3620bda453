package dev.holdfast.spring.fence;

import dev.holdfast.spring.fence.CommitCheck.Access;
import dev.holdfast.spring.fence.CommitCheck.FirstUse;
import dev.holdfast.spring.fence.CommitCheck.Plan;
import dev.holdfast.spring.fence.CommitCheck.Recorded;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Records and checks fencing tokens on one connection, and remembers which call's tokens it has
 * recorded. To record a token is to store it in the lock's <em>guard row</em>, its row in the
 * {@link GuardTable}, so that earlier lock holders can no longer commit. {@link ConnectionFence}
 * decides when these steps run. Like the connection, it is used by one thread at a time.
 */
final class ConnectionChecks {

  private static final Logger LOGGER = System.getLogger(ConnectionChecks.class.getName());

  private final Connection connection;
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
  private @Nullable FencedCall recordedCall;

  private Plan plan = Plan.guardTableOnly(Access.UNGUARDED);

  /** Whether another schema has been selected since {@code plan} was made. */
  private boolean schemaSwitched;

  /**
   * The call that has joined the open transaction and recorded its tokens in it, if any. The guard
   * rows of those tokens stay locked until the transaction ends.
   */
  private @Nullable FencedCall uncommittedCall;

  /** Whether no token was recorded, because a suspended transaction has locked the guard row. */
  private boolean reliesOnSuspendedTransaction;

  private SqlDialect.@Nullable Reset idleTimeoutReset;

  ConnectionChecks(Connection connection, DataSource source) {
    this.connection = connection;
    this.source = source;
  }

  /** Must be called before the underlying connection's read-only flag changes. */
  void setReadOnly(boolean flag) throws SQLException {
    boolean wasReadOnly = readOnly;
    // If the connection is already read-only, the pool has set the flag, so readOnly stays false.
    // Some drivers need a round trip for isReadOnly(). Outside a fenced call, skip that query and
    // assume that the application is the one that sets the flag.
    readOnly = flag && (readOnly || FencedCall.current() == null || !connection.isReadOnly());
    if (readOnly && !wasReadOnly && FencedCall.current() != null && mayRouteByFlag()) {
      recordedCall = null;
    }
    if (!flag && routedBy != null) {
      routedBy = null;
      recordedCall = null;
    }
  }

  /**
   * Whether the read-only flag may select another server, as with the {@code replication:} URLs of
   * the MariaDB and MySQL drivers. False until the call has used the connection, so that a lazy
   * connection stays unopened.
   */
  private boolean mayRouteByFlag() throws SQLException {
    return recordedCall != null && SqlDialect.of(connection) == SqlDialect.MYSQL;
  }

  boolean isWritable() {
    return recordedCall != null && plan.access() == Access.WRITABLE;
  }

  boolean isReplica() {
    return plan.access() == Access.REPLICA;
  }

  boolean isUnguarded() {
    return plan.access() == Access.UNGUARDED;
  }

  /** Whether the call's tokens must be recorded before a statement. */
  boolean needsTokens(FencedCall call, boolean isWrite) {
    return recordedCall != call || (isUnguarded() && isWrite);
  }

  /** Records the tokens and commits them. The connection must have no open transaction. */
  void recordTokens(FencedCall call, boolean isWrite) throws SQLException {
    if (!tryRelyOnSuspendedTransaction(call, isWrite)) {
      plan = FencedCall.callUnfenced(() -> makePlan(call, isWrite));
      schemaSwitched = false;
    }
    recordedCall = call;
  }

  private Plan makePlan(FencedCall call, boolean isWrite) throws SQLException {
    CommitCheck check = call.setup.commitCheck();
    FirstUse use = new FirstUse(connection, source, readOnly, routedBy, isWrite);
    if (!readOnly || use.isRouted() || SqlDialect.of(connection) != SqlDialect.MYSQL) {
      return check.recordTokens(call, use);
    }
    // The flag may select a replica. Record the tokens without it, and then require the server
    // that answers with it to show them.
    try (var unusedAutoCommitReset = GuardTable.withAutoCommit(connection, true)) {
      Plan recorded;
      try (var unusedReadOnlyReset = GuardTable.makeWritable(use)) {
        recorded = check.recordTokens(call, new FirstUse(connection, source, false, null, isWrite));
      }
      if (recorded.access() != Access.UNGUARDED) {
        Replicas.await(
            call, () -> check.isVisible(call, use, recorded), pause -> {}, Replicas.LAG_MESSAGE);
      }
      return recorded;
    }
  }

  /**
   * Records the tokens as part of the open transaction.
   *
   * @param joined whether the call has joined this transaction, rather than begun it
   */
  void recordTokensInTransaction(FencedCall call, boolean isWrite, boolean joined)
      throws SQLException {
    if ((readOnly || routedBy != null) && !isWrite) {
      plan = Plan.guardTableOnly(Access.READ_ONLY);
    } else if (!tryRelyOnSuspendedTransaction(call, isWrite)) {
      CommitCheck check = call.setup.commitCheck();
      Recorded earlier = joined ? recordedBefore(call) : Recorded.NOTHING;
      plan =
          FencedCall.callUnfenced(() -> check.recordTokensInTransaction(call, connection, earlier));
      schemaSwitched = false;
      uncommittedCall = joined && plan.usesGuardTable() ? call : null;
    }
    recordedCall = call;
  }

  private Recorded recordedBefore(FencedCall call) {
    return recordedCall != null && isWritable() && call.callChain.includes(recordedCall)
        ? new Recorded(recordedCall.callChain.size(), plan)
        : Recorded.NOTHING;
  }

  /**
   * Returns true if a suspended transaction of this thread has locked one of the call's guard rows.
   * The tokens must not be recorded then, because recording would wait for that row lock.
   *
   * <p>A read may proceed without them, because the row lock already keeps earlier holders from
   * committing. A write is rejected, because the database could abort the suspended transaction,
   * and so release the row lock, while this transaction continues.
   */
  private boolean tryRelyOnSuspendedTransaction(FencedCall call, boolean isWrite) {
    boolean locked =
        !DataSourceProxy.isRoutingDataSource(source)
            && call.connections.stream()
                .map(other -> other.checks)
                .anyMatch(it -> it != this && it.source == source && it.locksGuardRowOf(call));
    if (locked && isWrite) {
      throw call.rejectAsUnfenceable(
          "it writes in a second transaction, which would wait for the guard row that the first has"
              + " locked. Acquire the lock before the first transaction's first statement",
          null);
    }
    reliesOnSuspendedTransaction = locked;
    if (locked) {
      plan = Plan.guardTableOnly(Access.UNGUARDED);
    }
    return locked;
  }

  private boolean locksGuardRowOf(FencedCall call) {
    FencedCall lockingCall = uncommittedCall;
    return lockingCall != null
        && call.callChain.stream().anyMatch(it -> lockingCall.covers(it.lease));
  }

  /**
   * Checks the tokens if the transaction may have written. Returns whether committing this
   * transaction could change data.
   *
   * @param hasOtherSnapshot tests whether another open transaction under the given call's lock
   *     reads from a snapshot, that is, runs above READ COMMITTED
   */
  boolean checkTokensIfWritten(
      FencedCall call, SqlKind kind, Predicate<FencedCall> hasOtherSnapshot) throws SQLException {
    SqlDialect dialect = kind.mayWrite() ? SqlDialect.of(connection) : null;
    // A router may have sent the probe to a replica and this transaction to the primary, so a write
    // is checked even there. Only PostgreSQL can show whether a query has written.
    if (dialect == null || (isReplica() && !kind.writes() && dialect != SqlDialect.POSTGRESQL)) {
      return false;
    }
    boolean writeIntended = plan.access() == Access.WRITABLE && !readOnly;
    if (!(kind.writes() && writeIntended) && !dialect.mayHaveWritten(connection)) {
      return false;
    }
    // Decide whether a query that calls a function counts as a write. On PostgreSQL it does,
    // because mayHaveWritten has just confirmed a write. Other databases cannot confirm one, so
    // assume that the function is a built-in that writes nothing.
    boolean wrote = kind.writes() || dialect == SqlDialect.POSTGRESQL;
    if (!wrote && isUnguarded() && !reliesOnSuspendedTransaction) {
      return !readOnly;
    }
    CommitCheck check = call.setup.commitCheck();
    try {
      if (schemaSwitched && !call.lockRows().isEmpty()) {
        // The new schema may have a different guard table or lock table, so make a new plan.
        plan = check.recordTokensInTransaction(call, connection, Recorded.NOTHING);
        schemaSwitched = false;
      }
      prepareTransaction(call);
      check.beforeCommit(call, connection, plan, it -> !writeIntended || hasOtherSnapshot.test(it));
    } catch (SQLException error) {
      if (dialect.provesThatNothingWasWritten(error, isReplica())) {
        return false;
      }
      throw error;
    }
    return wrote || writeIntended;
  }

  /** Limits the open transaction's idle time, and keeps its reads on the primary. */
  void prepareTransaction(FencedCall call) throws SQLException {
    if (idleTimeoutReset == null) {
      // Lock rows enable a default idle timeout. Pass none on a replica, where an idle transaction
      // cannot block another lock holder.
      List<LockRow> rows = isReplica() ? List.of() : plan.lockRows();
      Duration idle = call.setup.idleTimeout(rows);
      SqlDialect dialect = SqlDialect.of(connection);
      idleTimeoutReset =
          dialect == null
              ? SqlDialect.NO_RESET
              : FencedCall.callUnfenced(() -> dialect.prepareTransaction(connection, idle));
    }
  }

  void afterCommitInSql() {
    // On PostgreSQL (NO_RESET), the commit has cleared the idle timeout, so let the next statement
    // set it again. On other databases, leave the timeout in place: the statement may not have
    // committed, and the transaction would then still hold the row locks from the token check.
    if (idleTimeoutReset == SqlDialect.NO_RESET) {
      idleTimeoutReset = null;
    }
  }

  void schemaSwitched() {
    recordedCall = null;
    schemaSwitched = true;
  }

  /**
   * Makes the next statement record the tokens again if they are uncommitted, because the rollback
   * may have undone them and released their row locks.
   */
  void rolledBackToSavepoint() {
    if (uncommittedCall != null) {
      recordedCall = null;
    }
  }

  void transactionEnded() {
    uncommittedCall = null;
    SqlDialect.Reset reset = idleTimeoutReset;
    idleTimeoutReset = null;
    if (reset != null) {
      try {
        FencedCall.runUnfenced(reset::close);
      } catch (SQLException failure) {
        LOGGER.log(Level.DEBUG, "Cannot restore the connection's idle timeout", failure);
      }
    }
  }

  void callEnded(FencedCall call) {
    if (recordedCall == call) {
      recordedCall = null;
    }
  }

  void connectionClosed() {
    recordedCall = null;
    routedBy = null;
  }
}
