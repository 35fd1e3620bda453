package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.support.ClassProxies;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * Makes a data source return {@linkplain FencedConnection fenced connections}, which check the
 * lock's fencing token before each commit. Immutable.
 */
final class DataSourceProxy implements MethodInterceptor {

  private final DataSource target;

  /** Whether the proxy replaces the bean, so that the application never uses the original. */
  private final boolean replacesBean;

  private DataSourceProxy(DataSource target, boolean replacesBean) {
    this.target = target;
    this.replacesBean = replacesBean;
  }

  /** Returns a proxy of the same class, or the bean itself if that is impossible or unnecessary. */
  static DataSource forBean(DataSource bean) {
    return needsProxy(bean) && ClassProxies.canReplace(bean) ? create(bean, true) : bean;
  }

  /** Returns a proxy that does not replace the bean, so other code may still use the original. */
  static DataSource of(DataSource source) {
    return source instanceof FencedDataSource ? source : create(source, false);
  }

  /** False for an existing proxy, and for a data source that only delegates to another one. */
  static boolean needsProxy(DataSource source) {
    return !(source instanceof FencedDataSource
        || source instanceof ScopedObject
        || source instanceof TransactionAwareDataSourceProxy);
  }

  /**
   * Whether every user of a data source gets fenced connections. That is true of a proxied bean,
   * and of a wrapper around such a bean, such as a tracing library's decorator.
   */
  static boolean isAlwaysFenced(DataSource source) {
    try {
      return of(source).isWrapperFor(FencedDataSource.class);
    } catch (SQLException | RuntimeException unknown) {
      return false;
    }
  }

  /** Whether a connection chooses its database only at its first statement. */
  static boolean isLazy(@Nullable DataSource source) {
    return source instanceof LazyConnectionDataSourceProxy
        || (source instanceof DelegatingDataSource wrapper
            && isLazy(wrapper.getTargetDataSource()));
  }

  static boolean isRoutingDataSource(@Nullable DataSource source) {
    return source instanceof AbstractRoutingDataSource
        || (source instanceof DelegatingDataSource wrapper
            && isRoutingDataSource(wrapper.getTargetDataSource()));
  }

  private static DataSource create(DataSource target, boolean replacesBean) {
    return (DataSource)
        ClassProxies.create(
            target, FencedDataSource.class, new DataSourceProxy(target, replacesBean));
  }

  @Override
  public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
    @Nullable Object[] arguments = invocation.getArguments();
    switch (invocation.getMethod().getName()) {
      case "unfenced" -> {
        return target;
      }
      case "isWrapperFor" -> {
        if (arguments[0] == FencedDataSource.class) {
          // Do not ask a routing data source: it would answer only for its current target, and its
          // other targets may have no proxy.
          return replacesBean
              || (!isRoutingDataSource(target) && target.isWrapperFor(FencedDataSource.class));
        }
      }
      default -> {}
    }
    // Unwrap a fenced connection that is passed as an argument, because methods such as Hikari's
    // evictConnection recognize only the pool's own connections.
    FencedConnection fencedArgument =
        arguments.length == 1 ? FencedConnection.of(arguments[0]) : null;
    if (fencedArgument != null) {
      arguments[0] = fencedArgument.target;
    }
    Object result = invocation.proceed();
    if (fencedArgument != null
        && invocation.getMethod().getName().equals("shouldClose")
        && Boolean.FALSE.equals(result)) {
      fencedArgument.markReleased();
    }
    Class<?> type = invocation.getMethod().getReturnType();
    return result instanceof Connection connection && Connection.class.isAssignableFrom(type)
        ? fence(connection, type)
        : result;
  }

  /** Proxies a connection as the type that its data source declares, such as Druid's own class. */
  private Connection fence(Connection connection, Class<?> type) throws SQLException {
    if (type.isInterface() || ClassProxies.canSubclass(connection)) {
      Connection proxy =
          type == Connection.class
              ? SpringConnections.create(connection, target)
              : SpringConnections.createSubtype(connection, type, target);
      FencedConnection.require(proxy).tracked().loan.begin();
      return proxy;
    }
    MethodCall call = MethodCall.current();
    if (call == null) {
      return connection;
    }
    connection.close();
    throw call.rejectAsUnfenceable(finalConnectionClass(type), null);
  }

  static String finalConnectionClass(Class<?> type) {
    return ("its data source returns connections of %s, which cannot be proxied. Wrap the pool in a"
            + " DelegatingDataSource, and declare only the wrapper as a bean")
        .formatted(type);
  }
}
