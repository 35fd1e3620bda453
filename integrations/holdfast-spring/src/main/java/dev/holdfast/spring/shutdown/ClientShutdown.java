package dev.holdfast.spring.shutdown;

import dev.holdfast.CredentialsSupplier;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.spring.declaration.LockedMethods;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.util.ClassUtils;

/**
 * Shuts a {@link LockClient} bean down just before Spring closes it, so that it waits only for the
 * rest of the shutdown timeout. Also orders the destruction of beans, so that this happens after
 * the work that Spring waits for, and before the database is closed.
 *
 * @param factory provides the bean definitions; this applies to every client that it closes
 * @param calls provides the remaining shutdown timeout
 * @param onClosing runs before any bean is destroyed
 */
public record ClientShutdown(
    ConfigurableListableBeanFactory factory,
    GuardedCalls calls,
    Predicate<Advisor> isLockAdvisor,
    Runnable onClosing)
    implements DestructionAwareBeanPostProcessor, ApplicationListener<ContextClosedEvent> {

  /** The types of the beans that a client or its last holders use. Some are optional. */
  private static final List<String> NEEDED_BY_CLIENTS =
      List.of(
          "javax.sql.DataSource",
          "jakarta.persistence.EntityManagerFactory",
          CredentialsSupplier.class.getName(),
          LockListener.class.getName());

  /**
   * Adds the dependencies that Spring cannot see: neither a {@code @Locked} bean nor the executor
   * that runs it has the client injected. In a conflict, the earlier of these rules wins.
   */
  @Override
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public void onApplicationEvent(ContextClosedEvent event) {
    if (event.getApplicationContext().getAutowireCapableBeanFactory() != factory) {
      return;
    }
    calls.closing = true;
    onClosing.run();
    List<String> newestFirst = List.of(factory.getSingletonNames()).reversed();
    for (String client : namesOf(LockClient.class)) {
      newestFirst.stream().filter(this::runsTasks).forEach(it -> destroyInOrder(it, client));
      for (String type : NEEDED_BY_CLIENTS) {
        if (ClassUtils.isPresent(type, factory.getBeanClassLoader())) {
          namesOf(ClassUtils.resolveClassName(type, factory.getBeanClassLoader()))
              .forEach(it -> destroyInOrder(client, it));
        }
      }
      newestFirst.stream().filter(this::mayLockLate).forEach(it -> destroyInOrder(it, client));
    }
  }

  /** With an asynchronous multicaster, the event could arrive after the beans are destroyed. */
  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  private List<String> namesOf(Class<?> type) {
    return List.of(factory.getBeanNamesForType(type, false, false));
  }

  /**
   * Executors, and other sources of work such as Quartz, can wait for it when they are destroyed.
   */
  private boolean runsTasks(String name) {
    Object bean = factory.getSingleton(name);
    return bean instanceof Executor
        || bean instanceof TaskScheduler
        || (bean instanceof SmartLifecycle source && source.getPhase() > GuardedCalls.PHASE);
  }

  /**
   * Whether the bean is the template, or has {@code @Locked} or {@code @PreDestroy} methods. Spring
   * destroys the beans that depend on it even earlier, which covers their destroy methods too.
   */
  private boolean mayLockLate(String name) {
    return name.equals(LockedMethods.TEMPLATE)
        || (factory.getSingleton(name) instanceof Advised proxy
            && Stream.of(proxy.getAdvisors()).anyMatch(isLockAdvisor))
        || (factory.containsBeanDefinition(name)
            && factory.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
            && !definition.getExternallyManagedDestroyMethods().isEmpty());
  }

  /** Does nothing if the second bean depends on the first, directly or not. */
  private void destroyInOrder(String first, String second) {
    if (!dependsOn(second, first, new HashSet<>())) {
      factory.registerDependentBean(second, first);
    }
  }

  private boolean dependsOn(String bean, String other, Set<String> seen) {
    return bean.equals(other)
        || (seen.add(bean)
            && Stream.of(factory.getDependenciesForBean(bean))
                .anyMatch(next -> dependsOn(next, other, seen)));
  }

  @Override
  public boolean requiresDestruction(Object bean) {
    return bean instanceof LockClient;
  }

  @Override
  public void postProcessBeforeDestruction(Object bean, String name) {
    if (bean instanceof LockClient client && closedBySpring(name)) {
      client.shutdown(calls.timeoutLeft());
    }
  }

  /**
   * Whether Spring closes the client. A client with {@code destroyMethod = ""} outlives the
   * context, so it must not be shut down.
   */
  private boolean closedBySpring(String name) {
    String method =
        factory.containsBeanDefinition(name)
            ? factory.getMergedBeanDefinition(name).getDestroyMethodName()
            : "";
    return method == null
        || method.equals("close")
        || method.equals(AbstractBeanDefinition.INFER_METHOD);
  }
}
