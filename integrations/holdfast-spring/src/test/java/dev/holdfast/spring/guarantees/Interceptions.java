package dev.holdfast.spring.guarantees;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;

/** Fails or delays calls on their way to a real lock client or JDBC driver. */
final class Interceptions {
  private static final List<Class<?>> RESULT_TYPES =
      List.of(DistributedLock.class, DistributedSemaphore.class, Lease.class, Connection.class);

  private final Map<String, MethodInterceptor> byMethod = new ConcurrentHashMap<>();
  private volatile Thread testThread;

  /** Replaces only the next call of a method with this name. */
  void onNext(String method, MethodInterceptor replacement) {
    testThread = Thread.currentThread();
    byMethod.put(method, replacement);
  }

  void failNext(String method, Throwable failure) {
    onNext(
        method,
        call -> {
          throw failure;
        });
  }

  /** Lets the next call take effect before it fails. */
  void loseNextReply(String method, Throwable failure) {
    onNext(
        method,
        call -> {
          call.proceed();
          throw failure;
        });
  }

  void clear() {
    byMethod.clear();
  }

  /** Also wraps the locks, leases and connections that the target returns. */
  <T> T wrap(Class<T> type, Object target) {
    ProxyFactory factory = new ProxyFactory(type, (MethodInterceptor) this::intercept);
    factory.setTarget(target);
    return type.cast(factory.getProxy());
  }

  private Object intercept(MethodInvocation call) throws Throwable {
    if (call.getThis() instanceof Connection && !Thread.currentThread().equals(testThread)) {
      return call.proceed(); // A pool sets up connections in the background.
    }
    MethodInterceptor replacement = byMethod.remove(call.getMethod().getName());
    Object result = replacement == null ? call.proceed() : replacement.invoke(call);
    if (result instanceof Optional<?> optional && optional.orElse(null) instanceof Lease lease) {
      return Optional.of(wrap(Lease.class, lease));
    }
    Class<?> type = call.getMethod().getReturnType();
    return RESULT_TYPES.contains(type) ? wrap(type, result) : result;
  }
}
