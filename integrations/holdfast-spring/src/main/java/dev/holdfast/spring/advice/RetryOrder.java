package dev.holdfast.spring.advice;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

/**
 * Moves Spring Retry's advice outside the lock advice, so that each attempt acquires the lock. It
 * reorders the advisors of each proxy, because order values cannot achieve this: the lock advice
 * must run between the retry advice and the transaction advice, and their default orders are
 * consecutive integers. It then applies the {@link AdviceChecks} to the resulting order.
 */
public final class RetryOrder
    implements SmartInstantiationAwareBeanPostProcessor, SmartInitializingSingleton, Ordered {

  private static final int DEFAULT_RETRY_ORDER = Ordered.LOWEST_PRECEDENCE - 1;

  /** A method that is both locked and retryable. */
  private record RetryableMethod(Method method, Locked locked, RetriedExceptions policy) {

    /**
     * Whether {@code atLeast} is set and not zero. Placeholders are not resolved here, so any
     * placeholder counts as non-zero.
     */
    boolean hasMinimumHold() {
      return !locked.atLeast().matches("(0[a-z]*)?");
    }

    /**
     * Whether the policy retries, without listing it explicitly, an exception that the lock advice
     * throws after the method's writes have taken effect.
     */
    boolean couldRepeatCommittedWork() {
      return locked.fenced()
          ? policy.retriesImplicitly(PartialCommitException.class)
          : locked.onLost() != OnLost.LOG && policy.retriesImplicitly(LockLostException.class);
    }
  }

  private final BeanFactory beans;

  /** Checks need other beans, which must not be created early. */
  private final Queue<AdviceChecks> pending = new ConcurrentLinkedQueue<>();

  /** Spares further instances of a prototype their checks. */
  private final Set<Class<?>> passed = ConcurrentHashMap.newKeySet();

  private volatile boolean started;

  /** Called by Spring. */
  public RetryOrder(BeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public void afterSingletonsInstantiated() {
    started = true;
    for (AdviceChecks next = pending.poll(); next != null; next = pending.poll()) {
      next.run();
    }
  }

  /**
   * Runs after the auto-proxy creator. If this post-processor had no order, creating it would make
   * the auto-proxy creator instantiate all advisors early.
   */
  @Override
  public int getOrder() {
    return Ordered.LOWEST_PRECEDENCE;
  }

  /**
   * Also reorders the advice of a bean in a circular reference, whose proxy is created before the
   * bean is initialized.
   */
  @Override
  public Object getEarlyBeanReference(Object bean, String beanName) {
    return postProcessAfterInitialization(bean, beanName);
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String beanName) {
    if (bean instanceof Advised proxy && AopUtils.isAopProxy(bean)) {
      LockedAdvisor lock = null;
      for (Advisor advisor : proxy.getAdvisors()) {
        if (advisor instanceof LockedAdvisor locked) {
          lock = locked;
        } else if (lock != null
            && AdviceChecks.annotationOf(advisor).equals(AdviceChecks.SPRING_RETRY)) {
          moveOrWarn(proxy, advisor, lock);
        }
      }
      if (lock != null) {
        exposeInvocation(proxy, lock);
        var methods = SingletonSupplier.of(() -> beans.getBean(LockedMethods.class));
        AdviceChecks checks = new AdviceChecks(proxy, lock, beans, methods);
        Attempts.observe(proxy, lock, checks);
        if (!started) {
          pending.add(checks);
        } else if (!passed.contains(checks.type())) {
          checks.run();
          passed.add(checks.type());
        }
      }
    }
    return bean;
  }

  /**
   * Aspects find their invocation in a thread-local variable. Spring has cleared that by the time a
   * reactive call has its lock, so it is set again inside the lock.
   */
  private static void exposeInvocation(Advised proxy, LockedAdvisor lock) {
    var advice = ExposeInvocationInterceptor.INSTANCE;
    Advisor again = new DefaultPointcutAdvisor(lock.getPointcut(), advice);
    if (!proxy.isFrozen() && proxy.indexOf(advice) >= 0 && proxy.indexOf(again) < 0) {
      proxy.addAdvisor(proxy.indexOf(lock) + 1, again);
    }
  }

  private void moveOrWarn(Advised proxy, Advisor retry, LockedAdvisor lock) {
    Class<?> type = AopUtils.getTargetClass(proxy);
    List<RetryableMethod> methods = new ArrayList<>();
    for (var locked : LockedMethods.annotations(type).entrySet()) {
      var retryable =
          RetriedExceptions.annotation(locked.getKey(), type, AdviceChecks.SPRING_RETRY);
      if (retryable.isPresent()) {
        RetriedExceptions policy = RetriedExceptions.of(retryable, beans);
        methods.add(new RetryableMethod(locked.getKey(), locked.getValue(), policy));
      }
    }
    if (methods.isEmpty()) {
      return;
    }
    String reason;
    if (methods.stream().anyMatch(RetryableMethod::hasMinimumHold)) {
      reason =
          "With atLeast, a new attempt would find the lock still held. Retry inside that method"
              + " instead, with a RetryTemplate";
    } else if (methods.stream().anyMatch(RetryableMethod::couldRepeatCommittedWork)) {
      reason =
          "Otherwise a call that has committed and lost its lock would be repeated. In each"
              + " @Retryable of this bean's @Locked methods, list specific exceptions in retryFor,"
              + " such as LockNotAcquiredException and FencedRollbackException";
    } else if (RetriedExceptions.hasRecoverMethod(type)
        && methods.stream().noneMatch(it -> it.policy().asksToRetryLockFailures())) {
      reason =
          "Otherwise @Recover would run without the lock. If it may, add LockNotAcquiredException"
              + " to retryFor";
    } else if (proxy.isFrozen()
        || lock.getOrder() != LockedSettings.DEFAULT_ORDER
        || !(retry instanceof Ordered ordered && ordered.getOrder() == DEFAULT_RETRY_ORDER)) {
      reason = "Give @EnableRetry an order below that of the lock advice, " + lock.getOrder();
    } else {
      proxy.removeAdvisor(retry);
      proxy.addAdvisor(proxy.indexOf(lock), retry);
      return;
    }
    for (RetryableMethod retried : methods) {
      Reporter.LOG_ONLY.report(
          Warning.RETRY_INSIDE_LOCK, LockedMethods.describe(retried.method(), type), reason);
    }
  }
}
