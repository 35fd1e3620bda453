package dev.holdfast.spring.startup;

import dev.holdfast.spring.bytecode.SelfCalls;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Caller;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Reports the locked methods that a proxy cannot intercept, in classes that startup cannot check
 * because no bean definition shows them. An example is a Quartz job.
 *
 * <p>It only warns, even of a fenced method or in strict mode. A refusal would come while the
 * application runs, and would also stop the object's methods that do take their locks.
 *
 * <p>Runs on the threads that create objects.
 */
public final class LateObjectChecks {

  private final Reporter reporter;
  private final Set<Class<?>> checked = ConcurrentHashMap.newKeySet();

  /** Call this once all singletons exist, when it is known which classes startup checks. */
  public LateObjectChecks(ConfigurableListableBeanFactory beans) {
    reporter = Reporter.of(beans);
    checked.addAll(LockedBeans.classes(beans).values());
  }

  public void checkOnce(Object proxy) {
    Class<?> type = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(proxy));
    if (!checked.add(type)) {
      return;
    }
    Set<Method> locked = LockedMethods.annotations(type).keySet();
    BiConsumer<Warning, String> report =
        (problem, detail) -> {
          // The description of a self-invocation begins with the calling method.
          String place = new Caller(type, detail.split(" ", 2)[0]).place();
          reporter.warn(problem, place, type.getName(), detail);
        };
    Set<String> signatures = locked.stream().map(SelfCalls::signature).collect(Collectors.toSet());
    Set<String> throughProxy = new SelfCalls(type, signatures, report).scan(proxy);
    for (Method method : locked) {
      // A class's annotation also covers a final method that merely leads to a locked one.
      boolean bypassesIfFinal =
          AopUtils.isCglibProxy(proxy) && !throughProxy.contains(method.getName());
      int obstacles = Modifier.STATIC | Modifier.PRIVATE | (bypassesIfFinal ? Modifier.FINAL : 0);
      String found = Modifier.toString(method.getModifiers() & obstacles);
      if (!found.isEmpty()) {
        reporter.warn(Warning.UNPROXYABLE_METHOD, LockedMethods.describe(method, type), found);
      }
    }
  }
}
