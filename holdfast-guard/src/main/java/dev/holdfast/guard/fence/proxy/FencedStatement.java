package dev.holdfast.guard.fence.proxy;

import static dev.holdfast.guard.fence.proxy.FencedConnection.invokeTarget;

import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.call.TrackedStatement;
import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.guard.fence.statement.SqlKind;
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
 * Proxies a statement, so that its {@link TrackedStatement} sees each execution. Also proxies
 * result sets and metadata, which would otherwise lead back to the driver's connection. Like its
 * connection, it is used by one thread at a time.
 */
final class FencedStatement implements InvocationHandler {

  private static final Set<String> ROW_WRITES = Set.of("updateRow", "insertRow", "deleteRow");

  /** On PostgreSQL, binding a large object already writes to the database. */
  private static final Set<String> WRITING_BINDS =
      Set.of("setBlob", "setClob", "setObject", "setCharacterStream");

  private final Connection connectionProxy;
  private final TrackedConnection connection;
  private final TrackedStatement tracked;
  private final Object target;

  /** The proxy of the statement that has returned this result set. */
  private final @Nullable Statement parent;

  private FencedStatement(
      Connection proxy,
      TrackedConnection connection,
      String sql,
      Object target,
      @Nullable Statement parent) {
    this.connectionProxy = proxy;
    this.connection = connection;
    this.tracked = new TrackedStatement(connection, sql);
    this.target = target;
    this.parent = parent;
  }

  /** Calls one of the connection's methods that return a statement or the metadata. */
  static Object create(
      Connection proxy,
      TrackedConnection connection,
      Method method,
      @Nullable Object @Nullable [] args)
      throws SQLException {
    String sql = args != null && args[0] instanceof String text ? text : "";
    if (method.getName().equals("prepareCall")) {
      connection.statements.beforePrepareCall(sql);
    }
    Object target = Objects.requireNonNull(invokeTarget(connection.target, method, args));
    return new FencedStatement(proxy, connection, sql, target, null).as(method.getReturnType());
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
    Object answer = FencedConnection.answerForProxy(self, name, firstArgument);
    if (answer != null) {
      return answer;
    }
    if (name.equals("getConnection")) {
      return connectionProxy;
    }
    if (name.equals("getStatement") && parent != null) {
      return parent;
    }
    if (!name.equals("close")) {
      connection.commitByReset.undo();
    }
    String sql = firstArgument instanceof String text ? text : null;
    if (name.equals("unwrap") && !(target instanceof DatabaseMetaData)) {
      connection.unseenWrites.beforeUnwrap();
    } else if (name.equals("unwrap") || (name.equals("getMetaData") && self instanceof Statement)) {
      // MySQL's driver runs a prepared query to describe it.
      connection.loan.end();
    } else if (name.equals("addBatch")) {
      tracked.addBatch(sql);
    } else if (name.equals("clearBatch")) {
      tracked.clearBatch();
    } else if (WRITING_BINDS.contains(name)) {
      tracked.beforeWritingBind();
    } else if (target instanceof DatabaseMetaData
        && method.getReturnType() == ResultSet.class
        && !connection.autoCommit.isOn()) {
      // The driver queries the catalog, which begins the transaction.
      connection.statements.beforeDriverQuery();
    }
    if (firstArgument instanceof Class<?> type && type.isInstance(target)) {
      // Seata's statements pass these calls on without looking at themselves.
      return name.equals("unwrap") ? target : true;
    }
    Execution execution = () -> invokeTarget(target, method, args);
    if (parent != null && ROW_WRITES.contains(name)) {
      return tracked.execute(SqlKind.WRITE, "", parent, /* script= */ null, execution);
    }
    Object result =
        name.startsWith("execute")
            ? tracked.execute(sql, name.endsWith("Batch"), (Statement) self, execution)
            : connection.transaction().checks.fetch(execution);
    if (name.equals("close")) {
      tracked.closed(parent == null ? self : parent);
    }
    if (result == null || !needsProxy(method.getReturnType())) {
      return result;
    }
    Statement owner = self instanceof Statement statement ? statement : null;
    return new FencedStatement(connectionProxy, connection, "", result, owner)
        .as(method.getReturnType());
  }

  /** Outside fenced calls, only an updatable result set gets a proxy: a later call may use it. */
  private boolean needsProxy(Class<?> type) throws SQLException {
    return (type == ResultSet.class || type == Statement.class)
        && (connection.currentCall() != null
            || (target instanceof Statement statement
                && statement.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE));
  }
}
