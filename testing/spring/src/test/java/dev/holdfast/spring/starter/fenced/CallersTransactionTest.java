package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

class CallersTransactionTest {

  /** One caller and a pool of one model ten waiters and a pool of ten. */
  @Test
  @Tag("slow")
  void requiresNew_failsWhereCallersHoldThePool_butJoiningSucceeds() {
    try (Bank bank =
        new Bank.Setup(Database.H2.create(), Access.JDBC)
            .with("spring.datasource.hikari.maximum-pool-size=1")
            // A running pool would take up to 30 s to apply a new timeout.
            .with("spring.datasource.hikari.connection-timeout=3000")
            .start()) {
      JoiningCalls calls = bank.context.getBean(JoiningCalls.class);
      String id = bank.openAccount();
      bank.transaction(() -> {
        assertThatThrownBy(() -> calls.requiresNew(id, () -> bank.deposit(id, 1)))
            .isInstanceOf(CannotCreateTransactionException.class);
        calls.fenced(id, () -> bank.deposit(id, 10));
      });
      assertThat(bank.committedBalance(id)).isEqualTo(10);
    }
  }

  @Test
  @Tag("slow")
  void jpaWithoutAProxy_isRefused() {
    try (Bank bank = new Bank.Setup(Database.H2.create(), Access.JPA).manuallyWired(true).start()) {
      JoiningCalls calls = bank.context.getBean(JoiningCalls.class);
      assertThatThrownBy(() -> bank.transaction(() -> calls.fenced("a", () -> {})))
          .hasMessageContaining("has no proxy");
    }
  }

  @Test
  @Tag("slow")
  void commitCallback_keepsItsLock_alsoIfTheManagerIsNoBean() {
    try (Bank bank = new Bank.Setup(Database.H2.create(), Access.JDBC).start()) {
      JoiningCalls calls = bank.context.getBean(JoiningCalls.class);
      String id = bank.openAccount();
      DistributedLock lock = bank.context.getBean(LockClient.class).lock(id);
      List<Boolean> locked = new ArrayList<>();
      Runnable work =
          () ->
              TransactionSynchronizationManager.registerSynchronization(
                  new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int status) {
                      calls.unfenced(id, () -> bank.add(id, 1));
                      locked.add(lock.isLocked());
                    }
                  });

      bank.transaction(work);
      new TransactionTemplate(new JdbcTransactionManager(bank.jdbc.getDataSource()))
          .executeWithoutResult(status -> work.run());

      assertThat(locked).containsExactly(true, true);
      assertThat(lock.isLocked()).isFalse();
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }

  @Test
  @Tag("slow")
  void loopOverManyLocks_checksEachLeaseABoundedNumberOfTimes() {
    int locks = 500;
    AtomicInteger checks = new AtomicInteger();
    MethodInterceptor count =
        new MethodInterceptor() {
          @Override
          public Object invoke(MethodInvocation call) throws Throwable {
            if (call.getMethod().getName().equals("requireRemaining")) {
              checks.incrementAndGet();
            }
            Class<?> type = call.getMethod().getReturnType();
            Object result = call.proceed();
            return type == DistributedLock.class || type == Lease.class
                ? decorate(type, result, this)
                : result;
          }
        };
    BeanPostProcessor counting =
        new BeanPostProcessor() {
          @Override
          public Object postProcessAfterInitialization(Object bean, String name) {
            return bean instanceof LockClient ? decorate(LockClient.class, bean, count) : bean;
          }
        };
    try (Bank bank =
        new Bank.Setup(Database.H2.create(), Access.JDBC)
            .initializer(app -> app.getBeanFactory().addBeanPostProcessor(counting))
            .start()) {
      JoiningCalls calls = bank.context.getBean(JoiningCalls.class);
      String id = bank.openAccount();

      bank.transaction(() -> {
        for (int i = 0; i < locks; i++) {
          String item = "item" + i;
          calls.fenced(id, () -> calls.fenced(item, () -> bank.add(id, 1)));
        }
      });

      assertThat(bank.committedBalance(id)).isEqualTo(locks);
      assertThat(checks).hasValueBetween(locks, 40 * locks);
    }
  }

  private static Object decorate(Class<?> type, Object target, MethodInterceptor advice) {
    ProxyFactory factory = new ProxyFactory(type, advice);
    factory.setTarget(target);
    return factory.getProxy();
  }

  @Nested
  class PostgresqlJdbc extends CallersTransactionContract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC, Store.MEMORY);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJpaInSqlStore extends CallersTransactionContract {
    PostgresqlJpaInSqlStore() {
      super(Database.POSTGRESQL, Access.JPA, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MariadbJpa extends CallersTransactionContract {
    MariadbJpa() {
      super(Database.MARIADB, Access.JPA, Store.MEMORY);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJdbcInSqlStore extends CallersTransactionContract {
    MariadbJdbcInSqlStore() {
      super(Database.MARIADB, Access.JDBC, Store.SQL);
    }
  }

  @Nested
  @Tag("slow")
  class MysqlJpa extends CallersTransactionContract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA, Store.MEMORY);
    }
  }

  @Nested
  @Tag("full")
  class MysqlJdbcInSqlStore extends CallersTransactionContract {
    MysqlJdbcInSqlStore() {
      super(Database.MYSQL, Access.JDBC, Store.SQL);
    }
  }
}
