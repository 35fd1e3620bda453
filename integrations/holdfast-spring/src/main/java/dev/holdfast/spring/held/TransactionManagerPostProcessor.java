package dev.holdfast.spring.held;

import dev.holdfast.spring.support.ThreadTransaction;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/**
 * Adds listeners to transaction managers. One checks the kept locks just before a commit. The other
 * holds a lock from a JDBC commit callback until the callback's writes are committed. Stateless.
 *
 * @param fencesLocks whether the application can use {@code HoldfastLock.fenced()}
 */
public record TransactionManagerPostProcessor(SingletonBeanRegistry singletons, boolean fencesLocks)
    implements BeanPostProcessor, SmartInitializingSingleton {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (OpenTransactions.SPRING_JDBC_PRESENT) {
      CompletingTransaction.track(bean);
    }
    return bean;
  }

  /** Unlike the method above, this also sees the product of a {@code FactoryBean}. */
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    addCommitListener(bean);
    return bean;
  }

  /** Covers managers that no post-processor has seen, and listeners that other beans have set. */
  @Override
  public void afterSingletonsInstantiated() {
    for (String name : singletons.getSingletonNames()) {
      Object bean = singletons.getSingleton(name);
      if (bean != null) {
        addCommitListener(bean);
      }
    }
  }

  private void addCommitListener(Object bean) {
    if (ThreadTransaction.SPRING_TX_PRESENT) {
      CommitListener.addTo(bean, fencesLocks);
    }
  }
}
