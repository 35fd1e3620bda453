package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the rules for fenced locks with JDBC and JPA. */
class FencedLockTest {

  static final class FinalDataSource extends DelegatingDataSource {
    FinalDataSource(DataSource target) {
      super(target);
    }
  }

  @Nested
  class Jdbc extends FencedLockContract {
    Jdbc() {
      context.registerBean(
          "unproxied",
          FinalDataSource.class,
          () -> new FinalDataSource(outside.getDataSource()),
          bean -> bean.setAutowireCandidate(false));
    }

    @Test
    void dataSourceWithoutProxyOrManager_isFenced() {
      var own = new JdbcTemplate(context.getBean("unproxied", FinalDataSource.class));
      Runnable write = () -> own.update("UPDATE account SET balance = balance + 1");

      assertStores(2, under("a", write), write);
      assertRolledBack(under("a", losing("a"), write));
    }

    @Test
    void writeInACallback_isCommittedBeforeItsUnlock() {
      assertStores(1, transaction(afterCommit(under("a", deposit))));
      assertStores(1, transaction(afterCompletion(under("a", deposit))));
      assertStores(2, locking("a"), transaction(deposit, unlocking("a"), afterCommit(deposit)));
    }

    /** An after-commit listener whose service is {@code @Transactional}. */
    @Test
    void writeThatJoinsTheCompletedTransaction_isCommitted() {
      UnaryOperator<Runnable> joining =
          work -> () -> template(Propagation.REQUIRED).executeWithoutResult(it -> work.run());

      assertStores(1, transaction(afterCompletion(under("a", joining.apply(deposit)))));
      assertStores(1, transaction(afterCompletion(joining.apply(under("a", deposit)))));
    }

    @Test
    void transactionOfAManagerThatIsNoBean_isFenced() {
      var own = new TransactionTemplate(new DataSourceTransactionManager(jdbc.getDataSource()));
      Runnable work = steps(deposit, unlocking("a"));

      assertStores(1, locking("a"), () -> own.executeWithoutResult(it -> work.run()));
      locking("a").run();
      assertRolledBack(() -> own.executeWithoutResult(it -> steps(work, overtaking("a")).run()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void uncommittedWrite_cannotBeCommittedAfterTheHold(boolean lost) throws SQLException {
      try (Connection connection = jdbc.getDataSource().getConnection()) {
        connection.setAutoCommit(false);
        var own = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
        Runnable write = () -> own.update("UPDATE account SET balance = 1");

        if (lost) {
          under("a", write, losing("a")).run();
          assertThatThrownBy(connection::commit).isInstanceOf(FencedRollbackException.class);
        } else {
          failing(LockedDeclarationException.class, under("a", write)).run();
          connection.commit();
        }
      }
      assertThat(committed()).isZero();
    }
  }

  @Nested
  class Jpa extends FencedLockContract {
    @Override
    Setup setup() {
      return Setup.JPA;
    }

    @Test
    void entityOfAnOpenView_isRefreshed_afterTheTokenIsRecorded() {
      Runnable othersDeposit = () -> outside.update("UPDATE account SET balance = balance + 1");

      assertStores(2, () -> inView(this::read, othersDeposit, under("a", transaction(deposit))));
      assertRolledBack(
          () -> inView(this::read, overtaking("a"), under("a", LockFixture::mustNotRun)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"statement", "stale token", "reentry", "unlock", "own exception"})
    void entityThatWasChangedUnderALostLock_isNotFlushedLater(String failure) {
      Runnable stale = steps(deposit, losing("a"));
      Runnable work =
          switch (failure) {
            case "statement" -> under("a", stale, this::depositWithSql);
            case "stale token" -> under("a", deposit, overtaking("a"), this::depositWithSql);
            case "reentry" -> under("a", stale, under("a"));
            case "unlock" -> steps(locking("a"), stale, unlocking("a"));
            default -> under("a", stale, LockFixture::failWork);
          };

      assertStores(0, () -> inView(failing(RuntimeException.class, work), transaction()));
    }

    @Test
    void openViewOfAnExcludedCaller_isNotUsedUnderTheLock_afterItsTransaction() {
      Runnable work = steps(unjoinable(false, locking("a")), transaction(deposit));

      Runnable refused = () -> assertThatThrownBy(work::run).hasMessageContaining("READ_COMMITTED");

      assertStores(0, () -> inView(refused, unlocking("a"), transaction()));
    }

    @Test
    void changeFromBeforeTheLock_isNoWorkUnderIt() {
      assertStores(1, unjoinable(false, deposit, under("a", transaction())));
    }

    @Test
    void leaseThatEndsDuringTheRefresh_makesTryLockFalse_andTheCallerCommits() {
      Runnable attempt =
          () -> {
            interceptions.onNext(
                "prepareStatement",
                call -> {
                  lose("a");
                  return call.proceed();
                });
            assertThat(fenced("a").tryLock()).isFalse();
          };

      assertStores(1, transaction(this::read, attempt, deposit));
      assertStores(1, () -> inView(this::read, transaction(attempt, deposit)));
      assertStores(1, () -> inView(this::read, attempt, transaction(deposit)));
      assertStores(2, transaction(under("b", deposit), attempt, under("a", deposit)));
    }

    @Test
    void unchangedEntity_staysManagedAfterALoss() {
      inView(() -> {
        Account account = account();
        assertRolledBack(under("a", losing("a"), this::depositWithSql));
        assertStores(1, transaction(() -> account.balance++));
      });
    }

    @Test
    void lossDuringTheFlush_rollsBack() {
      Runnable flushLoses = () -> account().onFlush = losing("a");

      assertRolledBack(under("a", transaction(deposit, flushLoses)));
      assertRolledBack(transaction(under("a", deposit, flushLoses)));
    }
  }

  @Nested
  class WithoutProxy extends GetLockFixture {
    @Override
    Setup setup() {
      return Setup.JDBC_WITHOUT_BEAN;
    }

    @Test
    void fencedLock_isRefused_andThePlainOneIsNot() {
      assertThatThrownBy(get("a").fenced()::lock)
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("proxy");

      FencedLockFixture.under(get("a"), transaction(this::deposit)).run();
      assertThat(committed()).isOne();
    }
  }
}
