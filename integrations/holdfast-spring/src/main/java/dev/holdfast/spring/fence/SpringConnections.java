package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.Framework;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.support.ClassProxies;
import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.SmartDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Creates {@linkplain FencedConnection fenced connections}, and tells them about Spring. */
enum SpringConnections implements Framework {
  INSTANCE;

  static Connection create(Connection target, DataSource source) {
    FencedConnection handler = new FencedConnection(target, source, INSTANCE);
    ClassLoader loader = SpringConnections.class.getClassLoader();
    return target instanceof ConnectionProxy
        ? handler.newProxy(loader, ConnectionProxy.class)
        : handler.newProxy(loader);
  }

  /** Like {@link #create}, for a subtype of Connection. A class must not be final. */
  static Connection createSubtype(Connection target, Class<?> type, DataSource source) {
    FencedConnection handler = new FencedConnection(target, source, INSTANCE);
    ProxyFactory factory = new ProxyFactory(target);
    factory.setProxyTargetClass(!type.isInterface());
    factory.addInterface(FencedConnection.FencedProxy.class);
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

  @Override
  public boolean hasTransaction() {
    return ThreadTransaction.isOpen();
  }

  @Override
  public boolean isLazy(DataSource source) {
    return DataSourceProxy.isLazy(source);
  }

  @Override
  public boolean lendsAgain(DataSource source) {
    return source instanceof SmartDataSource;
  }

  @Override
  public boolean recordBeforeRouting(DataSource source, boolean readOnly) throws SQLException {
    MethodCall call = MethodCall.current();
    if (call == null
        || !isLazy(source)
        || !(readOnly || TransactionSynchronizationManager.isCurrentTransactionReadOnly())) {
      return false;
    }
    // The lazy data source may choose a read replica, where tokens cannot be written. Record
    // them on the primary first.
    call.requireLeases();
    ThreadCalls.runUnfenced(() -> Replication.beforeRouting(call, source));
    return true;
  }
}
