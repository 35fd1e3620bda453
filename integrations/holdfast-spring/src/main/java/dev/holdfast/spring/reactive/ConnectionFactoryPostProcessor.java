package dev.holdfast.spring.reactive;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.ClassProxies;
import io.r2dbc.spi.ConnectionFactory;
import java.time.Duration;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.factory.config.BeanPostProcessor;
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
    return ClassProxies.create(bean, ClassProxies.Transparent.class, call -> invoke(call, limit));
  }

  private static @Nullable Object invoke(MethodInvocation invocation, Duration limit)
      throws Throwable {
    Object result = invocation.proceed();
    return invocation.getMethod().getName().equals("create")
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
