package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.CiCases;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests how a fenced method that hangs inside its transaction after losing its lock affects the
 * lock's next holder (the successor).
 */
@Tag("slow")
class HungHolderTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final CompletableFuture<Boolean> hanging = new CompletableFuture<>();
  private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();

  private CompletableFuture<Void> startHolder(Bank bank, String id, Runnable work) {
    CompletableFuture<Void> holder =
        CompletableFuture.runAsync(
            () -> bank.calls.transactional(id, work), task -> new Thread(task).start());
    assertThat(CompletableFuture.anyOf(hanging, holder)).succeedsWithin(TIMEOUT).isEqualTo(true);
    return holder;
  }

  private void hang(Bank bank) {
    bank.loseLock();
    hanging.complete(true);
    resumed.join();
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, JDBC", "POSTGRESQL, JPA", "MARIADB, JDBC", "MARIADB, JPA", "MYSQL, JPA"})
  @CiCases({"POSTGRESQL, JDBC", "MARIADB, JDBC", "MYSQL, JPA"})
  void idleTimeout_releasesTheRowLocks_andDoesNotAffectOtherTransactions(
      Database database, Access access) {
    Bank.Setup setup =
        new Bank.Setup(database.create(), access)
            .with("holdfast.fencing.idle-timeout=3s", "logging.level.root=off");
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      String timeoutQuery =
          database == Database.POSTGRESQL
              ? "SHOW idle_in_transaction_session_timeout"
              : "SELECT CONCAT(@@wait_timeout, ' ', @@innodb_lock_wait_timeout)";
      String timeoutsBefore = bank.jdbc.queryForObject(timeoutQuery, String.class);
      CompletableFuture<Void> holder =
          startHolder(
              bank,
              id,
              () -> {
                bank.deposit(id, 1);
                bank.flush();
                hang(bank);
              });
      try {
        bank.calls.transactional(id, () -> bank.deposit(id, 10));
        assertThat(bank.jdbc.queryForObject(timeoutQuery, String.class)).isEqualTo(timeoutsBefore);
      } finally {
        resumed.complete(true);
      }
      assertThat(holder)
          .failsWithin(TIMEOUT)
          .withThrowableOfType(ExecutionException.class)
          .withCauseInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isEqualTo(10);
      bank.assertNothingLeaks();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void callWhoseDatabaseSessionWasKilled_canBeRetriedInTheSameRequest(Database database) {
    String url = database.create();
    try (Bank bank = new Bank.Setup(url, Access.JPA).with("logging.level.root=off").start()) {
      String id = bank.openAccount();
      Runnable killSession =
          () -> {
            bank.deposit(id, 1);
            bank.spy.listener =
                (step, connection) -> {
                  bank.spy.listener = SpyDataSource.NONE;
                  database.kill(connection, url);
                  bank.loseLock();
                };
          };
      bank.withOpenInView(
          id,
          () -> {
            assertThatThrownBy(() -> bank.calls.transactional(id, killSession))
                .isInstanceOf(FencedRollbackException.class);
            bank.calls.transactional(id, () -> bank.deposit(id, 10));
          });
      assertThat(bank.committedBalance(id)).isEqualTo(10);
      bank.assertNothingLeaks();
    }
  }

  @ParameterizedTest
  @EnumSource(names = "PGBOUNCER", mode = EnumSource.Mode.EXCLUDE)
  void holderHungInCommit_successorTimesOut_andRetrySeesHoldersWrite(Database database) {
    try (Bank bank = new Bank.Setup(database.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      CompletableFuture<Void> holder =
          startHolder(
              bank,
              id,
              () -> {
                bank.deposit(id, 1);
                bank.spy.listener =
                    (step, connection) -> {
                      if (step.equals("commit")) {
                        bank.spy.listener = SpyDataSource.NONE;
                        hang(bank);
                      }
                    };
              });
      try {
        assertThatThrownBy(() -> bank.calls.shortWait(id, () -> bank.deposit(id, 10)))
            .isInstanceOf(LockNotAcquiredException.class)
            .hasMessageContaining("within 1s");
        assertThat(bank.activeConnections()).isOne();
      } finally {
        resumed.complete(true);
      }
      bank.calls.transactional(id, () -> bank.deposit(id, 10));
      assertThat(holder).succeedsWithin(TIMEOUT);
      assertThat(bank.committedBalance(id)).isEqualTo(11);
    }
  }
}
