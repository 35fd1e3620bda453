package dev.holdfast.spring.held;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.store.support.CallerObserver;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/**
 * Reports a client bean's locks that the application itself releases before its commit. Stateless.
 */
public record EarlyReleases(Reporter reporter)
    implements BeanFactoryAware, BeanPostProcessor, CallerObserver {

  /** Finds the clients that no post-processor will see. */
  @Override
  public void setBeanFactory(BeanFactory beans) {
    if (beans instanceof SingletonBeanRegistry registry) {
      for (String name : registry.getSingletonNames()) {
        if (registry.getSingleton(name) instanceof Source client) {
          client.setCallerObserver(this);
        }
      }
    }
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof Source client) {
      client.setCallerObserver(this);
    }
    return bean;
  }

  @Override
  public boolean observeThread() {
    return OpenTransactions.observe(reporter);
  }

  @Override
  public void onRelease(long acquiredNanos, boolean byUnlock) {
    String calls = byUnlock ? "lock and unlock" : "acquire and close";
    Caller.ofRelease()
        .ifPresent(caller ->
            TransactionFindings.onRelease(reporter, acquiredNanos, caller.place(), calls));
  }
}
