package dev.holdfast.spring.fence;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A connection proxy that reports statements and commits to its {@link ConnectionFence}, which
 * checks the lock's fencing token. Where data sources wrap each other, the innermost proxy reports
 * and the others only delegate. Like the connection, it is used by one thread at a time.
 */
final class FencedConnection implements InvocationHandler {

  /** Lets an outer proxy find an inner one through {@link Connection#unwrap}. */
  public interface FencedProxy extends Connection {
    /** The proxy's handler. Declared as Object, because proxies are defined in other packages. */
    Object holdfastHandler();
  }

  final Connection target;
  private final DataSource source;

  /**
   * Initially this proxy's own fence. If the first statement finds an inner proxy, that proxy's
   * fence replaces it.
   */
  private ConnectionFence fence;

  private boolean fenceResolved;
  private boolean delegateOnly;

  /** Whether a transaction has ended on this connection and its manager has not yet reset it. */
  private boolean transactionCompleted;

  private @Nullable Runnable onRelease;

  private FencedConnection(Connection target, DataSource source) {
    this.target = target;
    this.source = source;
    this.fence = new ConnectionFence(target, source);
  }

  static Connection create(Connection target, DataSource source) {
    List<Class<?>> types = new ArrayList<>(List.of(FencedProxy.class));
    if (target instanceof ConnectionProxy) {
      types.add(ConnectionProxy.class);
    }
    return (Connection)
        Proxy.newProxyInstance(
            FencedProxy.class.getClassLoader(),
            types.toArray(Class<?>[]::new),
            new FencedConnection(target, source));
  }

  /** Like {@link #create}, for a subtype of Connection. A class must not be final. */
  static Connection createSubtype(Connection target, Class<?> type, DataSource source) {
    FencedConnection handler = new FencedConnection(target, source);
    ProxyFactory factory = new ProxyFactory(target);
    factory.setProxyTargetClass(!type.isInterface());
    factory.addInterface(FencedProxy.class);
    factory.addAdvice(
        (MethodInterceptor)
            call ->
                Modifier.isPublic(call.getMethod().getModifiers())
                    ? handler.invoke(
                        ((ProxyMethodInvocation) call).getProxy(),
                        call.getMethod(),
                        call.getArguments().length == 0 ? null : call.getArguments())
                    : call.proceed());
    return (Connection) factory.getProxy(ClassProxies.loaderFor(target));
  }

  /** The handler behind one of our proxies; null for any other object. */
  static @Nullable FencedConnection of(@Nullable Object connection) {
    return connection instanceof FencedProxy proxy
        ? (FencedConnection) proxy.holdfastHandler()
        : null;
  }

  static FencedConnection require(Connection proxy) {
    return Objects.requireNonNull(of(proxy));
  }

  /** Records a read-only flag that was set before this proxy was created. */
  void markReadOnly() {
    fence.checks.readOnly = true;
  }

  boolean isTransactionCompleted() {
    return transactionCompleted;
  }

  /**
   * Returns the current fence. Unlike {@link #resolveFence}, this leaves a lazy connection
   * unopened.
   */
  ConnectionFence fence() {
    return fence;
  }

  void onRelease(Runnable action) {
    onRelease = action;
  }

  /** Called when the application has finished with the connection. */
  void markReleased() {
    if (!delegateOnly) {
      fence.beforeClose();
    }
    Runnable action = onRelease;
    onRelease = null;
    if (action != null) {
      action.run();
    }
  }

  /**
   * Returns the innermost proxy's fence. This forces a lazy connection to choose its database, so
   * call it only when a statement is about to run.
   */
  ConnectionFence resolveFence() throws SQLException {
    if (!fenceResolved) {
      FencedCall call = FencedCall.current();
      boolean routed =
          call != null
              && DataSourceProxy.isLazy(source)
              && (fence.checks.readOnly
                  || TransactionSynchronizationManager.isCurrentTransactionReadOnly());
      if (call != null && routed) {
        // The lazy data source may choose a read replica, where tokens cannot be written. Record
        // them on the primary first.
        call.requireLeases();
        FencedCall.runUnfenced(() -> call.setup.commitCheck().beforeRouting(call, source));
      }
      if (target.isWrapperFor(FencedProxy.class)) {
        fence = require(target.unwrap(FencedProxy.class)).resolveFence();
        delegateOnly = true;
      }
      if (routed) {
        fence.checks.routedBy = source;
      }
      fenceResolved = true;
    }
    return fence;
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
      throws SQLException {
    String name = method.getName();
    Object firstArgument = args == null ? null : args[0];
    if (isProxyIdentityMethod(proxy, name, firstArgument)) {
      return invokeProxyIdentityMethod(proxy, name, firstArgument);
    }
    switch (name) {
      case "holdfastHandler" -> {
        return this;
      }
      case "commit" -> transactionCompleted = true;
      case "rollback" -> transactionCompleted |= args == null;
      case "setAutoCommit" -> transactionCompleted = false;
      case "close" -> {
        try {
          markReleased();
        } finally {
          target.close();
        }
        return null;
      }
      case "createStatement", "prepareStatement", "prepareCall", "setSavepoint", "unwrap" ->
          resolveFence();
      default -> {}
    }
    return delegateOnly
        ? invokeTarget(target, method, args)
        : intercept((Connection) proxy, method, args, firstArgument);
  }

  private @Nullable Object intercept(
      Connection proxy,
      Method method,
      @Nullable Object @Nullable [] args,
      @Nullable Object firstArgument)
      throws SQLException {
    switch (method.getName()) {
      case "createStatement", "prepareStatement", "prepareCall" -> {
        return FencedStatement.create(proxy, fence, method, args);
      }
      case "commit" -> {
        fence.commit();
        return null;
      }
      case "rollback" -> {
        if (args == null) {
          fence.rollback();
          return null;
        }
        fence.checks.rolledBackToSavepoint();
      }
      case "setAutoCommit" -> {
        if (Boolean.TRUE.equals(firstArgument)) {
          fence.enableAutoCommit();
          return null;
        }
      }
      case "setReadOnly" -> fence.checks.setReadOnly(Boolean.TRUE.equals(firstArgument));
      case "setSavepoint" -> fence.registerStatement(SqlKind.READ);
      case "unwrap" -> {
        // The application can write through the unwrapped connection without being intercepted, for
        // example with PostgreSQL's COPY. Therefore count the unwrap as a possible write.
        fence.registerStatement(SqlKind.FUNCTION_CALL);
        FencedCall call = FencedCall.current();
        if (call != null && target.getAutoCommit()) {
          call.markMayHaveCommitted();
        }
      }
      case "setCatalog" -> fence.ensureFenced(SqlKind.SCHEMA_SWITCH);
      case "setSchema" -> {
        if (fenceResolved || !DataSourceProxy.isLazy(source)) {
          fence.registerStatement(SqlKind.SCHEMA_SWITCH);
        }
      }
      default -> {}
    }
    return invokeTarget(target, method, args);
  }

  static boolean isProxyIdentityMethod(Object proxy, String name, @Nullable Object firstArgument) {
    return switch (name) {
      case "equals", "hashCode" -> true;
      case "unwrap", "isWrapperFor" ->
          firstArgument instanceof Class<?> type && type.isInstance(proxy);
      default -> false;
    };
  }

  static Object invokeProxyIdentityMethod(
      Object proxy, String name, @Nullable Object firstArgument) {
    return switch (name) {
      case "equals" -> proxy == firstArgument;
      case "hashCode" -> System.identityHashCode(proxy);
      case "isWrapperFor" -> true;
      default -> proxy;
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
