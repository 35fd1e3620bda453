package dev.holdfast.spring.fence;

import static dev.holdfast.spring.fence.FencedConnection.invokeProxyIdentityMethod;
import static dev.holdfast.spring.fence.FencedConnection.invokeTarget;
import static dev.holdfast.spring.fence.FencedConnection.isProxyIdentityMethod;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Proxies a statement, so that the lock's fencing token is checked before the statement commits
 * anything. Like its connection, it is used by one thread at a time.
 */
final class FencedStatement implements InvocationHandler {

  /** The call to the driver. */
  @FunctionalInterface
  private interface Execution {
    @Nullable Object run() throws SQLException;
  }

  private static final Set<String> ROW_WRITES = Set.of("updateRow", "insertRow", "deleteRow");

  private final Connection connectionProxy;
  private final ConnectionFence fence;
  private final Connection connection;
  private final Statement statement;
  private final boolean updatable;

  /** The kind of the prepared SQL, and of everything that was added to the batch. */
  private SqlKind preparedKind;

  private FencedStatement(
      Connection proxy,
      ConnectionFence fence,
      Statement statement,
      SqlKind preparedKind,
      boolean updatable) {
    this.connectionProxy = proxy;
    this.fence = fence;
    this.connection = fence.connection;
    this.statement = statement;
    this.preparedKind = preparedKind;
    this.updatable = updatable;
  }

  /** Calls one of the connection's methods that create a statement. */
  static Object create(
      Connection proxy, ConnectionFence fence, Method method, @Nullable Object @Nullable [] args)
      throws SQLException {
    SqlKind kind = SqlKind.NONE;
    int concurrencyIndex = 1;
    if (args != null && args[0] instanceof String sql) {
      kind = fence.kindOf(sql);
      concurrencyIndex = 2;
      // Record the fencing token now, not only at execution, because binding a large object to a
      // parameter already writes to the database.
      fence.ensureFenced(kind);
    }
    boolean updatable =
        args != null
            && args.length > concurrencyIndex
            && Objects.equals(args[concurrencyIndex], ResultSet.CONCUR_UPDATABLE);
    Statement statement =
        (Statement) Objects.requireNonNull(invokeTarget(fence.connection, method, args));
    return proxy(
        method.getReturnType(), new FencedStatement(proxy, fence, statement, kind, updatable));
  }

  private static Object proxy(Class<?> type, InvocationHandler handler) {
    return Proxy.newProxyInstance(
        FencedStatement.class.getClassLoader(), new Class<?>[] {type}, handler);
  }

  @Override
  public @Nullable Object invoke(Object self, Method method, @Nullable Object @Nullable [] args)
      throws SQLException {
    String name = method.getName();
    Object firstArgument = args == null ? null : args[0];
    if (isProxyIdentityMethod(self, name, firstArgument)) {
      return invokeProxyIdentityMethod(self, name, firstArgument);
    }
    if (name.equals("getConnection")) {
      return connectionProxy;
    }
    if (name.equals("addBatch") && firstArgument instanceof String sql) {
      preparedKind = preparedKind.combine(fence.kindOf(sql));
    }
    Object result =
        name.startsWith("execute")
            ? execute(
                firstArgument instanceof String sql
                    ? preparedKind.combine(fence.kindOf(sql))
                    : preparedKind,
                () -> invokeTarget(statement, method, args))
            : invokeTarget(statement, method, args);
    return updatable && result instanceof ResultSet rows ? fenceRowWrites(rows) : result;
  }

  private Object fenceRowWrites(ResultSet rows) {
    return proxy(
        ResultSet.class,
        new InvocationHandler() {
          @Override
          public @Nullable Object invoke(
              Object self, Method method, @Nullable Object @Nullable [] args) throws SQLException {
            Object firstArgument = args == null ? null : args[0];
            if (isProxyIdentityMethod(self, method.getName(), firstArgument)) {
              return invokeProxyIdentityMethod(self, method.getName(), firstArgument);
            }
            return ROW_WRITES.contains(method.getName())
                ? execute(SqlKind.WRITE, () -> invokeTarget(rows, method, args))
                : invokeTarget(rows, method, args);
          }
        });
  }

  private @Nullable Object execute(SqlKind kind, Execution execution) throws SQLException {
    FencedCall call = FencedCall.current();
    if (call != null && connection.getAutoCommit()) {
      return executeInOwnTransaction(call, kind, execution);
    }
    return executeInTransaction(kind, execution);
  }

  private @Nullable Object executeInTransaction(SqlKind kind, Execution execution)
      throws SQLException {
    fence.registerStatement(kind);
    if (fence.currentCall() == null || !mayCommit(kind)) {
      return execution.run();
    }
    fence.beforeCommitInSql();
    try {
      return execution.run();
    } finally {
      fence.afterCommitInSql();
    }
  }

  private boolean mayCommit(SqlKind kind) throws SQLException {
    if (kind != SqlKind.IMPLICIT_COMMIT && kind != SqlKind.BEGIN) {
      return kind == SqlKind.COMMIT;
    }
    SqlDialect dialect = SqlDialect.of(connection);
    return dialect != null && dialect.commitsImplicitly();
  }

  /**
   * Runs an auto-commit statement. If it may write, it is wrapped in a transaction, so that it
   * commits only after the check.
   */
  private @Nullable Object executeInOwnTransaction(
      FencedCall call, SqlKind kind, Execution execution) throws SQLException {
    if (kind == SqlKind.BEGIN) {
      throw call.rejectAsUnfenceable(
          "it begins a transaction in SQL. Use @Transactional, a TransactionTemplate or"
              + " Connection.setAutoCommit(false)",
          null);
    }
    fence.ensureFenced(kind);
    SqlDialect dialect = SqlDialect.of(connection);
    boolean postgres = dialect == SqlDialect.POSTGRESQL;
    if (postgres && kind == SqlKind.READ && fence.checks.isWritable()) {
      return readOnPrimary(execution);
    }
    if (!kind.mayWrite() || (fence.checks.isReplica() && !kind.writes() && !postgres)) {
      return execution.run();
    }
    if (dialect == null) {
      // This is a query on an unsupported database, which may have no transactions. Run it
      // unchecked, and assume that it may have written.
      call.markMayHaveCommitted();
      return execution.run();
    }
    try (var unusedFetchSizeReset = disableCursor();
        var unusedReadOnlyReset = dialect.matchAutoCommitWritability(connection);
        var unusedAutoCommitReset = GuardTable.withAutoCommit(connection, false)) {
      try {
        Object result = executeInTransaction(kind, execution);
        fence.commit();
        return result;
      } catch (SQLException | RuntimeException | Error failure) {
        fence.rollBackQuietly();
        throw failure;
      }
    } catch (SQLException error) {
      if (SqlDialect.isCommitInProcedure(error)) {
        throw call.rejectAsUnfenceable(
            "it calls a procedure that commits, which cannot be checked", error);
      }
      if (kind == SqlKind.FUNCTION_CALL || !SqlDialect.needsAutoCommit(error)) {
        throw error;
      }
    }
    // The statement failed because it cannot run in a transaction, so run it again with
    // auto-commit. It is a maintenance command such as VACUUM, which cannot overwrite a later
    // holder's data. Checking the leases without the tokens is therefore enough.
    call.requireLeases();
    call.markMayHaveCommitted();
    return execution.run();
  }

  /** Runs a query in a transaction, because a router may send a lone query to a lagging standby. */
  private @Nullable Object readOnPrimary(Execution execution) throws SQLException {
    try (var unusedFetchSizeReset = disableCursor();
        var unusedAutoCommitReset = GuardTable.withAutoCommit(connection, false);
        SqlDialect.Reset unusedRollback = connection::rollback) {
      SqlDialect.POSTGRESQL.prepareTransaction(connection, Duration.ZERO).close();
      Object result = execution.run();
      connection.commit();
      return result;
    }
  }

  /** Fetches all rows at once, because the commit after the statement would close its cursor. */
  private SqlDialect.Reset disableCursor() throws SQLException {
    int fetchSize = statement.getFetchSize();
    if (fetchSize == 0) {
      return SqlDialect.NO_RESET;
    }
    statement.setFetchSize(0);
    return () -> statement.setFetchSize(fetchSize);
  }
}
