package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** A lock that is released before the enclosing transaction commits causes one warning. */
class OpenTransactionsTest {

  @Configuration(proxyBeanMethods = false)
  @EnableTransactionManagement
  static class Transactions {
    @Bean
    NoOpTransactionManager transactionManager() {
      return new NoOpTransactionManager();
    }
  }

  /** A transaction manager without a database. */
  static class NoOpTransactionManager extends AbstractPlatformTransactionManager {
    private static final long serialVersionUID = 1L;

    @Override
    protected Object doGetTransaction() {
      return this;
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {}

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  static class Outer {
    private final Inner inner;

    Outer(Inner inner) {
      this.inner = inner;
    }

    @Transactional
    public void callInner() {
      inner.joins();
      inner.joins();
      inner.requiresNew();
    }
  }

  static class Inner {
    @Locked("joins")
    @Transactional
    public void joins() {}

    @Locked("apart")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void requiresNew() {}

    @Locked("alone")
    @Transactional
    public void withoutOuterTransaction() {}
  }

  @Test
  void lockInsideTheCallersTransaction_logsOneWarning() {
    try (Warnings warnings = new Warnings("intercept.OpenTransactions");
        var context =
            TestApplication.start(
                "memory://OpenTransactions", Transactions.class, Outer.class, Inner.class)) {
      context.getBean(Inner.class).withoutOuterTransaction();
      context.getBean(Outer.class).callInner();
      assertThat(warnings.texts())
          .singleElement()
          .asString()
          .startsWith("Inner.joins() is called within");
    }
  }
}
