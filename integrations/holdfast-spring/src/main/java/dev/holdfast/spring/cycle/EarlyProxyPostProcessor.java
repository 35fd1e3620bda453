package dev.holdfast.spring.cycle;

import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractAutoProxyCreator;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Makes the locked callbacks of a bean in a circular reference take their locks.
 *
 * <p>In a cycle, Spring creates the proxy early and passes the bare target to the post-processors.
 * Those for scheduled methods and message listeners keep it, and would call it without the lock.
 * This processor runs directly after the auto-proxy creator and substitutes a {@link
 * CallbackProxy}. A second one runs last and restores the target, because Spring refuses any other
 * result for such a bean.
 *
 * <p>Runs on the threads that create beans. Each entry of the map is used by one of them.
 */
public final class EarlyProxyPostProcessor
    implements SmartInstantiationAwareBeanPostProcessor, Ordered {

  private record EarlyProxy(Advised proxy, Object target, @Nullable Object substitute) {}

  private final ConfigurableApplicationContext context;
  private final ConfigurableListableBeanFactory beans;
  private final Reporter reporter;
  private final BeanPostProcessor restorer = new TargetRestorer();
  // By bean name, until the bean is initialized.
  private final Map<String, EarlyProxy> earlyProxies = new ConcurrentHashMap<>();

  public EarlyProxyPostProcessor(ConfigurableApplicationContext context) {
    this.context = context;
    this.beans = context.getBeanFactory();
    this.reporter = Reporter.of(beans);
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE + 1;
  }

  @Override
  public Object getEarlyBeanReference(Object bean, String beanName) {
    Object target = AopProxyUtils.getSingletonTarget(bean);
    if (target != null && !LockedMethods.annotations(ClassUtils.getUserClass(target)).isEmpty()) {
      earlyProxies.put(beanName, new EarlyProxy((Advised) bean, target, null));
      placeRestorerLast();
    }
    return bean;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String beanName) {
    // A cycle may also close after initialization, when Spring has already read its list of
    // processors. Until the configuration is frozen, Spring counts them to detect early beans.
    if (beans.isConfigurationFrozen()) {
      placeRestorerLast();
    }
    return bean;
  }

  /** An order is not enough: Spring moves some processors behind all ordered and unordered ones. */
  private void placeRestorerLast() {
    if (beans instanceof AbstractBeanFactory factory) {
      List<BeanPostProcessor> processors = factory.getBeanPostProcessors();
      if (processors.lastIndexOf(restorer) == processors.size() - 1) {
        return;
      }
    }
    beans.addBeanPostProcessor(restorer);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy may equal its target.
  public Object postProcessAfterInitialization(Object bean, @Nullable String beanName) {
    if (beanName == null) {
      return bean; // Some Quartz job factories pass no name.
    }
    EarlyProxy early = earlyProxies.get(beanName);
    if (early == null || early.target() != bean) {
      return bean;
    }
    CallbackMethods callbacks = new CallbackMethods(ClassUtils.getUserClass(bean));
    if (!callbacks.needsProxy()) {
      return bean;
    }
    Member unreachable = callbacks.findUnreachable(early.proxy());
    if (unreachable == null) {
      // Another processor that has wrapped the early proxy expects to see that proxy again.
      boolean wrapped = beans.getSingleton(beanName) != early.proxy();
      Object substitute = wrapped ? early.proxy() : createSubstitute(early, beanName);
      earlyProxies.put(beanName, new EarlyProxy(early.proxy(), bean, substitute));
      return substitute;
    }
    // A post-processor may fail on the proxy, although no locked method may be its callback.
    // Even a fenced method only causes a warning, because its scheduler or listener may be off.
    for (Method method : callbacks.lockedCallbacks()) {
      String name = LockedMethods.describe(method, ClassUtils.getUserClass(bean));
      reporter.report(Warning.TARGET_IN_CYCLE, name, beanName, unreachable.getName());
    }
    return bean;
  }

  private Object createSubstitute(EarlyProxy early, String beanName) {
    Object substitute = new CallbackProxy(early.proxy(), early.target()).create();
    if (beans instanceof AbstractBeanFactory factory) {
      // A later auto-proxy creator may wrap what it has not seen early, which Spring refuses.
      factory.getBeanPostProcessors().stream()
          .dropWhile(it -> !equals(it))
          .filter(AbstractAutoProxyCreator.class::isInstance)
          .map(AbstractAutoProxyCreator.class::cast)
          .forEach(it -> it.getEarlyBeanReference(substitute, beanName));
    }
    return substitute;
  }

  /** Spring then replaces the target with the early proxy itself. */
  private final class TargetRestorer implements BeanPostProcessor {

    @Override
    @SuppressWarnings("ReferenceEquality") // A proxy may equal its target.
    public Object postProcessAfterInitialization(Object bean, @Nullable String beanName) {
      EarlyProxy early = beanName == null ? null : earlyProxies.remove(beanName);
      if (early == null || early.substitute() != bean) {
        return bean;
      }
      if (bean != early.proxy() && bean instanceof ApplicationListener<?> listener) {
        // Spring also finds the proxy by name, and would deliver each event to both.
        context.removeApplicationListener(listener);
        context.addApplicationListener((ApplicationListener<?>) early.proxy());
      }
      return early.target();
    }
  }
}
