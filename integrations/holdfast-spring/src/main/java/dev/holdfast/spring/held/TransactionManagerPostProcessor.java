package dev.holdfast.spring.held;

import dev.holdfast.spring.fence.FencedManager;
import dev.holdfast.spring.support.ThreadTransaction;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/** Gives each transaction manager its {@link TransactionListener}. Stateless. */
public record TransactionManagerPostProcessor(SingletonBeanRegistry singletons)
    implements BeanPostProcessor, SmartInitializingSingleton {

  /** Needs spring-tx. */
  public static FencedManager.Slots slots() {
    return TransactionListener::slotOf;
  }

  /** Also sees the product of a {@code FactoryBean}. */
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    addListener(bean);
    return bean;
  }

  /** Covers managers that no post-processor has seen, and listeners that other beans have set. */
  @Override
  public void afterSingletonsInstantiated() {
    for (String name : singletons.getSingletonNames()) {
      addListener(singletons.getSingleton(name));
    }
  }

  private void addListener(@Nullable Object bean) {
    if (bean != null && ThreadTransaction.SPRING_TX_PRESENT) {
      TransactionListener.addTo(bean);
    }
  }
}
