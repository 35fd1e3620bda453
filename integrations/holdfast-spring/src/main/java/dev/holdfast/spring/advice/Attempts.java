package dev.holdfast.spring.advice;

import dev.holdfast.LockFailure;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.intercept.LockedAdvisor;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;

/** Keeps a retry that finds the lock busy from hiding the failure of the attempt before it. */
final class Attempts implements MethodInterceptor {

  /** The last attempt that acquired the lock. The clones of an invocation share this attribute. */
  private static final class Run {
    static final String KEY = Run.class.getName();

    final long began = System.nanoTime();
    volatile @Nullable Throwable failure;

    static @Nullable Run of(MethodInvocation call) {
      return (Run) ((ProxyMethodInvocation) call).getUserAttribute(KEY);
    }
  }

  private final AdviceChecks checks;

  private Attempts(AdviceChecks checks) {
    this.checks = checks;
  }

  /** Surrounds the lock advice, if there is a retry outside it. */
  static void observe(Advised proxy, LockedAdvisor lock, AdviceChecks checks) {
    int index = proxy.indexOf(lock);
    List<Advisor> outer = List.of(proxy.getAdvisors()).subList(0, index);
    if (!proxy.isFrozen()
        && outer.stream().anyMatch(it -> RetryLibrary.of(it) != null)
        && outer.stream().noneMatch(it -> it.getAdvice() instanceof Attempts)) {
      MethodInterceptor inside =
          call -> {
            ((ProxyMethodInvocation) call).setUserAttribute(Run.KEY, new Run());
            return call.proceed();
          };
      proxy.addAdvisor(index + 1, new DefaultPointcutAdvisor(lock.getPointcut(), inside));
      proxy.addAdvisor(index, new DefaultPointcutAdvisor(lock.getPointcut(), new Attempts(checks)));
    }
  }

  @Override
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    Run last = Run.of(call);
    Throwable earlier = last == null ? null : last.failure;
    if (last == null || earlier == null) {
      return proceed(call);
    }
    Method method = AopUtils.getMostSpecificMethod(call.getMethod(), checks.type());
    if (earlier instanceof LockFailure) {
      checks.check(method, earlier);
    }
    LockedMethod locked = checks.parsed(method);
    Duration hold = locked.options().atLeast().orElse(Duration.ZERO);
    // If another holder or a fallback takes over, the result is right as it is.
    boolean ownHold =
        locked.declaration().fallback() == null
            && !(earlier instanceof LockFailure)
            && hold.compareTo(Duration.ofNanos(System.nanoTime() - last.began)) > 0;
    Object result;
    try {
      result = proceed(call);
    } catch (LockNotAcquiredException busy) {
      throw ownHold && last.equals(Run.of(call)) ? earlier : busy;
    }
    if (last.equals(Run.of(call))) {
      if (ownHold) {
        throw earlier;
      }
      String message = locked.methodName() + " failed, and its retry found the lock busy";
      System.getLogger(Attempts.class.getName()).log(Level.WARNING, message, earlier);
    }
    return result;
  }

  private static @Nullable Object proceed(MethodInvocation call) throws Throwable {
    try {
      return call.proceed();
    } catch (Throwable failure) {
      Run run = Run.of(call);
      if (run != null && run.failure == null) {
        run.failure = failure;
      }
      throw failure;
    }
  }
}
