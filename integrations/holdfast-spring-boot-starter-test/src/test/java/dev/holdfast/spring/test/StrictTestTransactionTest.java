package dev.holdfast.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Strict mode ignores a test's own transaction, even without Boot and the test starter's beans. */
@SpringJUnitConfig(StrictTestTransactionTest.Application.class)
@TestPropertySource(properties = "holdfast.spring.strict=true")
@Transactional(isolation = Isolation.REPEATABLE_READ)
class StrictTestTransactionTest {
  @EnableLocked
  @EnableTransactionManagement
  @Import(Orders.class)
  static class Application {
    @Bean
    LockClient locks() {
      return LockClient.connect("memory://" + UUID.randomUUID());
    }

    @Bean
    JdbcTransactionManager transactionManager() {
      return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    }
  }

  static class Orders {
    @Locked("a")
    public void pay() {}

    @Locked(name = "kept", release = Locked.Release.AFTER_TRANSACTION)
    public void keep() {}

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void separately(Runnable work) {
      work.run();
    }
  }

  @Autowired Orders orders;
  @Autowired LockClient locks;
  @Autowired HoldfastTemplate holdfast;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void testsTransaction_endsWithoutAFailure(boolean commit) throws InterruptedException {
    orders.pay();
    orders.keep();
    locks.lock("a").acquire().close();
    holdfast.lock("a").run(() -> {});
    if (commit) {
      TestTransaction.flagForCommit();
    }
    TestTransaction.end();
    assertThat(locks.list("*")).isEmpty();
  }

  @Test
  void applicationsTransactionInsideIt_stillFails() {
    Runnable earlyUnlock =
        () -> {
          DistributedLock lock = locks.lock("a");
          lock.lock();
          try {
            orders.keep();
          } finally {
            lock.unlock();
          }
        };

    assertThatThrownBy(() -> orders.separately(earlyUnlock))
        .hasMessageContaining("holdfast.spring.strict");
  }
}
