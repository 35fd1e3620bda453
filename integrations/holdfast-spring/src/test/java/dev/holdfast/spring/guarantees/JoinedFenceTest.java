package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** A fenced call that joins its caller's transaction fences it until it ends. */
class JoinedFenceTest extends DatabaseFixture {
  static class Service {
    @Locked(name = "#{#name}", fenced = true, release = Locked.Release.AFTER_TRANSACTION)
    public Lease join(String name, Runnable work) {
      work.run();
      return lease();
    }
  }

  private Service service;

  @BeforeAll
  void startApplication() {
    start(Setup.JDBC, Service.class);
    service = context.getBean(Service.class);
  }

  private void assertRolledBack(Runnable... steps) {
    assertThatThrownBy(transaction(steps)::run).isInstanceOf(FencedRollbackException.class);
    assertThat(committed()).isZero();
  }

  @Test
  void callsThatKeepTheirLocks_commitWithTheCaller() {
    transaction(
            this::read,
            () -> service.join("a", this::deposit),
            () -> service.join("a", this::deposit),
            () -> assertThat(isLocked("a")).isTrue())
        .run();

    assertThat(committed()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void lossOfAnyLockAfterItsCall_preventsTheCommit(int lost) {
    assertRolledBack(() ->
        lose(
            Stream.of("a", "b", "c")
                .map(name -> service.join(name, this::deposit))
                .toList()
                .get(lost)));
  }

  @Test
  void lossAfterAFailedCall_preventsTheCommit() {
    Runnable work = steps(this::deposit, this::loseLock, LockFixture::failWork);

    assertRolledBack(
        () -> assertThatThrownBy(() -> service.join("a", work)).hasMessage("work failed"));
  }

  @Test
  void lostLock_isNotReentered() {
    assertRolledBack(
        () -> lose(service.join("a", this::deposit)),
        () -> service.join("a", LockFixture::mustNotRun));
  }

  @Test
  void staleToken_preventsTheCommit_evenIfOnlyTheCallerWrites() {
    transaction(() -> service.join("stale", this::read)).run();
    outside.update("UPDATE " + JdbcGuard.create().table() + " SET token = ?", Long.MAX_VALUE / 2);
    try {
      assertRolledBack(this::deposit, () -> service.join("stale", () -> {}));
      assertRolledBack(() -> service.join("stale", () -> {}), this::deposit);
    } finally {
      outside.update("DELETE FROM " + JdbcGuard.create().table());
    }
  }

  @Test
  void snapshotThatIsOlderThanTheLock_isRefused() {
    TransactionTemplate caller = template(Propagation.REQUIRED);
    caller.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);

    assertThatThrownBy(() ->
            caller.execute(status -> {
              read();
              return service.join("a", LockFixture::mustNotRun);
            }))
        .hasMessageContaining("snapshot may be older than the lock");
  }

  @Test
  void transactionThatCannotBeInspected_isNotJoined() {
    Runnable caller =
        transaction(
            this::read,
            () -> interceptions.failNext("getTransactionIsolation", new SQLException("no answer")),
            () -> service.join("a", LockFixture::mustNotRun));

    assertThatThrownBy(caller::run).hasRootCauseMessage("no answer");
  }

  @Test
  void transactionThatHasCommitted_isNotJoined() {
    assertThatThrownBy(
            transaction(afterCommit(() -> service.join("a", LockFixture::mustNotRun)))::run)
        .isInstanceOf(LockedDeclarationException.class);
  }

  @Test
  void lockFromBeforeAnInnerTransaction_isStillRequiredAfterIt() {
    assertRolledBack(() -> {
      Lease first = service.join("a", this::deposit);
      transaction(() -> service.join("b", this::read)).run();
      service.join("c", () -> {});
      lose(first);
    });
  }

  @Test
  void transactionWhoseConnectionFailsWhileItIsJoined_doesNotRunTheMethod() {
    Runnable caller =
        transaction(
            () -> interceptions.failNext("isWrapperFor", new SQLException("no answer")),
            () -> service.join("a", LockFixture::mustNotRun));

    assertThatThrownBy(caller::run).hasRootCauseMessage("no answer");
  }
}
