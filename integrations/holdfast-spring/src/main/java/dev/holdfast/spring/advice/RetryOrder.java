package dev.holdfast.spring.advice;

import static dev.holdfast.spring.advice.RetryLibrary.SPRING_RETRY;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.Ordered;

/**
 * Moves Spring Retry's advice outside the lock advice, so that each attempt acquires the lock. It
 * reorders the advisors of each proxy, because order values cannot achieve this: the lock advice
 * must run between the retry advice and the transaction advice, and their default orders are
 * consecutive integers.
 */
record RetryOrder(Advised proxy, Advisor retry, LockedAdvisor lock, BeanFactory beans) {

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

    RepeatedCommit repeatedCommit() {
      return new RepeatedCommit(policy, locked.fenced(), locked.onLost());
    }
  }

  void moveOrWarn() {
    Class<?> type = AopUtils.getTargetClass(proxy);
    List<RetryableMethod> methods = new ArrayList<>();
    for (var locked : LockedMethods.annotations(type).entrySet()) {
      var retryable = RetriedExceptions.annotation(locked.getKey(), type, SPRING_RETRY.annotation);
      if (retryable.isPresent()) {
        RetriedExceptions policy = RetriedExceptions.of(SPRING_RETRY, retryable, beans);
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
    } else if (methods.stream().anyMatch(it -> it.repeatedCommit().isPossible())) {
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
