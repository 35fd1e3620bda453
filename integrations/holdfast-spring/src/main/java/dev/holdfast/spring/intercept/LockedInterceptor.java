package dev.holdfast.spring.intercept;

import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.fence.FencingSupport;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.shutdown.GuardedCalls;
import java.util.Optional;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Starts the {@link LifeCycle} of each call of a {@code @Locked} method. The template shares its
 * parts. Thread-safe.
 */
public record LockedInterceptor(CallResolver resolver, Acquisition acquisition)
    implements MethodInterceptor {

  /** Clients and settings are looked up lazily. */
  public LockedInterceptor(
      ConfigurableListableBeanFactory beans,
      LockedMethods methods,
      FencingSupport fencing,
      GuardedCalls calls) {
    this(
        new CallResolver(beans, methods, fencing),
        new Acquisition(calls, new Semaphores(), SingletonSupplier.of(() -> observer(beans))));
  }

  private static Optional<WaitObserver> observer(BeanFactory beans) {
    return Optional.ofNullable(beans.getBeanProvider(WaitObserver.class).getIfAvailable());
  }

  @Override
  public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
    LockedCall call = resolver.ofAnnotation(invocation).orElse(null);
    return call == null
        ? invocation.proceed()
        : new LifeCycle(call, invocation, acquisition).start();
  }

  /** Looks up the beans that calls need during shutdown, while Spring still provides them. */
  public void rememberBeans() {
    var _ = acquisition.observer().get();
    resolver.rememberBeans();
  }
}
