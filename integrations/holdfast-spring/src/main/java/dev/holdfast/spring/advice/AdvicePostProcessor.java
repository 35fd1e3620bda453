package dev.holdfast.spring.advice;

import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.spring.startup.LateObjectChecks;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

/** Has each locked proxy checked, and its advice ordered, on the threads that create beans. */
public final class AdvicePostProcessor
    implements SmartInstantiationAwareBeanPostProcessor, SmartInitializingSingleton, Ordered {

  private final ConfigurableListableBeanFactory beans;

  /** Checks need other beans, which must not be created early. */
  private final Queue<AdviceChecks> pending = new ConcurrentLinkedQueue<>();

  /** Spares further instances of a prototype their checks. */
  private final Set<Class<?>> passed = ConcurrentHashMap.newKeySet();

  /** Null until all singletons exist. */
  private volatile @Nullable LateObjectChecks late;

  public AdvicePostProcessor(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public void afterSingletonsInstantiated() {
    late = new LateObjectChecks(beans);
    checkPending();
  }

  private void checkPending() {
    for (AdviceChecks next; late != null && (next = pending.poll()) != null; ) {
      late.checkOnce(next.proxy());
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
        } else if (lock != null && RetryLibrary.of(advisor) == RetryLibrary.SPRING_RETRY) {
          new RetryOrder(proxy, advisor, lock, beans).moveOrWarn();
        }
      }
      if (lock != null) {
        lock.exposeInvocation(proxy);
        var methods = SingletonSupplier.of(() -> beans.getBean(LockedMethods.class));
        AdviceChecks checks = new AdviceChecks(proxy, lock, beans, methods);
        Attempts.observe(proxy, lock, checks);
        if (late == null) {
          pending.add(checks);
          checkPending(); // Startup may have ended meanwhile.
        } else if (!passed.contains(checks.type())) {
          late.checkOnce(proxy);
          checks.run();
          passed.add(checks.type());
        }
      }
    }
    return bean;
  }
}
