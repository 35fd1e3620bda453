package dev.holdfast.spring.fence;

import dev.holdfast.spring.fence.CommitCheck.Access;
import dev.holdfast.spring.fence.CommitCheck.Use;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Follows the transactions of one connection. In a fenced call it shuts out earlier holders before
 * the first statement, and runs the {@link CommitCheck} before every commit, including that of a
 * statement in auto-commit mode. Like the connection, it is used by one thread at a time.
 */
final class ConnectionFence {

  /** The call to the driver. */
  @FunctionalInterface
  interface Execution {
    @Nullable Object run() throws SQLException;
  }

  private static final Logger LOGGER = System.getLogger(ConnectionFence.class.getName());

  private final Connection connection;
  final DataSource source;

  /** The application has set the read-only flag. */
  boolean readOnly;

  /** A lazy data source has chosen this connection for a read-only transaction. */
  boolean routed;

  /** The call whose tokens are recorded in this database, and what it may do here. */
  private @Nullable Fence admitted;

  private Access access = Access.UNGUARDED;

  /** What the open transaction has done; null before its first statement. */
  private @Nullable SqlKind effect;

  /** The call that must hold its locks when the open transaction commits. */
  private @Nullable Fence owner;

  /** The call whose {@link Fence#connections} contain this one. */
  private @Nullable Fence user;

  private SqlDialect.@Nullable Reset idleLimit;

  ConnectionFence(Connection connection, DataSource source) {
    this.connection = connection;
    this.source = source;
  }

  void setReadOnly(boolean flag) {
    readOnly = flag;
    if (!flag && routed) {
      routed = false;
      admitted = null;
    }
  }

  boolean isWritable() {
    return admitted != null && access == Access.WRITABLE;
  }

  /** Runs one statement or batch of the application. */
  @Nullable Object execute(SqlKind kind, Execution statement) throws SQLException {
    Fence fence = Fence.current();
    if (fence != null && connection.getAutoCommit()) {
      return executeAlone(fence, kind, statement);
    }
    if (fence != null && commits(kind)) {
      // The transaction's settings end with it.
      join(SqlKind.WRITE);
      beforeCommit();
      fence.committing();
      try {
        return statement.run();
      } finally {
        ended();
      }
    }
    join(kind);
    return statement.run();
  }

  private boolean commits(SqlKind kind) throws SQLException {
    if (kind != SqlKind.DDL && kind != SqlKind.BEGIN) {
      return kind == SqlKind.COMMIT;
    }
    SqlDialect dialect = SqlDialect.of(connection);
    return dialect != null && dialect.commitsBeforeDdl();
  }

  /** Gives a statement that may write a transaction, so that it commits only after the check. */
  private @Nullable Object executeAlone(Fence fence, SqlKind kind, Execution statement)
      throws SQLException {
    if (kind == SqlKind.BEGIN) {
      throw fence.refuse(
          "it begins a transaction in SQL. Use @Transactional, a TransactionTemplate or"
              + " Connection.setAutoCommit(false)",
          null);
    }
    prepare(kind);
    if (!kind.mayWrite() || (kind == SqlKind.FUNCTION_CALL && access == Access.READ_ONLY)) {
      return statement.run();
    }
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null) {
      // A query on a database of another kind, which may have no transactions.
      fence.committing();
      return statement.run();
    }
    try (var unusedFlag = dialect.keepAutoCommitAccessMode(connection);
        var unusedMode = GuardTable.autoCommit(connection, false)) {
      try {
        Object result = execute(kind, statement);
        commit();
        return result;
      } catch (SQLException | RuntimeException | Error failure) {
        rollBackQuietly();
        throw failure;
      }
    } catch (SQLException error) {
      if (kind == SqlKind.FUNCTION_CALL || !SqlDialect.needsAutoCommit(error)) {
        throw error;
      }
    }
    // Maintenance, such as VACUUM, changes no data that a successor could lose.
    fence.requireLeases();
    fence.committing();
    return statement.run();
  }

  /** Something is about to run in the open transaction, if there is one. */
  void join(SqlKind kind) throws SQLException {
    prepare(kind);
    if (connection.getAutoCommit()) {
      return;
    }
    Fence fence = Fence.current();
    if (fence != null) {
      owner = fence;
      // SET TRANSACTION must come first, and settings lock nothing.
      if (idleLimit == null && kind != SqlKind.SETTING && access != Access.UNGUARDED) {
        idleLimit = Fence.unfenced(() -> fence.setup.limitIdleTime(connection));
      }
    }
    effect = effect == null ? kind : effect.and(kind);
  }

  /** Checks the leases, and records the tokens if this call has not done so here. */
  void prepare(SqlKind kind) throws SQLException {
    Fence fence = Fence.current();
    if (fence != null) {
      fence.requireLeases();
      fence.connections.add(this);
      user = fence.chain.get(0);
    }
    if (kind == SqlKind.SCHEMA_SWITCH) {
      admitted = null;
    } else if (fence != null
        && (admitted != fence || (access == Access.UNGUARDED && isWrite(kind)))) {
      admit(fence, isWrite(kind));
      // The wait may have outlasted a lease.
      fence.requireLeases();
    }
  }

  private static boolean isWrite(@Nullable SqlKind kind) {
    return kind != null && kind.mayWrite() && kind != SqlKind.FUNCTION_CALL;
  }

  private void admit(Fence fence, boolean writing) throws SQLException {
    CommitCheck check = fence.setup.check();
    if (connection.getAutoCommit()) {
      // A JPA provider without a proxy ends its transactions unobserved.
      ended();
    }
    if (effect != null && owner != fence && effect.mayWrite()) {
      throw fence.refuse(
          "it uses a connection whose transaction began before the lock was acquired. Commit that"
              + " transaction before the call",
          null);
    }
    if (effect == null || owner != fence) {
      // Ends a transaction that has only read, and with it any snapshot from before the lock.
      ended();
      Use use = new Use(connection, source, readOnly, routed, writing);
      access = Fence.unfenced(() -> check.admit(fence, use));
    } else if ((readOnly || routed) && !writing) {
      access = Access.READ_ONLY;
    } else {
      Fence.runUnfenced(() -> check.admitInTransaction(fence, connection));
      access = Access.WRITABLE;
    }
    admitted = fence;
  }

  void commit() throws SQLException {
    beforeCommit();
    try {
      connection.commit();
    } finally {
      ended();
    }
  }

  /** Rolls the transaction back if it must not commit, so that no later cleanup can commit it. */
  void beforeCommit() throws SQLException {
    Fence fence = owner;
    if (fence == null) {
      return;
    }
    try {
      fence.requireLeases();
      boolean wrote = Fence.unfenced(() -> check(fence));
      // With the rows locked, this shuts out a holder whose successor has not recorded its token.
      fence.requireLeasesAtCommit();
      if (wrote) {
        fence.committing();
      }
      owner = null;
      effect = null;
    } catch (SQLException | RuntimeException | Error failure) {
      rollBackQuietly();
      throw failure;
    }
  }

  /** Returns whether the commit can change data. */
  private boolean check(Fence fence) throws SQLException {
    if (!isWrite(effect)) {
      SqlDialect dialect = SqlDialect.of(connection);
      if (effect != SqlKind.FUNCTION_CALL
          || access == Access.READ_ONLY
          || dialect == null
          || !dialect.mayHaveWritten(connection)) {
        return false;
      }
      if (access == Access.UNGUARDED && dialect != SqlDialect.POSTGRESQL) {
        // The function is most likely a built-in one, but this database cannot confirm that.
        return !readOnly;
      }
    }
    try {
      fence.setup.check().beforeCommit(fence, connection, this::anotherHasSnapshot);
    } catch (SQLException error) {
      if (isWrite(effect) || !SqlDialect.isReadOnlyTransaction(error)) {
        throw error;
      }
      return false;
    }
    return isWrite(effect) || !readOnly;
  }

  private boolean anotherHasSnapshot(Fence fence) {
    return fence.connections.stream().anyMatch(other -> other != this && other.hasSnapshot(fence));
  }

  private boolean hasSnapshot(Fence fence) {
    try {
      return owner != null
          && owner.chain.contains(fence)
          && connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED;
    } catch (SQLException failed) {
      // That transaction cannot commit any more.
      return false;
    }
  }

  private void rollBackQuietly() {
    try {
      rollback();
    } catch (SQLException broken) {
      LOGGER.log(Level.DEBUG, "Cannot roll back", broken);
    }
  }

  void rollback() throws SQLException {
    try {
      connection.rollback();
    } finally {
      ended();
    }
  }

  /** Switching auto-commit on commits. That is how the writes of after-commit callbacks commit. */
  void enableAutoCommit() throws SQLException {
    Fence fence = owner;
    try {
      if (fence != null && hasWrites()) {
        commitUnobserved(fence);
      }
    } finally {
      ended();
      connection.setAutoCommit(true);
    }
  }

  /** Spring ignores a failure here, so the call must report it. */
  private void commitUnobserved(Fence fence) {
    try {
      commit();
    } catch (SQLException error) {
      throw fence.reject(Fencing.translate("Commit after the transaction's callbacks", error));
    }
  }

  private boolean hasWrites() {
    return effect != null && effect.mayWrite();
  }

  /** The transaction is over. */
  void ended() {
    effect = null;
    owner = null;
    SqlDialect.Reset reset = idleLimit;
    idleLimit = null;
    if (reset != null) {
      try {
        Fence.runUnfenced(reset::close);
      } catch (SQLException broken) {
        LOGGER.log(Level.DEBUG, "Cannot restore the connection's idle timeout", broken);
      }
    }
  }

  /**
   * Leaves nothing that could commit after the lock's release.
   *
   * @param inCallback the call was made by a completion callback, whose writes Spring would commit
   */
  void callEnded(Fence fence, boolean inCallback, boolean returned) {
    if (admitted == fence) {
      admitted = null;
    }
    if (user == fence) {
      user = null;
    }
    if (owner != fence) {
      return;
    }
    if (!hasWrites()) {
      ended();
    } else if (!returned) {
      rollBackQuietly();
    } else if (inCallback || !isWrite(effect)) {
      // The second case is a query outside a transaction, on a pool without auto-commit.
      commitUnobserved(fence);
    } else {
      rollBackQuietly();
      throw fence.refuse(FencedMethod.LEFT_OPEN, null);
    }
  }

  /** The connection goes back to its pool. */
  void closing() {
    if (owner != null && hasWrites()) {
      if (isWrite(effect)) {
        LOGGER.log(
            Level.WARNING,
            "A connection was closed with uncommitted writes under lock ''{0}''; they were rolled"
                + " back. Use a transaction if the pool has auto-commit off",
            owner.lease.name());
      }
      // Some pools would leave the transaction to the connection's next user.
      rollBackQuietly();
    }
    ended();
    admitted = null;
    routed = false;
    if (user != null) {
      user.connections.remove(this);
      user = null;
    }
  }
}
