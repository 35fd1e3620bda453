package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the rules for fenced calls on each way in which Holdfast reaches a connection. */
class FencedCallTest {
  @Nested
  class Jdbc extends FencedCallContract {
    Jdbc() {
      super(Setup.JDBC);
      context.registerBean(
          "unsupported",
          TransactionManager.class,
          () -> {
            var unsynchronized = new JdbcTransactionManager(outside.getDataSource());
            unsynchronized.setTransactionSynchronization(
                JdbcTransactionManager.SYNCHRONIZATION_NEVER);
            return unsynchronized;
          },
          bean -> bean.setAutowireCandidate(false));
      context.registerBean(JdbcTemplate.class, () -> new JdbcTemplate(outside.getDataSource()));
    }

    @Test
    void managerThatCannotBeFenced_isRefused() {
      var unsupported =
          new TransactionTemplate(context.getBean("unsupported", PlatformTransactionManager.class));

      assertRefused(fenced(() -> unsupported.executeWithoutResult(status -> mustNotRun())));
    }

    @Test
    void templateBeanWithItsOwnDataSource_isFenced() {
      overtake("a");

      assertRolledBack(
          fenced(
              () -> context.getBean(JdbcTemplate.class).update("UPDATE account SET balance = 1")));
    }

    @Test
    void connectionForANamedUser_isFenced() throws Exception {
      overtake("a");
      try (Connection connection =
          context.getBean(JdbcTemplate.class).getDataSource().getConnection("", "")) {
        var own = new JdbcTemplate(new SingleConnectionDataSource(connection, true));

        assertRolledBack(fenced(() -> own.update("UPDATE account SET balance = 1")));
      }
    }

    /** Lazy loading reads in this way. */
    @Test
    void staleToken_doesNotReadThroughTheCallersSuspendedTransaction() {
      overtake("a");
      Runnable caller =
          () -> {
            Connection connection = DataSourceUtils.getConnection(jdbc.getDataSource());
            var callers = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
            service.suspending(steps(() -> callers.queryForList(BALANCE), LockFixture::mustNotRun));
          };

      assertRolledBack(transaction(this::read, caller));
    }

    @Test
    void managerWhoseDataSourceWasReplaced_isRefused() {
      ((JdbcTransactionManager) manager).setDataSource(pool);
      try {
        assertRefused(() -> service.transactional(LockFixture::mustNotRun));
      } finally {
        ((JdbcTransactionManager) manager).setDataSource(jdbc.getDataSource());
      }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void uncommittedWrite_cannotBeCommittedAfterTheCall(boolean fails) throws Exception {
      try (Connection connection = jdbc.getDataSource().getConnection()) {
        connection.setAutoCommit(false);
        var own = new JdbcTemplate(new SingleConnectionDataSource(connection, true));

        caught(
                fenced(
                    () -> own.update("UPDATE account SET balance = 1"),
                    fails ? LockFixture::failWork : () -> {}))
            .run();
        connection.commit();
      }

      assertThat(committed()).isZero();
    }

    @Test
    void callInACompletionCallback_commitsUnderItsLock_unlessItFails() {
      AtomicInteger afterCall = new AtomicInteger();

      transaction(afterCompletion(steps(fenced(this::deposit), () -> afterCall.set(committed()))))
          .run();
      transaction(afterCompletion(caught(fenced(this::deposit, this::loseLock)))).run();
      transaction(afterCompletion(caught(fenced(this::deposit, LockFixture::failWork)))).run();

      assertThat(afterCall).hasValue(1);
      assertThat(committed()).isOne();
    }
  }

  @Nested
  class JdbcWithoutBean extends FencedCallContract {
    JdbcWithoutBean() {
      super(Setup.JDBC_WITHOUT_BEAN);
    }

    @Test
    void workThatEscapedTheCheck_failsTheCall() {
      Runnable unchecked =
          () -> template(Propagation.NOT_SUPPORTED).executeWithoutResult(status -> read());

      assertRefused(() -> service.transactional(steps(unchecked, this::deposit)));
    }
  }

  abstract static class JpaContract extends FencedCallContract {
    JpaContract(Setup setup) {
      super(setup);
    }

    @Test
    void lossDuringTheLastFlush_rollsBack() {
      assertRolledBack(() ->
          service.transactional(steps(this::deposit, () -> account().onFlush = this::loseLock)));
    }

    @Test
    void checkThatFailsBeforeTheCommit_rollsBack() {
      Runnable breakCheck =
          () -> interceptions.failNext("prepareStatement", new SQLException("no answer"));

      assertFails(
          RuntimeException.class,
          0,
          () -> service.transactional(steps(this::deposit, entities::flush, breakCheck)));
    }

    @Test
    void staleToken_doesNotReadThroughAnOpenView() {
      overtake("a");

      assertRolledBack(() -> inView(this::read, fenced(this::read, LockFixture::mustNotRun)));
    }

    @Test
    void callThatWouldJoinACompletedTransaction_isRefused() {
      AtomicReference<Throwable> thrown = new AtomicReference<>();
      Runnable callback =
          () -> thrown.set(catchThrowable(() -> service.transactional(LockFixture::mustNotRun)));

      transaction(afterCompletion(callback)).run();

      assertThat(thrown.get()).isInstanceOf(LockedDeclarationException.class);
    }
  }

  @Nested
  class Jpa extends JpaContract {
    Jpa() {
      super(Setup.JPA);
    }

    @Test
    void providerThatDoesNotUseTheManagersDataSource_isRefused() {
      JpaTransactionManager jpa = (JpaTransactionManager) manager;
      try (EntityManagerFactory unobserved = createFactory(pool)) {
        jpa.setEntityManagerFactory(unobserved);
        assertRefused(() -> service.transactional(LockFixture::mustNotRun));
      } finally {
        jpa.setEntityManagerFactory(factory);
      }
    }

    @Test
    void lossDuringTheLastFlushOfAJoinedTransaction_rollsBack() {
      HoldfastTemplate.Call joining = lock("a").fenced().release(Locked.Release.AFTER_TRANSACTION);
      Runnable work =
          () -> {
            Lease lease = lease();
            deposit();
            account().onFlush = () -> lose(lease);
          };

      assertRolledBack(transaction(() -> joining.run(work)));
    }
  }

  @Nested
  class JpaWithoutBean extends JpaContract {
    JpaWithoutBean() {
      super(Setup.JPA_WITHOUT_BEAN);
    }

    @Test
    void callersTransactionWhoseReadsWereNotSeen_isNotJoined() {
      HoldfastTemplate.Call joining = lock("a").fenced().release(Locked.Release.AFTER_TRANSACTION);

      assertRefused(transaction(this::read, () -> joining.run(LockFixture::mustNotRun)));
    }
  }
}
