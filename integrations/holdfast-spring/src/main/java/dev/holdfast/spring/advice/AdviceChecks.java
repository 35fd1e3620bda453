package dev.holdfast.spring.advice;

import static dev.holdfast.spring.advice.RetriedExceptions.annotation;

import dev.holdfast.LockFailure;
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

  Class<?> type() {
    return AopUtils.getTargetClass(proxy);
  }

  void run() {
    LockedMethods.annotations(type()).keySet().forEach(it -> check(it, null));
  }

  /** Checks a method at startup, or when it is about to be retried after a failure. */
  void check(Method method, @Nullable Throwable retried) {
    for (Advisor advisor : proxy.getAdvisors()) {
      MergedAnnotation<?> advice = annotation(method, type(), RetryLibrary.annotationOf(advisor));
      RetryLibrary library = RetryLibrary.of(advisor);
      if (advice.isPresent() && proxy.indexOf(advisor) > proxy.indexOf(lock)) {
        checkInside(parsed(method), advice, library);
      } else if (advice.isPresent() && library != null) {
        RetriedExceptions policy = RetriedExceptions.of(library, advice, beans);
        checkMinimumHold(parsed(method), advice, policy);
        checkRepeatedCommit(method, policy, retried);
      }
    }
  }

  LockedMethod parsed(Method method) {
    return methods.get().find(method, type()).orElseThrow();
  }

  private void checkInside(
      LockedMethod locked, MergedAnnotation<?> advice, @Nullable RetryLibrary library) {
    String name = advice.getType().getSimpleName();
    if (name.equals("TimeLimiter") && locked.result() == ResultKind.STAGE) {
      report(locked, Warning.TIME_LIMITER_INSIDE_LOCK);
    }
    if (library == RetryLibrary.RESILIENCE4J
        && RetriedExceptions.of(library, advice, beans).asksToRetryLockFailures()) {
      report(locked, Warning.RESILIENCE4J_RETRY_INSIDE_LOCK);
    }
    Object fallback = advice.getValue("fallbackMethod").orElse("");
    if (Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type()))
        .filter(it -> it.getName().equals(fallback) && !it.equals(locked.declaration().fallback()))
        .flatMap(it -> Stream.of(it.getParameterTypes()))
        .anyMatch(LockFailure.class::isAssignableFrom)) {
      report(locked, Warning.FALLBACK_INSIDE_LOCK, name);
    }
  }

  private void checkMinimumHold(
      LockedMethod locked, MergedAnnotation<?> retry, RetriedExceptions policy) {
    TimeUnit unit = retry.getValue("timeUnit", TimeUnit.class).orElse(TimeUnit.MILLISECONDS);
    long delay = unit.toMillis(retry.getValue("delay", Long.class).orElse(0L));
    Duration hold = locked.options().atLeast().orElse(Duration.ZERO).minusMillis(delay);
    // A minimum hold without waitFor has a warning of its own.
    if (locked.exclusive()
        && retry.getValue("delayString").orElse("").equals("")
        && hold.compareTo(locked.options().waitFor().orElse(hold)) > 0
        && (policy.retryFor().isEmpty()
            || !policy.retryFor().stream().allMatch(LockFailure.class::isAssignableFrom))) {
      // Attempts cannot restore the failure of a publisher.
      boolean hidden = locked.result() == ResultKind.MONO || locked.result() == ResultKind.FLUX;
      report(locked, hidden ? Warning.REACTIVE_RETRY_BLOCKED : Warning.RETRY_BLOCKED);
    }
  }

  private void checkRepeatedCommit(
      Method method, RetriedExceptions policy, @Nullable Throwable retried) {
    LockedMethod locked = parsed(method);
    var repeat = new RepeatedCommit(policy, locked.options().fenced(), locked.options().onLost());
    String transactional = "org.springframework.transaction.annotation.Transactional";
    if (repeat.isEvident(locked, annotation(method, type(), transactional), retried)) {
      String loss = repeat.loss().getSimpleName();
      report(locked, Warning.RETRY_REPEATS_COMMIT, loss, policy.library().exclusions);
    }
  }

  private void report(LockedMethod locked, Warning warning, Object... details) {
    methods.get().reporter().report(warning, locked.methodName(), details);
  }
}
