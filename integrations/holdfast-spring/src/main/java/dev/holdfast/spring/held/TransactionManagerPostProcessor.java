package dev.holdfast.spring.held;

import dev.holdfast.spring.fence.FencedManager;
import dev.holdfast.spring.support.ThreadTransaction;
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
      Object bean = singletons.getSingleton(name);
      if (bean != null) {
        addListener(bean);
      }
    }
  }

  private void addListener(Object bean) {
    if (ThreadTransaction.SPRING_TX_PRESENT) {
      TransactionListener.addTo(bean);
    }
  }
}
