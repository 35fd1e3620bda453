package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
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
      inner.joins().join();
      inner.joins().join();
      inner.requiresNew();
    }
  }

  static class Inner {
    @Locked("joins")
    @Transactional
    public CompletableFuture<Void> joins() {
      return CompletableFuture.completedFuture(null);
    }

    @Locked("apart")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void requiresNew() {}

    @Locked(name = "kept", release = Locked.Release.AFTER_TRANSACTION)
    public void kept() {}

    @Locked("alone")
    @Transactional
    public void withoutOuterTransaction() {}
  }

  private static void assertOneWarning() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context =
            TestApplication.start(
                "memory://OpenTransactions", Transactions.class, Outer.class, Inner.class)) {
      context.getBean(Inner.class).withoutOuterTransaction();
      context.getBean(Outer.class).callInner();
      assertThat(warnings.messages())
          .singleElement()
          .asString()
          .startsWith("Inner.joins() is called within");
    }
  }

  @Test
  void asynchronousCallInsideTheCallersTransaction_logsOneWarningInEachContext() {
    assertOneWarning();
    assertOneWarning();
  }

  /** Turns off the warnings about proxies. */
  static class Quiet {
    @Bean
    static LockedSettings settings() {
      return new LockedSettings(
          "", Duration.ZERO, LockedSettings.DEFAULT_ORDER, false, Duration.ZERO);
    }
  }

  static class RepeatableRead {
    private final Inner inner;

    RepeatableRead(Inner inner) {
      this.inner = inner;
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void callInner() {
      inner.kept();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableTransactionManagement(order = 0)
  static class TransactionsFirst {}

  static class SelfCaller {
    @Locked("self")
    public void callee() {}

    @Locked("self")
    public void caller() {
      callee();
    }
  }

  @Test
  void warningsAboutProxiesTurnedOff_lostUpdatesAreStillReported() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context =
            TestApplication.start(
                "memory://OpenTransactions",
                Transactions.class,
                Quiet.class,
                Outer.class,
                RepeatableRead.class,
                Inner.class,
                SelfCaller.class)) {
      context.getBean(Outer.class).callInner();
      context.getBean(RepeatableRead.class).callInner();
      assertThat(warnings.messages())
          .satisfiesExactly(
              it -> assertThat(it).startsWith("Inner.joins() is called within"),
              it -> assertThat(it).startsWith("Inner.kept() acquires a lock inside"));
    }
  }

  @Test
  void warningsAboutProxiesTurnedOff_wrongAdviceOrderIsStillReported() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring")) {
      TestApplication.start(
              "memory://OpenTransactions",
              TransactionsFirst.class,
              NoOpTransactionManager.class,
              Quiet.class,
              Inner.class)
          .close();
      assertThat(warnings.messages())
          .singleElement()
          .asString()
          .contains("begin before their locks");
    }
  }
}
