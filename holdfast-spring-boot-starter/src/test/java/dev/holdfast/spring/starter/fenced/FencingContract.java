package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.PartialCommitException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What a fenced method does with each kind of transaction, on one database and manager. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FencingContract {

  private static final JdbcGuard GUARD = JdbcGuard.create();
  private static final Duration LONG = Duration.ofMinutes(1);

  private final Database database;
  private final boolean jpa;
  private String url;
  private Bank bank;
  private Calls calls;
  private JdbcTemplate second;
  private JdbcTemplate unmanaged;
  private PlatformTransactionManager secondManager;
  private PlatformTransactionManager sameDatabase;
  private String id;

  FencingContract(Database database, boolean jpa) {
    this.database = database;
    this.jpa = jpa;
  }

  @BeforeAll
  void start() {
    url = database.create();
    second = Database.jdbc(Database.H2.create());
    unmanaged = Database.jdbc(url);
    secondManager = new DataSourceTransactionManager(second.getDataSource());
    sameDatabase = new DataSourceTransactionManager(new DriverManagerDataSource(url));
    bank = new Bank("memory:", url, jpa, secondManager, sameDatabase, unmanaged.getDataSource());
    calls = bank.calls;
  }

  @AfterAll
  void stop() {
    bank.close();
  }

  @BeforeEach
  void openAccount() {
    id = UUID.randomUUID().toString();
    bank.open(id);
  }

  @AfterEach
  void nothingLeaks() {
    assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
    assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
    assertThat(bank.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
  }

  private void deposit() {
    bank.deposit(id, 1);
  }

  private void commitDeposit() {
    bank.transaction(this::deposit);
  }

  private static Lease lease() {
    return Locks.currentLease().orElseThrow();
  }

  private void lose() {
    Lease lease = lease();
    try {
      bank.context
          .getBean(LockClient.class)
          .revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    await().pollInterval(Duration.ofMillis(1)).atMost(LONG).until(() -> !lease.isHeld());
  }

  /** A later holder has written, and the current one cannot know, as after a failover. */
  private void overtake() {
    Database.jdbc(url)
        .execute(
            (Connection connection) -> {
              connection.setAutoCommit(false);
              GUARD.check(connection, id, Long.MAX_VALUE);
              connection.commit();
              return true;
            });
  }

  private long accepted(JdbcTemplate jdbc) {
    return jdbc.execute((Connection connection) -> GUARD.acceptedToken(connection, id).orElse(0));
  }

  private static void mustNotRun() {
    throw new AssertionError("the body ran");
  }

  private static void in(PlatformTransactionManager manager, Runnable work) {
    new TransactionTemplate(manager).executeWithoutResult(status -> work.run());
  }

  private void assertRolledBack(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(FencedRollbackException.class);
    assertThat(bank.balance(id)).isZero();
  }

  private void assertRefused(String reason, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining(reason);
    assertThat(bank.balance(id)).isZero();
  }

  @Test
  void token_isCheckedBeforeTheFirstStatement() {
    calls.transactional(
        id,
        () -> {
          assertThat(accepted(bank.jdbc)).isEqualTo(lease().fencingToken());
          deposit();
        });
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void staleToken_neverReachesTheBody() {
    overtake();
    Runnable body = FencingContract::mustNotRun;
    assertRolledBack(() -> calls.transactional(id, body));
    assertRolledBack(() -> calls.logging(id, body));
    assertRolledBack(() -> calls.shared(id, body));
    assertRolledBack(() -> calls.readOnly(id, body));
    assertRolledBack(() -> calls.programmatic(id, () -> bank.transaction(body)));
    assertRolledBack(() -> calls.unfenced(id, () -> calls.transactional(id, body)));
  }

  @Test
  void leaseLostBeforeTheCommit_rollsBack_andARetryWritesOnce() {
    assertRolledBack(() -> calls.transactional(id, () -> bank.deposit(id, 1, this::lose)));
    assertRolledBack(() -> calls.logging(id, () -> bank.deposit(id, 1, this::lose)));
    assertRolledBack(() -> calls.readOnly(id, this::lose));
    calls.transactional(id, this::deposit);
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void leaseLostAfterTheCommit_returnsNormally() {
    calls.transactional(
        id,
        () -> {
          deposit();
          Bank.afterCommit(this::lose);
        });
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void secondTransactionRejected_isAPartialCommit() {
    assertThatThrownBy(
            () ->
                calls.programmatic(
                    id,
                    () -> {
                      commitDeposit();
                      overtake();
                      commitDeposit();
                    }))
        .isInstanceOf(PartialCommitException.class)
        .hasCauseInstanceOf(StaleTokenException.class);
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void rowLockReleasedMidway_isCaughtBeforeTheCommit() {
    assertRolledBack(
        () ->
            calls.transactional(
                id,
                () -> {
                  bank.jdbc.execute("ROLLBACK");
                  overtake();
                  deposit();
                }));
  }

  @Test
  void swallowedRejection_stillReachesTheCaller() {
    assertRolledBack(
        () ->
            calls.programmatic(
                id,
                () -> {
                  lose();
                  assertThatThrownBy(this::commitDeposit)
                      .isInstanceOf(FencedRollbackException.class);
                }));
  }

  @Test
  void sessionEndedByTheDatabase_isARollback() {
    assertRolledBack(
        () ->
            calls.transactional(
                id,
                () -> {
                  deposit();
                  List<String> sql =
                      switch (database) {
                        case H2 -> List.of("SELECT SESSION_ID()", "CALL ABORT_SESSION(%d)");
                        case POSTGRESQL ->
                            List.of(
                                "SELECT pg_backend_pid()",
                                "SELECT pg_terminate_backend(%d, 60000)");
                        case MARIADB -> List.of("SELECT CONNECTION_ID()", "KILL %d");
                      };
                  Database.jdbc(url)
                      .execute(
                          sql.get(1).formatted(bank.jdbc.queryForObject(sql.get(0), Long.class)));
                  bank.pool.getHikariPoolMXBean().softEvictConnections();
                  lose();
                }));
  }

  @Test
  void readOnlyTransaction_shutsOutEarlierHolders_andIsNoPartialCommit() {
    assertRolledBack(
        () ->
            calls.programmatic(
                id,
                () -> {
                  bank.transaction(
                      Propagation.REQUIRED,
                      true,
                      () ->
                          assertThat(accepted(Database.jdbc(url)))
                              .isEqualTo(lease().fencingToken()));
                  overtake();
                  bank.transaction(Propagation.REQUIRED, true, FencingContract::mustNotRun);
                }));
  }

  @Test
  void readOnlyTransaction_cannotWrite() {
    assertThatThrownBy(
            () ->
                calls.readOnly(
                    id, () -> bank.jdbc.update("UPDATE account SET balance = 5 WHERE id = ?", id)))
        .hasMessageFindingMatch("(?i)read.only");
    calls.transactional(id, this::deposit);
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void reader_doesNotRaiseTheToken() {
    calls.shared(id, () -> assertThat(accepted(bank.jdbc)).isZero());
  }

  @Test
  void callersTransaction_isRefused_unlessTheMethodHasItsOwn() {
    assertRefused(
        "already open", () -> bank.transaction(() -> calls.transactional(id, this::deposit)));
    bank.transaction(() -> calls.requiresNew(id, this::deposit));
    overtake();
    bank.transaction(
        () -> {
          assertThatThrownBy(() -> calls.requiresNew(id, this::deposit))
              .isInstanceOf(FencedRollbackException.class);
          bank.deposit(id, 10);
        });
    assertThat(bank.balance(id)).isEqualTo(11);
  }

  @Test
  void transactionThatWouldWaitForItsOwnCall_isRefused() {
    assertRefused(
        "wait for itself",
        () -> calls.transactional(id, () -> calls.requiresNew(id, this::deposit)));
    assertRefused(
        "wait for itself",
        () -> calls.transactional(id, () -> calls.requiresNew("other", this::deposit)));
    assertRefused(
        "wait for itself", () -> calls.transactional(id, () -> in(sameDatabase, this::deposit)));
  }

  @Test
  void requiresNew_worksReadOnly_andAfterTheCommit() {
    calls.transactional(
        id,
        () -> {
          deposit();
          bank.transaction(
              Propagation.REQUIRES_NEW, true, () -> assertThat(bank.balance(id)).isZero());
          Bank.afterCommit(() -> bank.transaction(Propagation.REQUIRES_NEW, false, this::deposit));
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                  bank.transaction(Propagation.REQUIRES_NEW, false, () -> deposit());
                }
              });
        });
    assertThat(bank.balance(id)).isEqualTo(3);
  }

  @Test
  void rollbackToASavepoint_keepsTheCheck() {
    TransactionTemplate nested = new TransactionTemplate(jpa ? sameDatabase : bank.manager);
    nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    calls.programmatic(
        id,
        () ->
            nested.executeWithoutResult(
                outer -> {
                  nested.executeWithoutResult(TransactionStatus::setRollbackOnly);
                  nested.executeWithoutResult(inner -> assertThat(inner.hasSavepoint()).isTrue());
                }));
    assertThat(accepted(bank.jdbc)).isPositive();
  }

  @Test
  void nestedLocks_areAllChecked() {
    assertRefused(
        "already open",
        () -> calls.transactional("other", () -> calls.transactional(id, this::deposit)));
    assertRolledBack(
        () ->
            calls.programmatic(
                id,
                () -> {
                  lose();
                  calls.transactional("other", this::deposit);
                }));
    calls.transactional(id, () -> calls.transactional(id, this::deposit));
    assertThatThrownBy(
            () ->
                calls.programmatic(
                    "other",
                    () -> {
                      calls.transactional(id, this::deposit);
                      overtake();
                      calls.transactional(id, this::deposit);
                    }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(bank.balance(id)).isEqualTo(2);
  }

  @Test
  void statementOutsideATransaction_isRefusedBeforeItRuns() {
    String write = "UPDATE account SET balance = 5";
    String reason = "outside a transaction";
    assertRefused(reason, () -> calls.programmatic(id, () -> bank.jdbc.update(write)));
    assertRefused(
        reason,
        () ->
            calls.programmatic(
                id,
                () -> {
                  bank.transaction(() -> {});
                  bank.jdbc.update(write);
                }));
    assertRefused(reason, () -> calls.transactional(id, () -> unmanaged.update(write)));
    assertRefused(
        reason,
        () ->
            calls.programmatic(
                id,
                () ->
                    in(
                        new DataSourceTransactionManager(bank.pool),
                        () -> bank.jdbc.update(write))));
    assertRefused("without beginning a transaction", () -> calls.programmatic(id, () -> {}));
  }

  @Test
  void statementAfterTheCommit_isRefused() {
    assertRefused(
        "outside a transaction",
        () ->
            calls.transactional(
                id,
                () -> Bank.afterCommit(() -> bank.jdbc.update("UPDATE account SET balance = 5"))));
  }

  @Test
  void notSupportedInsideTheTransaction_isRefused() {
    assertRefused(
        "NOT_SUPPORTED",
        () ->
            calls.transactional(
                id,
                () -> {
                  deposit();
                  bank.transaction(Propagation.NOT_SUPPORTED, false, () -> {});
                }));
  }

  @Test
  void notSupported_isNotHiddenByALaterTransaction() {
    Runnable read = () -> bank.transaction(Propagation.REQUIRED, true, () -> {});
    for (Runnable later : List.of(read, () -> calls.readOnly("other", () -> {}))) {
      assertRefused(
          "NOT_SUPPORTED",
          () ->
              calls.readOnly(id, () -> bank.transaction(Propagation.NOT_SUPPORTED, false, later)));
    }
  }

  @Test
  void secondLockBusy_afterACommit_isAPartialCommit() throws InterruptedException {
    try (Lease busy = bank.context.getBean(LockClient.class).lock("busy").acquire(LONG)) {
      Runnable inner = () -> calls.withoutWaiting(busy.name());
      assertThatThrownBy(() -> calls.transactional(id, inner))
          .isInstanceOf(LockNotAcquiredException.class);
      assertThatThrownBy(
              () ->
                  calls.programmatic(
                      id,
                      () -> {
                        commitDeposit();
                        inner.run();
                      }))
          .isInstanceOf(PartialCommitException.class)
          .hasCauseInstanceOf(LockNotAcquiredException.class);
    }
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void transactionLeftOpen_isRolledBack() {
    assertRefused(
        "still open",
        () ->
            calls.programmatic(
                id,
                () -> {
                  bank.manager.getTransaction(TransactionDefinition.withDefaults());
                  deposit();
                }));
  }

  @Test
  void secondDatabase_isCheckedInItsOwnTransactions() {
    calls.transactional(
        id,
        () -> {
          in(secondManager, () -> assertThat(accepted(second)).isEqualTo(lease().fencingToken()));
          assertThatThrownBy(() -> accepted(second))
              .hasStackTraceContaining("outside a transaction");
          deposit();
        });
    assertThat(accepted(second)).isEqualTo(accepted(bank.jdbc));
    assertThat(bank.balance(id)).isOne();
  }

  @Test
  void asyncMethod_isFencedOnItsExecutor() {
    calls.async(id, this::deposit);
    await()
        .atMost(LONG)
        .until(
            () ->
                bank.balance(id) == 1
                    && !bank.context.getBean(LockClient.class).lock(id).isLocked());
    assertThat(accepted(bank.jdbc)).isPositive();
  }

  @Test
  void ambiguousName_isRefused() {
    assertThatThrownBy(() -> calls.transactional(Optional.of(id), this::deposit))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Optional");
  }

  @Test
  void documentedCleanUp_deletesOnlyIdleRows() throws IOException {
    List<String> steps =
        Pattern.compile("(?m)^(CREATE|DELETE|DROP) [^;`]*holdfast_guard_old[^;]*")
            .matcher(Files.readString(Path.of("../docs/guards.md")))
            .results()
            .map(step -> step.group())
            .toList();
    calls.transactional("idle", () -> {});
    calls.transactional(id, () -> {});
    bank.jdbc.execute(steps.get(0));
    calls.transactional(id, () -> {});
    steps.subList(1, 3).forEach(bank.jdbc::execute);
    assertThat(bank.jdbc.queryForList("SELECT token FROM holdfast_guard", Long.class))
        .containsExactly(accepted(bank.jdbc));
  }
}
