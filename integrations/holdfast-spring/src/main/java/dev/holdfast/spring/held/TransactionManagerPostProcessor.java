package dev.holdfast.spring.held;

import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Adds a listener to JDBC transaction managers, so that a lock acquired in a commit callback can be
 * held until the callback's writes are committed. Stateless.
 */
public final class TransactionManagerPostProcessor implements BeanPostProcessor {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (OpenTransactions.SPRING_JDBC_PRESENT) {
      CompletingTransaction.track(bean);
    }
    return bean;
  }
}
