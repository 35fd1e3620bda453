package dev.holdfast.spring.reactive;

import dev.holdfast.spring.fence.ClassProxies;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import io.r2dbc.spi.ConnectionFactory;
import java.time.Duration;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.RawTargetAccess;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.InfrastructureProxy;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;

/**
 * Proxies R2DBC connection factories, so that connections which are opened under a lock are
 * {@linkplain TrackedConnection tracked}. Other connections are returned unwrapped. Thread-safe.
 *
 * @param timeout the longest wait for a cancelled statement; zero disables the proxies
 */
public record ConnectionFactoryPostProcessor(Supplier<Duration> timeout)
    implements BeanPostProcessor {

  /** Makes transactions treat the proxy and the original as one resource. */
  public interface FactoryProxy extends InfrastructureProxy, RawTargetAccess {

    /**
     * Redeclared so that it belongs to a {@link RawTargetAccess} interface. Otherwise Spring AOP
     * would replace the returned factory with the proxy.
     */
    @Override
    Object getWrappedObject();
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!(bean instanceof ConnectionFactory) || bean instanceof ScopedObject) {
      return bean;
    }
    Duration limit = timeout.get();
    if (limit.isZero()) {
      return bean;
    }
    if (!ClassProxies.canReplace(bean)) {
      Reporter.LOG_ONLY.report(
          Warning.UNPROXIED_CONNECTION_FACTORY, name, bean.getClass().getName());
      return bean;
    }
    ProxyFactory factory = new ProxyFactory(bean);
    factory.setProxyTargetClass(ClassProxies.canSubclass(bean));
    factory.addInterface(FactoryProxy.class);
    factory.addAdvice((MethodInterceptor) invocation -> invoke(invocation, bean, limit));
    return factory.getProxy(ClassProxies.loaderFor(bean));
  }

  private static @Nullable Object invoke(MethodInvocation invocation, Object bean, Duration limit)
      throws Throwable {
    String method = invocation.getMethod().getName();
    if (method.equals("getWrappedObject")) {
      return bean instanceof InfrastructureProxy proxy ? proxy.getWrappedObject() : bean;
    }
    Object result = invocation.proceed();
    return method.equals("create")
            && result instanceof Publisher<?> connections
            && invocation.getMethod().getReturnType().isAssignableFrom(Mono.class)
        ? trackUnderLock(Mono.fromDirect(connections), limit)
        : result;
  }

  private static Mono<?> trackUnderLock(Mono<Object> connections, Duration limit) {
    return Mono.deferContextual(context -> {
      LockedWork work = LockedWork.of(context);
      if (work == null) {
        return connections;
      }
      return connections.transform(
          Operators.<Object, Object>lift(
              (_, subscriber) -> new ConnectionRequest(subscriber, work, limit)));
    });
  }
}
