package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** A fenced call commits nothing without its lock, and tells its caller whether it may retry. */
abstract class FencedCallContract extends DatabaseFixture {
  static class Service {
    @Locked(name = "a", fenced = true)
    @Transactional
    public void transactional(Runnable work) {
      work.run();
    }

    @Locked(name = "a", fenced = true)
    public void plain(Runnable work) {
      work.run();
    }

    @Locked(name = "a", fenced = true)
    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    public void suspending(Runnable work) {
      work.run();
    }
  }

  private final Setup setup;
  Service service;

  FencedCallContract(Setup setup) {
    this.setup = setup;
  }

  @BeforeAll
  void startApplication() {
    start(setup, Service.class);
    service = context.getBean(Service.class);
  }

  @AfterEach
  void forgetTokens() {
    outside.update("DELETE FROM " + JdbcGuard.create().table());
  }

  /** Records the token of a later holder, of which the lock client knows nothing. */
  void overtake(String name) {
    outside.execute((Connection connection) -> {
      connection.setAutoCommit(false);
      JdbcGuard.create().check(connection, name, Long.MAX_VALUE / 2);
      connection.commit();
      return null;
    });
  }

  void assertFails(Class<?> type, int balance, Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(type);
    assertThat(committed()).isEqualTo(balance);
  }

  void assertRolledBack(Runnable call) {
    assertFails(FencedRollbackException.class, 0, call);
  }

  void assertRefused(Runnable call) {
    assertFails(LockedDeclarationException.class, 0, call);
  }

  Runnable fenced(Runnable... steps) {
    return () -> service.plain(steps(steps));
  }

  static Runnable caught(Runnable work) {
    return () -> assertThatThrownBy(work::run).isInstanceOf(RuntimeException.class);
  }

  @Test
  void holder_commits_andRecordsItsToken() {
    AtomicLong token = new AtomicLong();

    service.transactional(steps(this::deposit, () -> token.set(lease().fencingToken())));

    OptionalLong accepted =
        outside.execute((Connection it) -> JdbcGuard.create().acceptedToken(it, "a"));
    assertThat(accepted).hasValue(token.get());
    assertThat(committed()).isOne();
  }

  @Test
  void lossBeforeTheCommit_rollsBack() {
    assertRolledBack(() -> service.transactional(steps(this::deposit, this::loseLock)));
  }

  @Test
  void staleToken_neitherReadsNorWrites() {
    overtake("a");

    assertRolledBack(() -> service.transactional(this::deposit));
    assertRolledBack(() -> service.transactional(steps(this::read, LockFixture::mustNotRun)));
    assertRolledBack(fenced(this::depositWithSql));
    assertRolledBack(fenced(this::read, LockFixture::mustNotRun));
    assertRolledBack(transaction(() -> service.suspending(this::depositWithSql)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void staleTokenOfAnyLock_rollsBack(String name) {
    overtake(name);

    assertRolledBack(() -> lock("a", "b").fenced().run(transaction(this::deposit)));
    assertRolledBack(() -> lock("b").fenced().run(() -> service.transactional(this::deposit)));
  }

  @Test
  void callThatReentersAnUnfencedOne_isFenced() {
    overtake("a");

    assertRolledBack(() -> lock("a").run(() -> service.transactional(this::deposit)));
  }

  @Test
  void afterAFailedInnerCall_theOuterOneIsStillFenced() {
    assertRolledBack(
        fenced(
            caught(() -> lock("b").fenced().run(LockFixture::failWork)),
            this::loseLock,
            this::depositWithSql));
  }

  @Test
  void afterARollback_statementsAreStillFenced() {
    assertRolledBack(
        fenced(
            caught(transaction(this::deposit, LockFixture::failWork)),
            this::loseLock,
            this::depositWithSql));
  }

  @Test
  void afterATransactionFailedToBegin_statementsAreStillFenced() {
    Runnable breakBegin = () -> interceptions.failNext("setAutoCommit", new SQLException("failed"));

    assertRolledBack(
        fenced(breakBegin, caught(transaction()), this::loseLock, this::depositWithSql));
  }

  @Test
  void rejectionThatTheMethodCatches_stillFailsTheCall() {
    assertRolledBack(fenced(() -> overtake("a"), caught(transaction(this::deposit))));
  }

  @Test
  void lossWithoutAnyCommit_failsTheCall() {
    assertRolledBack(fenced(this::loseLock));
  }

  @Test
  void lossAfterTheLastCommit_doesNotFailTheCall() {
    fenced(transaction(this::deposit), this::loseLock).run();

    assertThat(committed()).isOne();
  }

  @Test
  void rejectionAfterACommit_isPartial() {
    assertFails(
        PartialCommitException.class,
        1,
        fenced(transaction(this::deposit), () -> overtake("a"), transaction(this::deposit)));
  }

  @Test
  void rejectionOfAnInnerCallAfterACommit_isPartial() {
    overtake("b");
    Runnable inner = () -> lock("b").fenced().run(transaction(this::deposit));

    fenced(transaction(this::deposit), () -> assertFails(PartialCommitException.class, 1, inner))
        .run();
  }

  @Test
  void commitAfterTheRejectionOfAnInnerCall_makesItPartial() {
    overtake("b");
    Runnable work =
        () -> {
          try {
            lock("b").fenced().run(transaction(this::deposit));
          } finally {
            transaction(this::deposit).run();
          }
        };

    assertFails(PartialCommitException.class, 1, fenced(work));
  }

  @Test
  void busyLockAfterACommit_isPartial() {
    Runnable call =
        fenced(transaction(this::deposit), () -> lock("b").run(LockFixture::mustNotRun));

    lock("b").client(other).run(() -> assertFails(PartialCommitException.class, 1, call));
  }

  @Test
  void unansweredCommit_isNotReportedAsARollback() {
    MethodInterceptor unanswered =
        call -> {
          call.proceed();
          loseLock();
          throw new SQLException("no answer");
        };

    assertThatThrownBy(() ->
            service.transactional(
                steps(this::deposit, () -> interceptions.onNext("commit", unanswered))))
        .isNotInstanceOf(FencedRollbackException.class)
        .hasStackTraceContaining("no answer");
    assertThat(committed()).isOne();
  }

  @Test
  void tokenThatCannotBeChecked_failsTheCall() {
    String rename = "ALTER TABLE " + JdbcGuard.create().table() + " RENAME COLUMN %s TO %s";
    outside.execute(rename.formatted("token", "hidden"));
    try {
      assertFails(
          RuntimeException.class,
          0,
          () -> service.transactional(steps(this::deposit, LockFixture::mustNotRun)));
      assertFails(RuntimeException.class, 0, fenced(this::read, LockFixture::mustNotRun));
    } finally {
      outside.execute(rename.formatted("hidden", "token"));
    }
  }

  @Test
  void transactionLeftOpen_isRolledBack() {
    Runnable begin = () -> manager.getTransaction(TransactionDefinition.withDefaults());

    assertRefused(fenced(begin));
    assertRefused(fenced(begin, this::deposit));
    assertFails(
        IllegalStateException.class, 0, fenced(begin, this::deposit, LockFixture::failWork));
  }

  @Test
  void callersTransactionThatWouldOutlastTheLock_isRefused() {
    assertRefused(transaction(() -> service.transactional(LockFixture::mustNotRun)));
    assertRefused(() -> lock("a").run(transaction(fenced(LockFixture::mustNotRun))));
    assertRefused(transaction(afterCommit(fenced(LockFixture::mustNotRun))));
  }

  @Test
  void rejectionInATransactionOfItsOwn_leavesTheCallersTransactionIntact() {
    overtake("a");
    HoldfastTemplate.Call call =
        lock("a").fenced().inTransaction(template(Propagation.REQUIRES_NEW));

    transaction(() -> assertRolledBack(() -> call.run(this::deposit)), this::deposit).run();

    assertThat(committed()).isOne();
  }

  @Test
  void writerInsideAFencedReader_recordsItsToken() {
    HoldfastTemplate.Call reader = lock("a").fenced().mode(Locked.Mode.READ);

    lock("a").run(() -> reader.run(this::holder_commits_andRecordsItsToken));
  }

  @ParameterizedTest
  @ValueSource(strings = {"prepareStatement", "getAutoCommit", "getMetaData"})
  void driverFailure_doesNotLetAStaleTokenRead(String method) {
    overtake("a");
    Runnable work = steps(this::read, LockFixture::mustNotRun);

    for (Runnable call : List.of(fenced(work), () -> service.transactional(work))) {
      interceptions.failNext(method, new SQLException("no answer"));
      assertFails(RuntimeException.class, 0, call);
    }
  }
}
