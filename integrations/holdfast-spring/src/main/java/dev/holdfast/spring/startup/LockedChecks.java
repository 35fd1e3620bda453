package dev.holdfast.spring.startup;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.bytecode.SelfCalls;
import dev.holdfast.spring.declaration.DeclaredTransactions;
import dev.holdfast.spring.declaration.LockName;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencingSupport;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.spring.support.Libraries;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Validates one bean at startup. It parses every annotation, so that a typo fails startup even in a
 * lazy bean, and refuses annotated methods that would run without their lock.
 */
record LockedChecks(
    ConfigurableListableBeanFactory beans, String beanName, Class<?> type, Reporter reporter) {

  private static final String TRANSACTION_INTERCEPTOR =
      "org.springframework.transaction.interceptor.TransactionInterceptor";

  private static final Set<String> INFERRED_DESTROY_METHODS = Set.of("close", "shutdown");

  /** Returns the fenced methods of a bean that exists, and whose proxy has passed too. */
  Collection<LockedMethod> run(LockedMethods methods, FencingSupport fencing) {
    Object instance = beans.containsSingleton(beanName) ? beans.getSingleton(beanName) : null;
    Set<String> unfenced = new HashSet<>();
    boolean releasesEarly = false;
    Map<String, LockedMethod> fenced = new HashMap<>();
    Map<Method, LockedMethod> all = new HashMap<>();
    for (Method method : LockedMethods.annotations(type).keySet()) {
      LockedMethod locked = methods.find(method, type).orElse(null);
      if (locked == null) {
        continue;
      }
      all.put(method, locked);
      if (locked.options().fenced()) {
        var _ = fencing.of(locked); // Throws if a library is missing.
        fenced.put(SelfCalls.signature(method), locked);
      } else {
        unfenced.add(SelfCalls.signature(method));
      }
      // A transaction keeps the other locks under which it has written.
      releasesEarly |=
          locked.result() != ResultKind.VALUE || locked.options().release() == Release.AFTER_METHOD;
      checkModifiers(method, AopUtils.isJdkDynamicProxy(instance), locked.options().fenced());
      checkLifecycle(method);
      checkSchedule(method, locked);
      var settings = beans.getBeanProvider(LockedSettings.class);
      locked.checkMinimumHold(
          settings.getIfAvailable(LockedSettings::defaults).defaultWait(), reporter);
      checkPermits(locked);
      checkReadOnly(method, locked);
    }
    Set<String> selfCalls = new HashSet<>();
    checkSelfCalls(instance, all, unfenced, false, selfCalls);
    checkSelfCalls(instance, all, fenced.keySet(), true, selfCalls);
    new KotlinChecks(type, instance, reporter, selfCalls).run();
    // Skip lazy beans, which have no instance yet. For them, the first call creates the table of
    // fencing tokens, by which time the database migrations have run.
    if (instance != null
        && !(instance instanceof FactoryBean)
        && !(unfenced.isEmpty() && fenced.isEmpty())
        && !isMock(instance)) {
      checkProxy(instance, !fenced.isEmpty(), releasesEarly);
      return fenced.values();
    }
    return List.of();
  }

  /**
   * Whether the bean is a Mockito mock. A mock, such as a {@code @MockitoBean}, runs none of the
   * real code, so its missing proxy must not be reported.
   */
  private boolean isMock(Object instance) {
    try {
      Class<?> mockito = ClassUtils.forName("org.mockito.Mockito", beans.getBeanClassLoader());
      Object details = mockito.getMethod("mockingDetails", Object.class).invoke(null, instance);
      return !(instance instanceof Advised)
          && Boolean.TRUE.equals(Libraries.property(details, "isMock"));
    } catch (ReflectiveOperationException noMockito) {
      return false;
    }
  }

  /** Even a fenced method can be exempt: its other calls are locked, and may be all that matter. */
  private void checkLifecycle(Method method) {
    if (isLifecycleCallback(method, beans.getMergedBeanDefinition(beanName))) {
      reporter.refuse(Warning.LIFECYCLE_CALLBACK, LockedMethods.describe(method, type));
    }
  }

  private void checkSelfCalls(
      @Nullable Object instance,
      Map<Method, LockedMethod> all,
      Set<String> signatures,
      boolean fenced,
      Set<String> reported) {
    if (signatures.isEmpty()) {
      return;
    }
    BiConsumer<Warning, String> report =
        (problem, detail) -> {
          // A self-invocation's description begins with its caller, and ends with its callee.
          String place = new Caller(type, detail.split(" ", 2)[0]).place();
          String callee = detail.substring(detail.lastIndexOf(' ') + 1);
          if (!fenced && problem == Warning.SELF_INVOCATION && mayBeHarmless(all, place, callee)) {
            reporter.report(problem, place, type.getName(), detail);
          } else {
            refuseOrReport(fenced, problem, place, type.getName(), detail);
          }
          reported.add(detail);
        };
    new SelfCalls(type, signatures, report).scan(instance);
  }

  private void checkModifiers(Method method, boolean jdkProxy, boolean fenced) {
    int modifiers = method.getModifiers() | (type.getModifiers() & Modifier.FINAL);
    int obstacles = Modifier.STATIC | Modifier.PRIVATE | (jdkProxy ? 0 : Modifier.FINAL);
    String modifier = Modifier.toString(modifiers & obstacles);
    if (!modifier.isEmpty()) {
      String place = LockedMethods.describe(method, type);
      refuseOrReport(fenced, Warning.UNPROXYABLE_METHOD, place, modifier);
    }
  }

  /**
   * Fails startup if the store has no semaphores, as with the Redisson-compatible key layout.
   * Otherwise every call would fail.
   */
  private void checkPermits(LockedMethod locked) {
    if (!locked.usesPermits()) {
      return;
    }
    LockClient client =
        locked.declaration().client().isEmpty()
            ? beans.getBeanProvider(LockClient.class).getIfUnique()
            : beans.getBean(locked.declaration().client(), LockClient.class);
    try {
      if (client != null) {
        var _ = client.semaphore("permits");
      }
    } catch (UnsupportedOperationException unsupported) {
      throw new LockedDeclarationException(
          ("%s cannot use permits. %s. To keep this store for other methods, name a second"
                  + " LockClient bean in the client attribute")
              .formatted(locked.methodName(), unsupported.getMessage()));
    }
  }

  /**
   * Warns if a fixed-rate or fixed-delay job has no {@code atLeast}, because every instance would
   * run it in each period. An explicit zero suppresses the warning: it declares that the lock
   * should only prevent overlapping runs.
   */
  private void checkSchedule(Method method, LockedMethod locked) {
    if (locked.options().atLeast().isEmpty()
        && AnnotatedElementUtils.findMergedRepeatableAnnotations(method, Scheduled.class).stream()
            .anyMatch(it ->
                it.fixedRate() >= 0
                    || it.fixedDelay() >= 0
                    || !it.fixedRateString().isEmpty()
                    || !it.fixedDelayString().isEmpty())) {
      reporter.report(Warning.SCHEDULE_WITHOUT_MINIMUM_HOLD, locked.methodName());
    }
  }

  /** Only warns, because the method may just read, or write in transactions of their own. */
  private void checkReadOnly(Method method, LockedMethod locked) {
    if (locked.options().fenced()
        && locked.exclusive()
        && DeclaredTransactions.inheritsReadOnly(method, type)) {
      reporter.report(Warning.INHERITED_READ_ONLY, locked.methodName());
    }
  }

  private void checkProxy(Object instance, boolean fenced, boolean releasesEarly) {
    boolean locked = false;
    if (instance instanceof Advised advised) {
      for (Advisor advisor : advised.getAdvisors()) {
        if (advisor instanceof LockedAdvisor) {
          locked = true;
        } else if (!locked
            && (fenced || releasesEarly)
            && advisor.getAdvice().getClass().getName().equals(TRANSACTION_INTERCEPTOR)) {
          refuseOrReport(fenced, Warning.TRANSACTION_OUTSIDE_LOCK, type.getName());
        }
      }
    }
    if (!locked) {
      refuseOrReport(fenced, Warning.UNPROXIED_BEAN, type.getName(), beanName);
    }
  }

  /** Refuses a method that would run without its lock. Only an unfenced one can be exempt. */
  private void refuseOrReport(boolean fenced, Warning bypass, String place, Object... details) {
    if (fenced) {
      throw LockedMethod.unfenceable("A method", bypass.format(place, details));
    }
    if (bypass == Warning.UNREADABLE_CLASS || bypass == Warning.TRANSACTION_OUTSIDE_LOCK) {
      reporter.report(bypass, place, details);
    } else {
      reporter.refuse(bypass, place, details);
    }
  }

  /**
   * A locked caller may already hold the lock, and the methods of Object only read. The place does
   * not tell overloads apart, so each of them must qualify.
   */
  private boolean mayBeHarmless(Map<Method, LockedMethod> all, String place, String callee) {
    List<LockedMethod> callees =
        all.keySet().stream().filter(it -> it.getName().equals(callee)).map(all::get).toList();
    List<Method> callers =
        Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type))
            .filter(it -> !it.isSynthetic() && place.endsWith("." + it.getName()))
            .toList();
    return !callers.isEmpty()
        && callers.stream()
            .allMatch(it ->
                ReflectionUtils.isObjectMethod(it) || mayHoldLocksOfAny(all.get(it), callees));
  }

  private static boolean mayHoldLocksOfAny(
      @Nullable LockedMethod caller, List<LockedMethod> callees) {
    if (caller == null) {
      return false;
    }
    List<LockName> held = caller.declaration().names();
    return callees.stream()
        .anyMatch(callee ->
            callee.declaration().names().stream()
                .allMatch(name -> held.stream().anyMatch(name::mayEqual)));
  }

  /** Whether Spring calls the method to initialize or destroy the bean, always on the target. */
  private boolean isLifecycleCallback(Method method, BeanDefinition definition) {
    if (method.getParameterCount() > 0 || !(definition instanceof AbstractBeanDefinition bean)) {
      return false;
    }
    String name = method.getName();
    if (hasCommonAnnotation(method, "PostConstruct")
        || (name.equals("afterPropertiesSet") && InitializingBean.class.isAssignableFrom(type))
        || ObjectUtils.containsElement(bean.getInitMethodNames(), name)) {
      return true;
    }
    String[] destroyMethods = bean.getDestroyMethodNames();
    boolean inferred =
        destroyMethods == null
            ? name.equals("close") && AutoCloseable.class.isAssignableFrom(type)
            : ObjectUtils.containsElement(destroyMethods, AbstractBeanDefinition.INFER_METHOD)
                && INFERRED_DESTROY_METHODS.contains(name);
    return !bean.isPrototype()
        && (hasCommonAnnotation(method, "PreDestroy")
            || ObjectUtils.containsElement(destroyMethods, name)
            || (DisposableBean.class.isAssignableFrom(type) ? name.equals("destroy") : inferred));
  }

  private static boolean hasCommonAnnotation(Method method, String name) {
    MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
    return annotations.isPresent("jakarta.annotation." + name)
        || annotations.isPresent("javax.annotation." + name);
  }
}
