package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Recover;
import org.springframework.retry.annotation.Retryable;
import org.springframework.retry.backoff.Sleeper;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Spring Retry's {@code @Retryable} on {@code @Locked} methods. */
class SpringRetryTest {

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring.report");

  private Runnable betweenAttempts = () -> {};

  @EnableRetry
  static class Retries {}

  @EnableRetry(order = Integer.MAX_VALUE - 5)
  static class RetriesWithOwnOrder {}

  @EnableTransactionManagement
  static class Database {
    @Bean
    DataSource dataSource() {
      return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Bean
    JdbcTransactionManager transactionManager(DataSource dataSource) {
      return new JdbcTransactionManager(dataSource);
    }
  }

  static class Orders {
    @Retryable(retryFor = LockNotAcquiredException.class)
    @Locked(name = "order", waitFor = "0")
    public String pay() {
      return "paid under " + Locks.currentLease().orElseThrow().name();
    }
  }

  static class CircularOrders extends Orders {
    @Autowired
    public void setSelf(CircularOrders self) {}
  }

  static class RecoveringOrders extends Orders {
    @Recover
    public String giveUp(LockNotAcquiredException busy) {
      return "gave up";
    }
  }

  static class Accounts {
    @Retryable(retryFor = FencedRollbackException.class)
    @Locked(name = "account", fenced = true)
    @Transactional
    public void update(Consumer<Lease> work) {
      work.accept(Locks.currentLease().orElseThrow());
    }
  }

  static class Job {
    @Retryable
    @Locked(name = "job", atLeast = "1h", waitFor = "0")
    public void run(Runnable work) {
      work.run();
    }
  }

  static class Payments {
    @Retryable
    @Locked("payment")
    public void pay(Runnable work) {
      work.run();
    }
  }

  static class PaymentsForAnyException extends Payments {
    @SuppressWarnings("deprecation") // Applications still write this form.
    @Retryable(Exception.class)
    @Override
    public void pay(Runnable work) {
      work.run();
    }
  }

  static class PaymentsExceptLosses extends Payments {
    @Retryable(noRetryFor = LockLostException.class)
    @Override
    public void pay(Runnable work) {
      work.run();
    }
  }

  static class IdempotentPayments extends Payments {
    @Retryable(retryFor = {Exception.class, LockLostException.class})
    @Override
    public void pay(Runnable work) {
      work.run();
    }
  }

  static class Shipments {
    @Retryable(retryFor = IllegalStateException.class)
    @Locked("shipment")
    public boolean ship() {
      throw new IllegalStateException("no carrier");
    }

    @Recover
    public boolean cancel(IllegalStateException failure) {
      return Locks.currentLease().isPresent();
    }
  }

  @Test
  void recoveryFromOtherFailures_staysUnderTheLock() {
    runner()
        .withBean(Shipments.class)
        .run(context -> assertThat(context.getBean(Shipments.class).ship()).isTrue());
    assertThat(log.lines()).singleElement().asString().contains("Shipments.ship", "@Recover");
  }

  @ParameterizedTest
  @ValueSource(classes = {Payments.class, PaymentsForAnyException.class})
  void catchAllPolicy_doesNotRepeatWorkThatHasSucceeded(Class<? extends Payments> bean) {
    assertThat(payAndLoseTheFirstLease(bean)).containsExactly("paid", "lost");
    assertThat(log.lines()).singleElement().asString().contains(".pay", "retryFor");
  }

  @Test
  void policyThatNamesTheLoss_isFollowed() {
    assertThat(payAndLoseTheFirstLease(PaymentsExceptLosses.class)).containsExactly("paid", "lost");
    assertThat(payAndLoseTheFirstLease(IdempotentPayments.class)).containsExactly("paid", "paid");
    assertThat(log.lines()).isEmpty();
  }

  private List<String> payAndLoseTheFirstLease(Class<? extends Payments> bean) {
    List<String> events = new ArrayList<>();
    runner()
        .withBean(bean)
        .run(context -> {
          Runnable work =
              () -> {
                events.add("paid");
                if (events.size() == 1) {
                  revoke(context.getBean(LockClient.class), Locks.currentLease().orElseThrow());
                }
              };
          try {
            context.getBean(bean).pay(work);
          } catch (LockLostException lost) {
            events.add("lost");
          }
        });
    return events;
  }

  @Test
  void busyLock_isRetried() {
    assertRetriesBusyLock(runner().withBean(Orders.class));
  }

  @Test
  void busyLock_isRetriedInALazyBean() {
    assertRetriesBusyLock(runner().withBean(Orders.class, Orders::new, it -> it.setLazyInit(true)));
  }

  @Test
  void busyLock_isRetriedInABeanWithACircularReference() {
    assertRetriesBusyLock(
        runner().withAllowCircularReferences(true).withBean(CircularOrders.class));
  }

  @Test
  void lockThatStaysBusy_reachesTheRecoveryMethod() {
    runner()
        .withBean(RecoveringOrders.class)
        .run(context -> {
          try (Lease busy = context.getBean(LockClient.class).lock("order").acquire()) {
            assertThat(context.getBean(Orders.class).pay()).isEqualTo("gave up");
          }
        });
  }

  @Test
  void fencedRollback_isRetriedWithANewLease_thatOutlastsItsTransaction() {
    runner()
        .withUserConfiguration(Database.class, Accounts.class)
        .run(context -> {
          JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
          jdbc.execute("CREATE TABLE entry (token BIGINT)");
          List<Long> tokens = new ArrayList<>();
          List<Boolean> heldAfterCommit = new ArrayList<>();
          context
              .getBean(Accounts.class)
              .update(lease -> {
                tokens.add(lease.fencingToken());
                jdbc.update("INSERT INTO entry VALUES (?)", lease.fencingToken());
                afterCommit(() -> heldAfterCommit.add(lease.isHeld()));
                if (tokens.size() == 1) {
                  revoke(context.getBean(LockClient.class), lease);
                }
              });
          assertThat(tokens).hasSize(2).doesNotHaveDuplicates();
          assertThat(jdbc.queryForList("SELECT token FROM entry", Long.class))
              .containsExactly(tokens.get(1));
          assertThat(heldAfterCommit).containsExactly(true);
        });
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void minimumHoldTime_keepsTheAttemptsInsideTheLock_withAWarning() {
    List<Long> tokens = new ArrayList<>();
    Runnable failsOnce =
        () -> {
          tokens.add(Locks.currentLease().orElseThrow().fencingToken());
          if (tokens.size() == 1) {
            throw new IllegalStateException("first attempt");
          }
        };
    runner().withBean(Job.class).run(context -> context.getBean(Job.class).run(failsOnce));
    assertThat(tokens).hasSize(2).containsOnly(tokens.get(0));
    assertThat(log.lines()).singleElement().asString().contains("Job.run", "atLeast");
  }

  @Test
  void explicitOrders_areKept_withAWarning() {
    for (ApplicationContextRunner runner :
        List.of(
            runner(RetriesWithOwnOrder.class),
            runner().withPropertyValues("holdfast.spring.order=0"))) {
      runner
          .withBean(Orders.class)
          .run(context -> {
            try (Lease busy = context.getBean(LockClient.class).lock("order").acquire()) {
              betweenAttempts = busy::close;
              assertThatThrownBy(context.getBean(Orders.class)::pay)
                  .isInstanceOf(LockNotAcquiredException.class);
            }
          });
    }
    assertThat(log.lines())
        .hasSize(2)
        .allSatisfy(line -> assertThat(line).contains("WARNING", "Orders.pay", "@EnableRetry"));
  }

  private void assertRetriesBusyLock(ApplicationContextRunner runner) {
    runner.run(context -> {
      try (Lease busy = context.getBean(LockClient.class).lock("order").acquire()) {
        betweenAttempts = busy::close;
        assertThat(context.getBean(Orders.class).pay()).isEqualTo("paid under order");
      }
    });
    assertThat(log.lines()).isEmpty();
  }

  private ApplicationContextRunner runner() {
    return runner(Retries.class);
  }

  private ApplicationContextRunner runner(Class<?> retries) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
        .withUserConfiguration(retries)
        .withBean(Sleeper.class, () -> millis -> betweenAttempts.run())
        .withPropertyValues("holdfast.url=memory://" + UUID.randomUUID());
  }

  private static void afterCommit(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            action.run();
          }
        });
  }

  private static void revoke(LockClient client, Lease lease) {
    try {
      client.revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    await().until(() -> !lease.isHeld());
  }
}
