package dev.holdfast.guard.fence.call;

import static dev.holdfast.guard.fence.call.FencedConnection.invokeProxyIdentityMethod;
import static dev.holdfast.guard.fence.call.FencedConnection.invokeTarget;
import static dev.holdfast.guard.fence.call.FencedConnection.isProxyIdentityMethod;

import dev.holdfast.guard.fence.TransactionFence;
import dev.holdfast.guard.fence.call.FencedCall.Execution;
import dev.holdfast.sql.SqlDialect;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Proxies a statement, so that its {@link FencedTransaction} sees each execution. Also proxies
 * result sets and metadata, which would otherwise lead back to the driver's connection. Like its
 * connection, it is used by one thread at a time.
 */
final class FencedStatement implements InvocationHandler {

  private static final Set<String> ROW_WRITES = Set.of("updateRow", "insertRow", "deleteRow");

  /** On PostgreSQL, binding a large object already writes to the database. */
  private static final Set<String> WRITING_BINDS =
      Set.of("setBlob", "setClob", "setObject", "setCharacterStream");

  private final Connection connectionProxy;
  private final FencedTransaction transaction;
  private final Object target;

  /** The proxy of the statement that has returned this result set. */
  private final @Nullable Statement parent;

  /** The kind of the prepared SQL, and of everything that was added to the batch. */
  private SqlKind preparedKind;

  private String preparedSql = "";

  /** Whether its last execution was a query that may have written. */
  private boolean mayHaveWrittenUnchecked;

  /** Null until the first of the {@link #WRITING_BINDS}. */
  private @Nullable Boolean onPostgresql;

  private FencedStatement(
      Connection proxy,
      FencedTransaction transaction,
      Object target,
      @Nullable Statement parent,
      SqlKind preparedKind) {
    this.connectionProxy = proxy;
    this.transaction = transaction;
    this.target = target;
    this.parent = parent;
    this.preparedKind = preparedKind;
  }

  /** Calls one of the connection's methods that return a statement or the metadata. */
  static Object create(
      Connection proxy,
      FencedTransaction transaction,
      Method method,
      @Nullable Object @Nullable [] args)
      throws SQLException {
    String sql = args != null && args[0] instanceof String text ? text : "";
    SqlKind kind = sql.isEmpty() ? SqlKind.NONE : transaction.kindOf(sql);
    Object target = Objects.requireNonNull(invokeTarget(transaction.connection, method, args));
    FencedStatement handler = new FencedStatement(proxy, transaction, target, null, kind);
    handler.preparedSql = sql;
    return handler.as(method.getReturnType());
  }

  private Object as(Class<?> type) {
    return Proxy.newProxyInstance(
        FencedStatement.class.getClassLoader(), new Class<?>[] {type}, this);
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
    if (name.equals("getStatement") && parent != null) {
      return parent;
    }
    if (name.equals("unwrap") && !(target instanceof DatabaseMetaData)) {
      FencedConnection.beforeUnwrap(transaction);
    } else if (name.equals("addBatch") && firstArgument instanceof String sql) {
      preparedKind = preparedKind.combine(transaction.kindOf(sql));
    } else if (WRITING_BINDS.contains(name) && !transaction.autoCommit.isOn()) {
      beforeWritingBind();
    } else if (target instanceof DatabaseMetaData
        && method.getReturnType() == ResultSet.class
        && !transaction.autoCommit.isOn()) {
      // The driver queries the catalog, which begins the transaction.
      transaction.beforeDriverQuery();
    }
    Execution execution = () -> invokeTarget(target, method, args);
    if (parent != null && ROW_WRITES.contains(name)) {
      return execute(SqlKind.WRITE, "", parent, execution);
    }
    Object result;
    if (name.startsWith("execute")) {
      SqlKind kind = firstArgument instanceof String sql ? transaction.kindOf(sql) : SqlKind.NONE;
      String text = firstArgument instanceof String sql ? sql : preparedSql;
      result = execute(preparedKind.combine(kind), text, (Statement) self, execution);
    } else {
      result = transaction.fetch(execution);
    }
    if (name.equals("close")) {
      transaction.autoCommit.resultClosed(parent == null ? self : parent);
      if (mayHaveWrittenUnchecked) {
        mayHaveWrittenUnchecked = false;
        transaction.checkAfterQuery();
      }
    }
    return needsProxy(method, result)
        ? new FencedStatement(
                connectionProxy,
                transaction,
                Objects.requireNonNull(result),
                self instanceof Statement statement ? statement : null,
                SqlKind.NONE)
            .as(method.getReturnType())
        : result;
  }

  /** One check ahead covers all binds of a kind. */
  private void beforeWritingBind() throws SQLException {
    if (onPostgresql == null) {
      onPostgresql = SqlDialect.of(transaction.connection) == SqlDialect.POSTGRESQL;
    }
    if (!onPostgresql) {
      // A check here would disturb a streaming result set and FOUND_ROWS().
      return;
    }
    SqlKind earlier = transaction.kind();
    transaction.beforeStatement(preparedKind);
    if (transaction.kind() != earlier && transaction.opener.control() == Control.FOREIGN) {
      refuseTemporaryTableOnReplica(preparedKind, preparedSql);
      transaction.checkAhead(preparedKind);
    }
  }

  /** Must precede a check, which would take the statement for a write and so admit the server. */
  private void refuseTemporaryTableOnReplica(SqlKind kind, String sql) throws SQLException {
    TransactionFence fence = transaction.opener.fence();
    if (fence != null
        && fence.isUnconfirmed()
        && kind.writes()
        && SqlKind.mentionsTemporaryTable(sql)) {
      FencedCall.runUnfenced(fence::beforeTemporaryTable);
    }
  }

  /** Outside fenced calls, only an updatable result set gets a proxy: a later call may use it. */
  private boolean needsProxy(Method method, @Nullable Object result) throws SQLException {
    Class<?> type = method.getReturnType();
    return result != null
        && (type == ResultSet.class || type == Statement.class)
        && (transaction.currentCall() != null
            || (target instanceof Statement statement
                && statement.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE));
  }

  private @Nullable Object execute(
      SqlKind kind, String sql, Statement statement, Execution execution) throws SQLException {
    FencedCall call = transaction.runningCall();
    transaction.autoCommit.finishStreamsOfOthers(call);
    RowCounts counts = call == null ? RowCounts.NONE : RowCounts.of(sql);
    if (call != null
        && counts.readsPrevious()
        && !kind.writes()
        && (transaction.autoCommit.isOn()
            || !transaction.hasRunStatements()
            || (transaction.opener.control() != Control.PROXY
                && call.connections.previousResultLost))) {
      if (counts != RowCounts.ONLY_FOUND_ROWS || call.connections.previousResultLost) {
        throw call.rejectAsUnfenceable(
            "it calls FOUND_ROWS or ROW_COUNT outside a transaction, where they would describe the"
                + " fencing check. Run both statements in one transaction",
            null);
      }
      // It touches no table.
      call.requireActiveLeases();
      return execution.run();
    }
    if (call == null || kind.isSetting() || !transaction.autoCommit.isOn()) {
      return executeInTransaction(kind, sql, counts, execution);
    }
    return transaction.autoCommit.execute(
        call, kind, statement, () -> executeInTransaction(kind, sql, counts, execution), execution);
  }

  private @Nullable Object executeInTransaction(
      SqlKind kind, String sql, RowCounts counts, Execution execution) throws SQLException {
    transaction.beforeStatement(kind);
    FencedCall call = transaction.currentCall();
    if (call == null) {
      return transaction.execute(execution);
    }
    refuseTemporaryTableOnReplica(kind, sql);
    mayHaveWrittenUnchecked = kind.mayWrite() && !kind.writes();
    if (mayCommit(kind)) {
      return transaction.executeCommitting(execution);
    }
    if (kind == SqlKind.ROLLBACK) {
      transaction.beforeRollbackInSql();
    } else if (!counts.readsPrevious() || !transaction.isCheckedAhead()) {
      transaction.checkAhead(kind);
    }
    if (counts == RowCounts.CALCULATES) {
      transaction.checkBeforeCountedQuery();
    }
    call.connections.previousResultLost = false;
    return transaction.execute(execution);
  }

  private boolean mayCommit(SqlKind kind) throws SQLException {
    return switch (kind) {
      case COMMIT -> true;
      case DDL, IMPLICIT_COMMIT, BEGIN -> {
        SqlDialect dialect = SqlDialect.of(transaction.connection);
        yield dialect != null && dialect.commitsImplicitly();
      }
      // Most of H2's settings commit too.
      case SETTING -> SqlDialect.of(transaction.connection) == SqlDialect.H2;
      default -> false;
    };
  }
}
