package dev.holdfast.guard.fence.proxy;

import dev.holdfast.guard.fence.call.CallWarning;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.call.Framework;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.statement.SqlKind;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A connection proxy that forwards to its {@link TrackedConnection}. Where data sources wrap each
 * other, only the innermost proxy does that, and the others delegate. Like the connection, it is
 * used by one thread at a time.
 */
public final class FencedConnection implements InvocationHandler {

  /** Lets an outer proxy find an inner one through {@link Connection#unwrap}. */
  public interface FencedProxy extends Connection {
    /** The proxy's handler. Declared as Object, because proxies are defined in other packages. */
    Object holdfastHandler();
  }

  private enum Role {
    UNRESOLVED,
    INNERMOST,
    /** An inner proxy tracks the connection. */
    DELEGATING
  }

  /** These calls end a transaction that only emulates auto-commit. */
  private static final Set<String> TRANSACTION_CONTROL =
      Set.of(
          "commit",
          "rollback",
          "setAutoCommit",
          "setReadOnly",
          "setSavepoint",
          "setTransactionIsolation");

  /** Wrappers make these calls between a commit and the connection's reset. */
  private static final Set<String> INSPECTIONS =
      Set.of("clearWarnings", "getAutoCommit", "getWarnings", "isClosed", "toString");

  public final Connection target;
  private final DataSource source;

  /**
   * Initially this proxy's own. If the first statement finds an inner proxy, that proxy's replaces
   * it.
   */
  private TrackedConnection tracked;

  private Role role = Role.UNRESOLVED;

  /** Whether a transaction has ended on this connection and its manager has not yet reset it. */
  private boolean transactionCompleted;

  private @Nullable Runnable onRelease;

  public FencedConnection(Connection target, DataSource source, Framework framework) {
    this.target = target;
    this.source = source;
    this.tracked = new TrackedConnection(target, source, framework);
  }

  /** Creates a proxy that also implements these interfaces of the target. */
  public Connection newProxy(ClassLoader loader, Class<?>... interfaces) {
    List<Class<?>> types = new ArrayList<>(List.of(FencedProxy.class));
    types.addAll(List.of(interfaces));
    return (Connection) Proxy.newProxyInstance(loader, types.toArray(Class<?>[]::new), this);
  }

  /** The handler behind one of our proxies; null for any other object. */
  public static @Nullable FencedConnection of(@Nullable Object connection) {
    return connection instanceof FencedProxy proxy
        ? (FencedConnection) proxy.holdfastHandler()
        : null;
  }

  public static FencedConnection require(Connection proxy) {
    return Objects.requireNonNull(of(proxy));
  }

  public boolean isTransactionCompleted() {
    return transactionCompleted;
  }

  /** Unlike {@link #resolve}, this leaves a lazy connection unopened. */
  public TrackedConnection tracked() {
    return tracked;
  }

  public void onRelease(Runnable action) {
    onRelease = action;
  }

  /** Called when the application has finished with the connection. */
  public void markReleased() {
    if (role != Role.DELEGATING) {
      // A failed commit has rejected the call. An exception here would leak the connection.
      FencedTransaction.quietly(tracked::beforeClose);
    }
    Runnable action = onRelease;
    onRelease = null;
    if (action != null) {
      action.run();
    }
  }

  /**
   * Returns the innermost proxy's state. This forces a lazy connection to choose its database, so
   * call it only when a statement is about to run.
   */
  public TrackedConnection resolve() throws SQLException {
    if (role == Role.UNRESOLVED) {
      boolean routed = tracked.framework.recordBeforeRouting(source, tracked.isReadOnly());
      boolean delegates = target.isWrapperFor(FencedProxy.class);
      if (delegates) {
        tracked = require(target.unwrap(FencedProxy.class)).resolve();
      }
      if (routed) {
        tracked.markRoutedBy(source);
      }
      role = delegates ? Role.DELEGATING : Role.INNERMOST;
    }
    return tracked;
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
      throws SQLException {
    String name = method.getName();
    Object answer = answerForProxy(proxy, name, args == null ? null : args[0]);
    if (answer != null) {
      return answer;
    }
    switch (name) {
      case "holdfastHandler" -> {
        return this;
      }
      case "commit" -> transactionCompleted = true;
      case "rollback" -> transactionCompleted |= args == null;
      case "setAutoCommit" -> transactionCompleted = false;
      case "close" -> {
        close();
        return null;
      }
      case "createStatement", "prepareStatement", "prepareCall", "setSavepoint", "unwrap" ->
          resolve();
      default -> {}
    }
    return role == Role.DELEGATING
        ? invokeTarget(target, method, args)
        : intercept((Connection) proxy, method, args);
  }

  private @Nullable Object intercept(
      Connection proxy, Method method, @Nullable Object @Nullable [] args) throws SQLException {
    boolean flag = args != null && Boolean.TRUE.equals(args[0]);
    if (!(flag && method.getName().equals("setAutoCommit"))
        && !INSPECTIONS.contains(method.getName())) {
      tracked.commitByReset.undo();
    }
    if (TRANSACTION_CONTROL.contains(method.getName())) {
      tracked.autoCommit.stop();
    }
    switch (method.getName()) {
      case "createStatement", "prepareStatement", "prepareCall" -> {
        return FencedStatement.create(proxy, tracked, method, args);
      }
      case "getMetaData" -> {
        if (tracked.currentCall() != null) {
          return FencedStatement.create(proxy, tracked, method, args);
        }
        tracked.loan.end();
      }
      case "getAutoCommit" -> {
        return !tracked.commitByReset.isPending() && tracked.autoCommit.isOn();
      }
      case "commit" -> {
        tracked.commit();
        return null;
      }
      case "rollback" -> {
        if (args == null) {
          tracked.rollback();
          return null;
        }
        tracked.transaction().beforePartialRollback(/* mayEnd= */ false);
      }
      case "setAutoCommit" -> {
        tracked.setAutoCommit(flag);
        return null;
      }
      case "setReadOnly" -> {
        tracked.setReadOnly(flag);
        return null;
      }
      case "setTransactionIsolation" -> {
        return tracked.setIsolation(() -> invokeTarget(target, method, args));
      }
      case "isReadOnly" -> tracked.loan.sendPostponed();
      // Druid's connection has these.
      case "getConnection", "getConnectionHolder" -> tracked.loan.end();
      case "setSavepoint" -> tracked.statements.beforeSavepoint();
      case "unwrap" -> tracked.unseenWrites.beforeUnwrap();
      case "setCatalog" -> tracked.transaction().checks.beforeSchemaSwitch();
      case "setSchema" -> {
        if (role != Role.UNRESOLVED || !tracked.framework.isLazy(source)) {
          tracked.statements.admit(SqlKind.SCHEMA_SWITCH);
        }
      }
      default -> {}
    }
    return invokeTarget(target, method, args);
  }

  private void close() throws SQLException {
    if (tracked.isBorrowed()) {
      // Holdfast has borrowed the connection, and will close it.
      return;
    }
    FencedCall writer =
        role == Role.DELEGATING ? null : tracked.transaction().end.uncommittedWriter();
    try {
      markReleased();
    } finally {
      target.close();
    }
    if (writer != null && target.isClosed()) {
      CallWarning.CLOSED_WITH_WRITES.log(writer, null, writer.lease.name());
    }
  }

  /** Answers the methods that concern the proxy itself. Returns null for any other. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  static @Nullable Object answerForProxy(
      Object proxy, String name, @Nullable Object firstArgument) {
    boolean isOwnType = firstArgument instanceof Class<?> type && type.isInstance(proxy);
    return switch (name) {
      case "equals" -> proxy == firstArgument;
      case "hashCode" -> System.identityHashCode(proxy);
      case "isWrapperFor" -> isOwnType ? Boolean.TRUE : null;
      case "unwrap" -> isOwnType ? proxy : null;
      default -> null;
    };
  }

  static @Nullable Object invokeTarget(
      Object target, Method method, @Nullable Object @Nullable [] args) throws SQLException {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException wrapped) {
      Throwable failure = wrapped.getTargetException();
      if (failure instanceof SQLException sql) {
        throw sql;
      }
      if (failure instanceof Error error) {
        throw error;
      }
      throw failure instanceof RuntimeException unchecked
          ? unchecked
          : new UndeclaredThrowableException(failure);
    } catch (IllegalAccessException impossible) {
      throw new LinkageError(method + " is not public", impossible);
    }
  }
}
