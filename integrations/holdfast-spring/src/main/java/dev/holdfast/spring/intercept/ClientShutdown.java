package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/**
 * Shuts a {@link LockClient} bean down gracefully just before Spring closes it, because closing
 * alone would release locks that are still in use. This runs after dependent beans are destroyed,
 * so their destroy methods can still acquire and release locks.
 */
public final class ClientShutdown implements DestructionAwareBeanPostProcessor {

  private final ConfigurableListableBeanFactory factory;
  private final GuardedCalls calls;

  /**
   * Applies to every client that the factory closes.
   *
   * @param factory provides the bean definitions
   * @param calls provides the remaining shutdown timeout
   */
  public ClientShutdown(ConfigurableListableBeanFactory factory, GuardedCalls calls) {
    this.factory = factory;
    this.calls = calls;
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
