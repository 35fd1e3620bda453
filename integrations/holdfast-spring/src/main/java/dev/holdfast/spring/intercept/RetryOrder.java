package dev.holdfast.spring.intercept;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedSettings;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ReflectionUtils;

/**
 * Moves Spring Retry's advice outside the lock advice, so that each attempt acquires the lock. This
 * edits the proxy, because no order value lies between the defaults of retries and transactions.
 */
public final class RetryOrder implements SmartInstantiationAwareBeanPostProcessor, Ordered {

  private static final Logger LOGGER = System.getLogger(RetryOrder.class.getName());
  private static final String RETRYABLE = "org.springframework.retry.annotation.Retryable";
  private static final String RETRY_INTERCEPTOR =
      "org.springframework.retry.annotation.AnnotationAwareRetryOperationsInterceptor";
  private static final int DEFAULT_RETRY_ORDER = Ordered.LOWEST_PRECEDENCE - 1;

  /** Called by Spring. */
  public RetryOrder() {}

  /** After the proxy creator. An unordered post-processor would make it create advisors early. */
  @Override
  public int getOrder() {
    return Ordered.LOWEST_PRECEDENCE;
  }

  /** A bean in a circular reference gets its proxy early. */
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
            && advisor.getAdvice().getClass().getName().equals(RETRY_INTERCEPTOR)) {
          moveOrWarn(proxy, advisor, lock);
        }
      }
    }
    return bean;
  }

  private static void moveOrWarn(Advised proxy, Advisor retry, LockedAdvisor lock) {
    Class<?> type = AopUtils.getTargetClass(proxy);
    List<Method> methods =
        Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type, it -> !it.isSynthetic()))
            .filter(it -> LockedMethods.annotation(it, type) != null)
            .filter(it -> isRetryable(it) || isRetryable(type))
            .toList();
    if (methods.isEmpty()) {
      return;
    }
    String reason;
    if (methods.stream().anyMatch(it -> hasMinimumHold(LockedMethods.annotation(it, type)))) {
      reason =
          "With atLeast, a new attempt would find the lock still held. Retry inside that method"
              + " instead, with a RetryTemplate";
    } else if (proxy.isFrozen()
        || lock.getOrder() != LockedSettings.DEFAULT_ORDER
        || !(retry instanceof Ordered ordered && ordered.getOrder() == DEFAULT_RETRY_ORDER)) {
      reason = "Give @EnableRetry an order below that of the lock advice, " + lock.getOrder();
    } else {
      proxy.removeAdvisor(retry);
      proxy.addAdvisor(proxy.indexOf(lock), retry);
      return;
    }
    for (Method method : methods) {
      LOGGER.log(
          Level.WARNING,
          "{0} is retried inside its lock, so a busy lock is not retried and a lost one is not"
              + " acquired again. {1}",
          LockedMethods.describe(method, type),
          reason);
    }
  }

  private static boolean isRetryable(AnnotatedElement element) {
    return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).isPresent(RETRYABLE);
  }

  /** A placeholder counts as a minimum hold time, whatever its value. */
  private static boolean hasMinimumHold(@Nullable Locked locked) {
    return locked != null && !locked.atLeast().matches("(0[a-z]*)?");
  }
}
