package dev.holdfast.spring.intercept;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.jpa.PersistenceContexts;
import java.lang.reflect.Method;
import java.util.function.IntSupplier;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.core.annotation.AnnotationUtils;

/** Applies the interceptor to annotated methods, outside the transaction advice. */
public final class LockedAdvisor extends StaticMethodMatcherPointcutAdvisor {

  private static final long serialVersionUID = 1L;

  private final transient IntSupplier order;

  public LockedAdvisor(LockedInterceptor interceptor, IntSupplier order) {
    super(interceptor);
    setClassFilter(type -> AnnotationUtils.isCandidateClass(type, Locked.class));
    this.order = order;
  }

  @Override
  public int getOrder() {
    return order.getAsInt();
  }

  /**
   * Aspects find their invocation in a thread-local variable. Spring has cleared that by the time a
   * reactive call has its lock, so it is set again inside the lock.
   */
  public void exposeInvocation(Advised proxy) {
    var advice = ExposeInvocationInterceptor.INSTANCE;
    Advisor again = new DefaultPointcutAdvisor(this, advice);
    if (!proxy.isFrozen() && proxy.indexOf(advice) >= 0 && proxy.indexOf(again) < 0) {
      proxy.addAdvisor(proxy.indexOf(this) + 1, again);
    }
  }

  /**
   * Matches methods that have the annotation, without parsing it. The pointcut also runs during AOT
   * processing, when the annotation's placeholders and bean references may not be resolvable.
   */
  @Override
  public boolean matches(Method method, Class<?> targetClass) {
    Method specific = AopUtils.getMostSpecificMethod(method, targetClass);
    boolean locked = LockedMethods.annotation(specific, targetClass) != null;
    // For beans whose definitions do not reveal their class.
    PersistenceContexts.observeIf(() -> locked);
    return locked;
  }
}
