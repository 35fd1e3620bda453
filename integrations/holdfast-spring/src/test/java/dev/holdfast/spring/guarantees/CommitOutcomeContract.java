package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A kept lock is checked after all other steps, and its loss is reported with what was stored. */
@SuppressWarnings("LockNotBeforeTry") // The order of locks and unlocks is under test.
abstract class CommitOutcomeContract extends GetLockFixture {

  private static final String COMMITTED = "committed under this lock, and is not undone";
  private static final String NO_RETRY = "Do not retry";

  final Runnable lose = () -> lose("a");

  /** The exception of some work, and what was logged at the end of its transactions. */
  private record Report(String message, List<String> log) {
    void says(String... texts) {
      assertThat(message).contains(texts);
      assertThat(log).singleElement().asString().contains("rolled back").contains(texts);
    }

    void allowsARetry() {
      assertThat(message).contains("rolled back").doesNotContain("committed", NO_RETRY);
      assertThat(log).singleElement().asString().endsWith("its transaction was rolled back");
    }
  }

  private static Report report(Runnable work) {
    try (LogCapture log = LogCapture.of("dev.holdfast.spring.held.KeptLocks")) {
      LockLostException lost = catchThrowableOfType(LockLostException.class, work::run);
      assertThat(lost).isNotNull();
      return new Report(lost.getMessage(), log.messages());
    }
  }

  /** Leaves lock "a" to the current transaction. */
  Runnable keep(String form) {
    return switch (form) {
      case "getLock" -> steps(get("a")::lock, get("a")::unlock);
      default -> () -> lock("a").release(Locked.Release.AFTER_TRANSACTION).run(() -> {});
    };
  }

  private static Runnable beforeCommit(Runnable callback) {
    return () ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void beforeCommit(boolean readOnly) {
                callback.run();
              }
            });
  }

  private static Runnable beforeCompletion(Runnable callback) {
    return () ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void beforeCompletion() {
                callback.run();
              }
            });
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "template"})
  void lossInALaterCallback_rollsBack(String form) {
    report(transaction(keep(form), this::deposit, beforeCommit(lose))).allowsARetry();
    report(transaction(keep(form), this::deposit, beforeCompletion(lose))).allowsARetry();
    assertThat(committed()).isZero();

    transaction(keep(form), this::deposit, beforeCommit(locked("a"))).run();
    assertThat(committed()).isOne();
  }

  @Test
  void lockThatACallbackTakes_isCheckedToo() {
    report(transaction(beforeCommit(steps(keep("getLock"), this::deposit, lose)))).allowsARetry();
    assertThat(committed()).isZero();

    transaction(beforeCommit(steps(keep("getLock"), this::deposit))).run();
    assertThat(committed()).isOne();
  }

  @Test
  void atMostThatEndsInACallback_rollsBack() {
    Runnable lockBriefly =
        () ->
            lock("a")
                .release(Locked.Release.AFTER_TRANSACTION)
                .atMost(Duration.ofSeconds(1))
                .run(() -> {});
    Runnable work = transaction(lockBriefly, this::deposit, beforeCommit(() -> awaitEnd("a")));

    assertThatThrownBy(work::run).isInstanceOf(LockLostException.class);

    assertThat(committed()).isZero();
  }

  @Test
  void lossThatTheCallTolerates_orThatFollowsTheCommit_failsNothing() {
    Runnable tolerant =
        () ->
            lock("a")
                .release(Locked.Release.AFTER_TRANSACTION)
                .onLost(Locked.OnLost.LOG)
                .run(this::deposit);

    transaction(tolerant, beforeCommit(lose)).run();
    transaction(keep("getLock"), this::deposit, afterCommit(lose)).run();

    assertThat(committed()).isEqualTo(2);
  }

  @Test
  void innerTransaction_isNotFailedByTheLockOfItsCaller() {
    report(transaction(keep("getLock"), lose, transaction(this::deposit)))
        .says(COMMITTED, NO_RETRY);

    assertThat(committed()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "template"})
  void innerCommitUnderTheLock_isReported(String form) {
    report(transaction(keep(form), transaction(this::deposit), lose))
        .says("Another transaction has " + COMMITTED, NO_RETRY);

    assertThat(committed()).isOne();
  }

  @Test
  void innerCommit_isReported_whereverTheLossIsNoticed() {
    Runnable lock = get("a")::lock;
    Runnable unlock = get("a")::unlock;
    Runnable commitAndLose = steps(transaction(this::deposit), lose);
    Runnable query = get("a")::isHeldByCurrentThread;
    Runnable call = () -> lock("a").release(Locked.Release.AFTER_TRANSACTION).run(commitAndLose);

    report(transaction(lock, commitAndLose, unlock)).says(COMMITTED);
    report(transaction(lock, commitAndLose, query)).says(COMMITTED);
    report(transaction(lock, commitAndLose, query, unlock)).says(COMMITTED);
    report(transaction(lock, commitAndLose, lock)).says(COMMITTED);
    report(transaction(keep("getLock"), commitAndLose, lock)).says(COMMITTED);
    report(transaction(call)).says(COMMITTED);

    assertThat(committed()).isEqualTo(6);
  }

  @Test
  void earlierTransactionUnderTheSameHold_isReported() {
    Runnable second = transaction(this::deposit, get("a")::unlock, lose);

    report(steps(get("a")::lock, transaction(this::deposit), second)).says(COMMITTED, NO_RETRY);

    assertThat(committed()).isOne();
  }

  @Test
  void lossAfterTheOnlyCommit_isReportedWithThatCommit() {
    Runnable lock = get("a")::lock;
    Runnable unlock = get("a")::unlock;
    Runnable commitAndLose = steps(transaction(this::deposit), lose);

    for (Runnable work :
        List.of(
            steps(lock, commitAndLose, unlock),
            () -> lock("a").run(commitAndLose),
            transaction(lock, this::deposit, afterCommit(steps(lose, unlock))))) {
      assertThat(report(work).message()).contains(COMMITTED, NO_RETRY).doesNotContain("..");
    }
    assertThat(report(steps(lock, lose, unlock)).message()).doesNotContain(COMMITTED);

    assertThat(committed()).isEqualTo(3);
  }

  @Test
  void commitBeforeALockThatItsCallbackTakes_isNotReported() {
    Runnable commitAndLock = transaction(this::deposit, afterCommit(get("a")::lock));

    assertThat(report(steps(commitAndLock, lose, get("a")::unlock)).message())
        .doesNotContain(COMMITTED);
  }

  @Test
  void innerCommitUnderAKeptPermit_isReported() {
    Runnable keepPermit =
        () ->
            lock("permit")
                .permits(1)
                .atMost(Duration.ofSeconds(2))
                .release(Locked.Release.AFTER_TRANSACTION)
                .run(() -> {});
    Runnable awaitEnd = () -> until(() -> other.semaphore("permit").availablePermits() == 1);

    report(transaction(keepPermit, transaction(this::deposit), awaitEnd)).says(COMMITTED);

    assertThat(committed()).isOne();
  }

  @Test
  void ofTwoLostLocks_theOneWithACommitIsReported() {
    Runnable keepB = steps(get("b")::lock, get("b")::unlock);
    Runnable work =
        transaction(keep("getLock"), transaction(this::deposit), keepB, lose, () -> lose("b"));

    // The order of the checks differs from call to call.
    for (int i = 0; i < 10; i++) {
      assertThat(report(work).message()).contains("'a'", COMMITTED);
    }
  }

  @Test
  void commitsThatAreNotVisible_areReportedAsPossible() {
    var withoutBean = new TransactionTemplate(new JdbcTransactionManager(outside.getDataSource()));
    Runnable write = () -> outside.update("UPDATE account SET balance = balance + 1");

    for (TransactionTemplate other : List.of(template(Propagation.NOT_SUPPORTED), withoutBean)) {
      Runnable unseen = () -> other.executeWithoutResult(status -> write.run());
      report(transaction(keep("getLock"), unseen, lose)).says("may have been committed", NO_RETRY);
    }

    assertThat(committed()).isEqualTo(2);
  }

  @Test
  void transactionsThatStoredNothingUnderTheLock_areNotReported() {
    TransactionTemplate readOnly = template(Propagation.REQUIRES_NEW);
    readOnly.setReadOnly(true);
    Runnable query = () -> readOnly.executeWithoutResult(status -> read());
    Runnable joined = () -> template(Propagation.REQUIRED).executeWithoutResult(it -> deposit());
    Runnable failed =
        () ->
            assertThatThrownBy(transaction(this::deposit, LockFixture::failWork)::run)
                .hasMessage("work failed");

    report(transaction(keep("getLock"), query, failed, joined, lose)).allowsARetry();
    assertThat(committed()).isZero();

    report(transaction(transaction(this::deposit), keep("getLock"), lose)).allowsARetry();
  }
}
