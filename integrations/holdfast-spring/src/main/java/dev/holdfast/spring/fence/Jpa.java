package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.proxy.FencedConnection;
import jakarta.persistence.FlushModeType;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaDialect;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Isolates all uses of spring-orm, which is an optional dependency. */
final class Jpa {

  /** The connection of a transaction, as exposed to {@code JdbcTemplate}. */
  private record FencedHandle(Connection getConnection, ConnectionHandle original)
      implements ConnectionHandle {}

  private Jpa() {}

  /** Proxies the data source of an entity manager factory, in case it is not a bean. */
  static void proxyDataSourceOfFactory(Object bean) {
    if (bean instanceof LocalContainerEntityManagerFactoryBean factory) {
      DataSource source = factory.getDataSource();
      if (source != null && DataSourceProxy.needsProxy(source)) {
        factory.setDataSource(DataSourceProxy.of(source));
      }
    }
  }

  static @Nullable DataSource dataSource(TransactionManager manager) {
    return manager instanceof JpaTransactionManager jpa ? jpa.getDataSource() : null;
  }

  /** Exposes the connections of a manager's transactions through a proxy. */
  static void proxyExposedConnections(TransactionManager manager, DataSource source) {
    JpaTransactionManager jpa = (JpaTransactionManager) manager;
    ProxyFactory factory = new ProxyFactory(jpa.getJpaDialect());
    factory.addAdvice(
        (MethodInterceptor)
            invocation -> {
              @Nullable Object[] arguments = invocation.getArguments();
              if (arguments.length > 0 && arguments[0] instanceof FencedHandle handle) {
                FencedConnection.require(handle.getConnection()).markReleased();
                arguments[0] = handle.original();
              }
              Object result = invocation.proceed();
              return result instanceof ConnectionHandle handle
                  ? new FencedHandle(
                      SpringConnections.create(handle.getConnection(), source), handle)
                  : result;
            });
    jpa.setJpaDialect((JpaDialect) factory.getProxy(JpaDialect.class.getClassLoader()));
  }

  /** The connection of the persistence context that is bound to the thread, if there is one. */
  static @Nullable Connection boundConnection(TransactionManager manager) throws SQLException {
    EntityManagerHolder holder = holder(manager);
    ConnectionHandle handle =
        holder == null
            ? null
            : ((JpaTransactionManager) manager)
                .getJpaDialect()
                .getJdbcConnection(holder.getEntityManager(), false);
    return handle == null ? null : handle.getConnection();
  }

  /** Whether a transaction's persistence context is bound to the thread. */
  static boolean isInTransaction(TransactionManager manager) {
    EntityManagerHolder holder = holder(manager);
    return holder != null && holder.isSynchronizedWithTransaction();
  }

  /**
   * Whether the flush mode is AUTO. Returns false for COMMIT, because JPA also reports Hibernate's
   * MANUAL mode as COMMIT, and a MANUAL session must not be flushed.
   */
  static boolean flushesAutomatically(TransactionManager manager) {
    EntityManagerHolder holder = holder(manager);
    return holder != null && holder.getEntityManager().getFlushMode() == FlushModeType.AUTO;
  }

  private static @Nullable EntityManagerHolder holder(TransactionManager manager) {
    Object factory = ((JpaTransactionManager) manager).getResourceFactory();
    return TransactionSynchronizationManager.getResource(factory)
            instanceof EntityManagerHolder holder
        ? holder
        : null;
  }
}
