package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A lock is held until the database has ended the transaction that it protects. */
class TransactionEndTest extends DatabaseFixture {
  static class Service {
    @Locked("a")
    @Transactional
    public void transactional(Runnable work) {
      work.run();
    }

    @Locked(name = "a", release = Locked.Release.AFTER_TRANSACTION)
    public void kept(Runnable work) {
      work.run();
    }
  }

  private Service service;

  @BeforeAll
  void startApplication() {
    start(Setup.JDBC, Service.class);
    service = context.getBean(Service.class);
  }

  private AtomicBoolean lockedAtNext(String driverMethod) {
    AtomicBoolean locked = new AtomicBoolean();
    interceptions.onNext(
        driverMethod,
        call -> {
          locked.set(isLocked("a"));
          return call.proceed();
        });
    return locked;
  }

  private void call(String kind, Runnable work) {
    switch (kind) {
      case "annotation" -> service.transactional(work);
      case "template" -> lock("a").inTransaction(template(Propagation.REQUIRED)).run(work);
      case "kept" -> transaction(() -> service.kept(work)).run();
      default ->
          transaction(() -> lock("a").release(Locked.Release.AFTER_TRANSACTION).run(work)).run();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "template", "kept", "kept template"})
  void lock_coversTheCommit_andTheRollback(String kind) {
    AtomicBoolean atCommit = lockedAtNext("commit");
    call(kind, this::deposit);
    AtomicBoolean atRollback = lockedAtNext("rollback");
    assertThatThrownBy(() -> call(kind, steps(this::deposit, LockFixture::failWork)))
        .hasMessage("work failed");

    assertThat(atCommit).isTrue();
    assertThat(atRollback).isTrue();
    assertThat(committed()).isOne();
  }

  /** The caller may catch the exception, and still commit what the method has written. */
  @Test
  void failedMethod_leavesItsLockToTheCallersTransaction() {
    AtomicBoolean atCommit = lockedAtNext("commit");
    Runnable work = steps(this::deposit, LockFixture::failWork);

    transaction(() -> assertThatThrownBy(() -> service.kept(work)).hasMessage("work failed")).run();

    assertThat(atCommit).isTrue();
  }

  @Test
  void checkedException_rollsTheTemplatesTransactionBack() {
    HoldfastTemplate.Call call = lock("a").inTransaction(template(Propagation.REQUIRED));

    assertThatThrownBy(() ->
            call.callChecked(() -> {
              deposit();
              throw new IOException();
            }))
        .isInstanceOf(IOException.class);
    assertThat(committed()).isZero();
  }

  private static void assertLost(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(LockLostException.class);
  }

  @Test
  void lossThatTheCallerIgnores_stopsLaterWork_andTheCommit() {
    assertLost(
        transaction(
            () -> assertLost(() -> service.kept(steps(this::deposit, this::loseLock))),
            () -> assertLost(() -> service.kept(LockFixture::mustNotRun))));

    assertThat(committed()).isZero();
  }

  @Test
  void lossOfAnyLockThatAnInnerCallHasExtended_preventsTheCommit() {
    Runnable work = steps(() -> service.kept(this::deposit), () -> lose(lease().members().get(1)));

    assertLost(transaction(() -> lock("a", "b").run(work)));
    assertThat(committed()).isZero();
  }

  @Test
  void lossInACallbackBeforeTheCommit_preventsIt() {
    Runnable register =
        () -> {
          Lease lease = lease();
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public int getOrder() {
                  return 0;
                }

                @Override
                public void beforeCommit(boolean readOnly) {
                  lose(lease);
                }
              });
        };

    assertLost(transaction(() -> service.kept(steps(this::deposit, register))));
    assertThat(committed()).isZero();
  }

  /** Such a write is committed only when Spring resets the connection. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void lockInACompletionCallback_coversItsWrite(boolean lastCallback, boolean heldBefore) {
    AtomicReference<AtomicBoolean> atReset = new AtomicReference<>();
    Runnable callback =
        () -> {
          service.kept(this::deposit);
          atReset.set(lockedAtNext("setAutoCommit"));
        };

    transaction(
            lastCallback ? afterCompletion(callback) : afterCommit(callback),
            heldBefore ? () -> service.kept(() -> {}) : () -> {})
        .run();

    assertThat(atReset.get()).isTrue();
    assertThat(committed()).isOne();
  }

  @Test
  void lockInACallbackAfterARollback_coversItsWrite() {
    AtomicBoolean locked = new AtomicBoolean();
    Runnable callback = steps(() -> service.kept(this::deposit), () -> locked.set(isLocked("a")));

    assertThatThrownBy(transaction(afterCompletion(callback), LockFixture::failWork)::run)
        .hasMessage("work failed");
    assertThat(locked).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"commit", "rollback"})
  void unansweredEndOfATransaction_releasesItsLocks_andThoseOfItsCallbacks(String end) {
    Runnable caller =
        transaction(
            () -> service.kept(this::deposit),
            afterCompletion(
                () -> lock("b").release(Locked.Release.AFTER_TRANSACTION).run(() -> {})),
            () -> interceptions.loseNextReply(end, new SQLException("no answer")),
            end.equals("rollback") ? LockFixture::failWork : () -> {});

    assertThatThrownBy(caller::run).hasRootCauseMessage("no answer");
    assertThat(isLocked("a")).isFalse();
    assertThat(isLocked("b")).isFalse();
  }
}
