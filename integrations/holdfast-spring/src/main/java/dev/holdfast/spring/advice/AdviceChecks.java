package dev.holdfast.spring.advice;

import static dev.holdfast.spring.advice.RetriedExceptions.annotation;

import dev.holdfast.LockFailure;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ReflectionUtils;

/**
 * Reports the advice of one proxy that misbehaves on its side of the lock. It moves none, because
 * correct programs depend on either order.
 */
record AdviceChecks(
    Advised proxy, LockedAdvisor lock, BeanFactory beans, Supplier<LockedMethods> methods) {

  static final String SPRING_RETRY = "org.springframework.retry.annotation.Retryable";
  private static final String FRAMEWORK_RETRY =
      "org.springframework.resilience.annotation.Retryable";

  /** The name of the annotation that an advisor implements; empty if it is of no interest. */
  static String annotationOf(Advisor advisor) {
    if (advisor.getAdvice() instanceof AbstractAspectJAdvice aspect) {
      return Stream.of(aspect.getAspectJAdviceMethod().getParameterTypes())
          .map(Class::getName)
          .filter(it -> it.startsWith("io.github.resilience4j."))
          .findFirst()
          .orElse("");
    }
    String name = advisor.getAdvice().getClass().getName();
    return name.startsWith("org.springframework.retry.annotation.")
        ? SPRING_RETRY
        : name.startsWith("org.springframework.resilience.annotation.Retry") ? FRAMEWORK_RETRY : "";
  }

  static boolean isRetry(Advisor advisor) {
    return annotationOf(advisor).contains(".Retry");
  }

  Class<?> type() {
    return AopUtils.getTargetClass(proxy);
  }

  void run() {
    LockedMethods.annotations(type()).keySet().forEach(it -> check(it, null));
  }

  /** Checks a method at startup, or when it is about to be retried after a failure. */
  void check(Method method, @Nullable Throwable retried) {
    for (Advisor advisor : proxy.getAdvisors()) {
      MergedAnnotation<?> advice = annotation(method, type(), annotationOf(advisor));
      if (advice.isPresent() && proxy.indexOf(advisor) > proxy.indexOf(lock)) {
        checkInside(parsed(method), advice);
      } else if (advice.isPresent() && isRetry(advisor)) {
        checkOuterRetry(method, advice, retried);
      }
    }
  }

  LockedMethod parsed(Method method) {
    return methods.get().find(method, type()).orElseThrow();
  }

  private void checkInside(LockedMethod locked, MergedAnnotation<?> advice) {
    String name = advice.getType().getSimpleName();
    if (name.equals("TimeLimiter") && locked.result() == ResultKind.STAGE) {
      locked.report(Warning.TIME_LIMITER_INSIDE_LOCK);
    }
    if (name.equals("Retry") && RetriedExceptions.of(advice, beans).asksToRetryLockFailures()) {
      locked.report(Warning.RESILIENCE4J_RETRY_INSIDE_LOCK);
    }
    Object fallback = advice.getValue("fallbackMethod").orElse("");
    if (Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type()))
        .filter(it -> it.getName().equals(fallback) && !it.equals(locked.fallback()))
        .flatMap(it -> Stream.of(it.getParameterTypes()))
        .anyMatch(LockFailure.class::isAssignableFrom)) {
      locked.report(Warning.FALLBACK_INSIDE_LOCK, name);
    }
  }

  private void checkOuterRetry(
      Method method, MergedAnnotation<?> retry, @Nullable Throwable retried) {
    LockedMethod locked = parsed(method);
    RetriedExceptions policy = RetriedExceptions.of(retry, beans);
    TimeUnit unit = retry.getValue("timeUnit", TimeUnit.class).orElse(TimeUnit.MILLISECONDS);
    long delay = unit.toMillis(retry.getValue("delay", Long.class).orElse(0L));
    Duration hold = locked.atLeast().orElse(Duration.ZERO).minusMillis(delay);
    // A minimum hold without waitFor has a warning of its own.
    if (locked.exclusive()
        && retry.getValue("delayString").orElse("").equals("")
        && hold.compareTo(locked.waitFor().orElse(hold)) > 0
        && (policy.retryFor().isEmpty()
            || !policy.retryFor().stream().allMatch(LockFailure.class::isAssignableFrom))) {
      // Attempts cannot restore the failure of a publisher.
      boolean hidden = locked.result() == ResultKind.MONO || locked.result() == ResultKind.FLUX;
      locked.report(hidden ? Warning.REACTIVE_RETRY_BLOCKED : Warning.RETRY_BLOCKED);
    }

    boolean fenced = locked.fenced() != null;
    boolean framework = retry.getType().getName().equals(FRAMEWORK_RETRY);
    var transaction =
        annotation(method, type(), "org.springframework.transaction.annotation.Transactional");
    boolean writes =
        locked.exclusive() && !transaction.getValue("readOnly", Boolean.class).orElse(false);
    Class<? extends Exception> loss =
        fenced ? PartialCommitException.class : LockLostException.class;
    // One fenced transaction cannot commit in part, and the Framework retries no failed future.
    boolean expected =
        (fenced ? !transaction.isPresent() : locked.onLost() != OnLost.LOG)
            && !(framework && locked.result() == ResultKind.STAGE)
            && !policy.hasPredicate()
            && policy.retriesImplicitly(loss);
    if (writes && (expected || loss.isInstance(retried)) && !policy.retryFor().contains(loss)) {
      String list =
          framework
              ? "excludes"
              : retry.getValue("name").isEmpty() ? "noRetryFor" : "ignore-exceptions";
      locked.report(Warning.RETRY_REPEATS_COMMIT, loss.getSimpleName(), list);
    }
  }
}
