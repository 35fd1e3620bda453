package dev.holdfast.spring.held;

import dev.holdfast.spring.support.ThreadTransaction;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Adds listeners to transaction managers. One checks the kept locks just before a commit. The other
 * holds a lock from a JDBC commit callback until the callback's writes are committed. Stateless.
 */
public final class TransactionManagerPostProcessor implements BeanPostProcessor {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (OpenTransactions.SPRING_JDBC_PRESENT) {
      CompletingTransaction.track(bean);
    }
    if (ThreadTransaction.SPRING_TX_PRESENT) {
      CommitListener.addTo(bean);
    }
    return bean;
  }
}
