package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.springframework.transaction.annotation.Isolation.READ_COMMITTED;
import static org.springframework.transaction.annotation.Isolation.REPEATABLE_READ;
import static org.springframework.transaction.annotation.Isolation.SERIALIZABLE;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests fenced methods with each kind of transaction, for one database and transaction manager.
 *
 * <p>A fenced method records its lock's fencing token in the lock's <i>guard row</i> of the table
 * {@code holdfast_guard}, and rolls back if a later holder has recorded a higher token. A
 * <i>partial commit</i> is a failure after the method has already committed some work. A
 * <i>listener</i> is a transaction synchronization that runs after a commit. With the SQL store,
 * the lock's own row is checked as well, or instead.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FencingContract {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Database database;
  private final Access access;
  private final boolean manuallyWired;
  private final Store store;
  private String url;
  private Bank bank;
  private Calls calls;
  private JdbcTemplate secondDatabase;
  private JdbcTemplate unmanaged;
  private PlatformTransactionManager secondManager;
  private PlatformTransactionManager sameDatabaseManager;
  private String id;

  FencingContract(Database database, Access access, boolean manuallyWired) {
    this(database, access, manuallyWired, Store.MEMORY);
  }

  FencingContract(Database database, Access access, boolean manuallyWired, Store store) {
    this.store = store;
    this.database = database;
    this.access = access;
    this.manuallyWired = manuallyWired;
  }

  @BeforeAll
  void start() {
    url = database.create();
    secondDatabase = Database.jdbc(Database.H2.create());
    secondDatabase.execute(Bank.TABLE);
    unmanaged =
        new JdbcTemplate(new LazyConnectionDataSourceProxy(new DriverManagerDataSource(url)));
    secondManager = new DataSourceTransactionManager(secondDatabase.getDataSource());
    sameDatabaseManager = new DataSourceTransactionManager(new DriverManagerDataSource(url));
    bank =
        new Bank.Setup(url, access)
            .store(store)
            .manuallyWired(manuallyWired)
            .with("holdfast.fencing.max-wait=1s", "logging.level.root=off")
            .beans(secondManager, sameDatabaseManager, unmanaged.getDataSource())
            .start();
    calls = bank.calls;
  }

  @AfterAll
  void stop() {
    if (bank != null) {
      bank.close();
    }
  }

  @BeforeEach
  void openAccount() {
    id = bank.openAccount();
  }

  @AfterEach
  void assertNothingLeaks() {
    bank.assertNothingLeaks();
  }

  private void deposit() {
    bank.deposit(id, 1);
  }

  private void commitDeposit() {
    bank.transaction(this::deposit);
  }

  private void loseLock() {
    bank.loseLock();
  }

  private void recordHigherToken() {
    bank.recordHigherToken(id);
  }

  private void depositWithAStaleToken() {
    recordHigherToken();
    deposit();
  }

  private long acceptedToken() {
    return bank.currentToken(id);
  }

  private void assumeGuardTable() {
    assumeTrue(store.hasGuardTable(), "This test is about the guard table");
  }

  private void read() {
    bank.balance(id);
  }

  private void readAndFail() {
    read();
    throw new AssertionError("the query ran");
  }

  private static void inTransaction(PlatformTransactionManager manager, Runnable work) {
    new TransactionTemplate(manager).executeWithoutResult(status -> work.run());
  }

  private void assertRolledBack(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isZero();
  }

  private void assertRefused(String reason, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining(reason);
    assertThat(bank.committedBalance(id)).isZero();
  }

  @Test
  void token_isCommittedBeforeTheFirstRead_andItsRowIsNotLockedDuringTheWork() {
    calls.transactional(
        id,
        () -> {
          deposit();
          bank.flush();
          assertThat(acceptedToken()).isEqualTo(Bank.lease().fencingToken());
          bank.lockFencingRows(id, "FOR UPDATE NOWAIT");
        });
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void staleToken_isRejectedBeforeTheFirstQuery() {
    assumeGuardTable();
    recordHigherToken();
    Runnable body = this::readAndFail;
    assertRolledBack(() -> calls.transactional(id, body));
    assertRolledBack(() -> calls.withOnLostLog(id, body));
    assertRolledBack(() -> calls.shared(id, body));
    assertRolledBack(() -> calls.readOnly(id, body));
    assertRolledBack(() -> calls.programmatic(id, () -> bank.transaction(body)));
    assertRolledBack(() -> calls.unfenced(id, () -> calls.transactional(id, body)));
  }

  @Test
  void leaseLostBeforeTheCommit_rollsBack_andARetryWritesOnce() {
    assertRolledBack(() -> calls.transactional(id, () -> bank.deposit(id, 1, this::loseLock)));
    assertRolledBack(() -> calls.withOnLostLog(id, () -> bank.deposit(id, 1, this::loseLock)));
    assertRolledBack(() -> calls.readOnly(id, this::loseLock));
    calls.transactional(id, this::deposit);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void leaseLostAfterTheCommit_returnsNormally() {
    calls.transactional(
        id,
        () -> {
          deposit();
          Bank.afterCommit(this::loseLock);
        });
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void secondTransactionRejected_isAPartialCommit() {
    assertThatThrownBy(() ->
            calls.programmatic(
                id,
                () -> {
                  commitDeposit();
                  recordHigherToken();
                  commitDeposit();
                }))
        .isInstanceOf(PartialCommitException.class)
        .hasCauseInstanceOf(
            store.hasGuardTable() ? StaleTokenException.class : LockLostException.class);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void higherTokenRecordedDuringWork_rollsBack_atEveryIsolationLevel() {
    for (Isolation level : List.of(READ_COMMITTED, REPEATABLE_READ, SERIALIZABLE)) {
      id = bank.openAccount();
      Runnable work =
          () -> {
            deposit();
            recordHigherToken();
          };
      Runnable transaction =
          () -> bank.transaction(it -> it.setIsolationLevel(level.value()), work);
      // The method itself can catch the exception, to compensate for other effects.
      assertRolledBack(() -> calls.programmatic(id, () -> assertRolledBack(transaction)));
    }
  }

  /**
   * Another transaction checks its own token first and keeps the guard row locked, as fenced
   * methods did in version 0.2.
   */
  @Test
  void guardRowLockedByAnotherTransaction_timesOutWithARetryableException() throws SQLException {
    assumeGuardTable();
    try (Connection blockingConnection = bank.externalJdbc.getDataSource().getConnection()) {
      blockingConnection.setAutoCommit(false);
      JdbcGuard.create().check(blockingConnection, id, 1);
      for (Runnable call :
          List.<Runnable>of(
              () -> calls.transactional(id, this::deposit), () -> calls.shared(id, this::read))) {
        assertThatThrownBy(call::run)
            .isInstanceOf(LockNotAcquiredException.class)
            .hasMessageContainingAll("within 1s", "idle-timeout");
        bank.assertNothingLeaks();
      }
      blockingConnection.commit();
    }
    calls.transactional(id, this::deposit);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void manualGuardCheckWithLowerToken_isRejectedAfterMethodHasRead() {
    assumeGuardTable();
    calls.readOnly(
        id,
        () -> {
          read();
          long lowerToken = Bank.lease().fencingToken() - 1;
          assertThatThrownBy(() ->
                  bank.externalJdbc.execute((Connection connection) -> {
                    connection.setAutoCommit(false);
                    JdbcGuard.create().check(connection, id, lowerToken);
                    return true;
                  }))
              .isInstanceOf(StaleTokenException.class);
        });
  }

  @Test
  void guardInsideAFencedMethod_stillWorks() {
    assumeGuardTable();
    calls.transactional(
        id,
        () -> {
          new JdbcTemplateGuard(bank.jdbc).check(Bank.lease());
          deposit();
        });
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void swallowedRejection_stillReachesTheCaller() {
    assertRolledBack(() ->
        calls.programmatic(
            id,
            () -> {
              loseLock();
              assertThatThrownBy(this::commitDeposit).isInstanceOf(FencedRollbackException.class);
            }));
  }

  @Test
  void sessionEndedByTheDatabase_isARollback() {
    assertRolledBack(() ->
        calls.transactional(
            id,
            () -> {
              deposit();
              bank.spy.listener =
                  (step, connection) -> {
                    bank.spy.listener = SpyDataSource.NONE;
                    database.kill(connection, url);
                    bank.pool.getHikariPoolMXBean().softEvictConnections();
                    loseLock();
                  };
              bank.add(id, 1);
            }));
  }

  @Test
  void readOnlyTransaction_fencesOffEarlierHolders_andIsNotAPartialCommit() {
    assertRolledBack(() ->
        calls.programmatic(
            id,
            () -> {
              bank.transaction(Propagation.REQUIRED, true, this::read);
              assertThat(acceptedToken()).isEqualTo(Bank.lease().fencingToken());
              recordHigherToken();
              bank.transaction(Propagation.REQUIRED, true, this::readAndFail);
            }));
  }

  /** MariaDB's driver and H2 treat the read-only flag only as a hint, and allow writes. */
  @Test
  void writeInAReadOnlyTransaction_isFencedToo() {
    assertThatThrownBy(() ->
            calls.readOnly(
                id,
                () -> {
                  bank.add(id, 5);
                  recordHigherToken();
                }))
        .hasMessageFindingMatch("(?i)read.only|rolled back");
    assertThat(bank.committedBalance(id)).isZero();
  }

  @Test
  void readLockHolder_doesNotRecordItsFencingToken() {
    assumeGuardTable();
    calls.shared(id, this::deposit);
    assertThat(bank.committedBalance(id)).isOne();
    assertThat(acceptedToken()).isZero();
  }

  @Test
  void methodCalledBySecondListener_alsoCommitsFirstListenersWrite() {
    bank.transaction(() -> {
      Bank.afterCommit(() -> bank.add(id, 1));
      Bank.afterCompletion(() -> calls.programmatic(id, () -> bank.add(id, 10)));
    });
    assertThat(bank.committedBalance(id)).isEqualTo(11);
  }

  @Test
  void callersTransaction_isRefused_unlessTheMethodHasItsOwn() {
    assertRefused(
        "already open", () -> bank.transaction(() -> calls.transactional(id, this::deposit)));
    bank.transaction(() -> calls.requiresNew(id, this::deposit));
    bank.transaction(() -> {
      assertThatThrownBy(() -> calls.requiresNew(id, this::depositWithAStaleToken))
          .isInstanceOf(FencedRollbackException.class);
      bank.deposit(id, 10);
    });
    assertThat(bank.committedBalance(id)).isEqualTo(11);
  }

  @Test
  void secondTransactionOnTheSameDatabase_commits_andIsFenced() {
    String other = bank.openAccount();
    calls.transactional(
        id,
        () -> {
          deposit();
          calls.requiresNew(id, () -> bank.add(other, 1));
          calls.requiresNew(other, () -> bank.add(other, 1));
          inTransaction(
              sameDatabaseManager,
              () ->
                  jdbcFor(sameDatabaseManager)
                      .update("UPDATE account SET balance = balance + 1 WHERE id = ?", other));
        });
    assertThat(bank.committedBalance(id)).isOne();
    assertThat(bank.committedBalance(other)).isEqualTo(3);
    assertRolledBack(() ->
        calls.transactional(
            other,
            () ->
                bank.transaction(
                    Propagation.REQUIRES_NEW,
                    false,
                    () -> {
                      id = bank.openAccount();
                      deposit();
                      bank.recordHigherToken(other);
                    })));
  }

  private static JdbcTemplate jdbcFor(PlatformTransactionManager manager) {
    return new JdbcTemplate(((DataSourceTransactionManager) manager).getDataSource());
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
    assertThat(bank.committedBalance(id)).isEqualTo(3);
  }

  @Test
  void rollbackToASavepoint_keepsTheRecordedToken() {
    TransactionTemplate nested =
        new TransactionTemplate(access == Access.JPA ? sameDatabaseManager : bank.manager);
    nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    calls.programmatic(
        id,
        () ->
            nested.executeWithoutResult(outer -> {
              nested.executeWithoutResult(TransactionStatus::setRollbackOnly);
              nested.executeWithoutResult(inner -> assertThat(inner.hasSavepoint()).isTrue());
            }));
    assertThat(acceptedToken()).isPositive();
  }

  @Test
  void nestedLocks_areAllChecked() {
    assertRefused(
        "already open",
        () -> calls.transactional("other", () -> calls.transactional(id, this::deposit)));
    assertRolledBack(() ->
        calls.programmatic(
            id,
            () -> {
              loseLock();
              calls.transactional("other", this::deposit);
            }));
    calls.transactional(id, () -> calls.transactional(id, this::deposit));
    assertThatThrownBy(() ->
            calls.programmatic(
                "other",
                () -> {
                  calls.transactional(id, this::deposit);
                  calls.transactional(id, this::depositWithAStaleToken);
                }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(bank.committedBalance(id)).isEqualTo(2);
  }

  @Test
  void statementOutsideATransaction_isFenced() {
    String write = "UPDATE account SET balance = 5 WHERE id = ?";
    List<Runnable> writes =
        List.of(
            () -> bank.jdbc.update(write, id),
            () -> bank.jdbc.batchUpdate(write, List.<Object[]>of(new Object[] {id})),
            () -> unmanaged.update(write, id),
            () -> bank.transaction(Propagation.SUPPORTS, false, () -> bank.jdbc.update(write, id)));
    for (Runnable statement : writes) {
      id = bank.openAccount();
      assertRolledBack(() ->
          calls.programmatic(
              id,
              () -> {
                bank.transaction(Propagation.REQUIRED, true, this::read);
                recordHigherToken();
                statement.run();
              }));
      id = bank.openAccount();
      calls.programmatic(id, statement);
      assertThat(bank.committedBalance(id)).isEqualTo(5);
    }
  }

  @Test
  void queryOutsideATransaction_fencesOffEarlierHolders() {
    calls.programmatic(id, this::read);
    assertThat(acceptedToken()).isPositive();
  }

  @Test
  void writeOutsideATransaction_countsAsACommit() {
    assertThatThrownBy(() ->
            calls.programmatic(
                id,
                () -> {
                  bank.add(id, 1);
                  loseLock();
                  commitDeposit();
                }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void methodWithoutStatements_reportsALostLock() {
    assertRolledBack(() -> calls.programmatic(id, this::loseLock));
  }

  private List<String> commitsInSql() {
    List<String> all = new ArrayList<>(List.of("COMMIT", "CREATE TABLE never_created (id INT)"));
    if (database.isPostgresql()) {
      all.add("SELECT 1; COMMIT");
    } else if (database != Database.H2) {
      all.addAll(List.of("ANALYZE TABLE account", "SET autocommit = 1", "CALL commits()"));
    }
    return all;
  }

  @Test
  void updatableResultSet_isFenced() {
    Consumer<Runnable> update =
        beforeUpdate ->
            bank.jdbc.execute((Connection connection) -> {
              try (var query =
                  connection.prepareStatement(
                      "SELECT id, balance FROM account WHERE id = ?",
                      ResultSet.TYPE_FORWARD_ONLY,
                      ResultSet.CONCUR_UPDATABLE)) {
                query.setString(1, id);
                ResultSet row = query.executeQuery();
                row.next();
                row.updateInt(2, 5);
                beforeUpdate.run();
                row.updateRow();
                return true;
              }
            });
    assertRolledBack(() -> calls.programmatic(id, () -> update.accept(this::recordHigherToken)));
    id = bank.openAccount();
    calls.programmatic(id, () -> update.accept(() -> {}));
    assertThat(bank.committedBalance(id)).isEqualTo(5);
  }

  @Test
  void readOnlyTransaction_runsQueryContainingWriteKeyword() {
    calls.readOnly(
        id, () -> bank.jdbc.queryForList("SELECT id FROM account -- as of the last update"));
    assertThat(acceptedToken()).isPositive();
  }

  @Test
  void callersSessionCache_isRefreshedAfterAcquiring() {
    bank.transaction(
        Propagation.SUPPORTS,
        false,
        () -> {
          read();
          bank.externalJdbc.update("UPDATE account SET balance = 100 WHERE id = ?", id);
          calls.unfenced(id, () -> assertThat(bank.balance(id)).isEqualTo(100));
        });
  }

  /** Simulates lazy loading, which can use the connection of a suspended transaction. */
  @Test
  void suspendedTransactionOfTheCaller_canBeRead_andStaysOpen() {
    assumeFalse(manuallyWired, "Only with auto-configuration");
    Runnable caller =
        () -> {
          Connection callersConnection = DataSourceUtils.getConnection(bank.jdbc.getDataSource());
          JdbcTemplate suspended =
              new JdbcTemplate(new SingleConnectionDataSource(callersConnection, true));
          String other = bank.openAccount();
          bank.add(id, 1);
          calls.requiresNew(
              other,
              () -> {
                suspended.queryForList("SELECT id FROM account");
                assertThat(bank.currentToken(other)).isPositive();
              });
          assertRefused(
              "began before the lock",
              () -> calls.requiresNew(other, () -> suspended.update("DELETE FROM account")));
        };
    calls.transactional(id, caller);
    assertThat(bank.committedBalance(id)).isOne();
    id = bank.openAccount();
    bank.transaction(caller);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void commitIssuedAsSql_isFenced() {
    for (String commit : commitsInSql()) {
      id = bank.openAccount();
      assertRolledBack(() ->
          calls.transactional(
              id,
              () -> {
                bank.add(id, 1);
                recordHigherToken();
                bank.jdbc.execute(commit);
              }));
    }
    assertRefused("in SQL", () -> calls.programmatic(id + "x", () -> bank.jdbc.execute("BEGIN")));
  }

  @Test
  void rejectedWriteInListener_isReported() {
    assertThatThrownBy(() ->
            calls.transactional(
                id,
                () -> {
                  deposit();
                  Bank.afterCompletion(this::recordHigherToken);
                  Bank.afterCompletion(() -> bank.add(id, 10));
                }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void methodCalledByAListener_commitsBeforeItReturns() {
    List<Integer> committedBalances = new ArrayList<>();
    bank.transaction(() ->
        Bank.afterCompletion(() -> {
          bank.add(bank.openAccount(), 1);
          calls.requiresNew(id, this::deposit);
          committedBalances.add(bank.committedBalance(id));
          calls.programmatic(id, () -> bank.add(id, 10));
          committedBalances.add(bank.committedBalance(id));
        }));
    assertThat(committedBalances).containsExactly(1, 11);
  }

  @Test
  void notSupportedInsideTheTransaction_isFenced_orRefusedWithoutAProxy() {
    Runnable suspended =
        () -> {
          if (!manuallyWired) {
            recordHigherToken();
            bank.add(id, 1);
          }
        };
    Runnable call =
        () ->
            calls.transactional(
                id, () -> bank.transaction(Propagation.NOT_SUPPORTED, false, suspended));
    if (manuallyWired) {
      assertRefused("NOT_SUPPORTED", call);
    } else {
      assertRolledBack(call);
    }
  }

  @Test
  void innerLockBusyAfterACommit_throwsPartialCommitException() throws InterruptedException {
    try (Lease busy = bank.context.getBean(LockClient.class).lock("busy").acquire(TIMEOUT)) {
      Runnable inner = () -> calls.withoutWaiting(busy.name());
      assertThatThrownBy(() -> calls.transactional(id, inner))
          .isInstanceOf(LockNotAcquiredException.class);
      assertThatThrownBy(() ->
              calls.programmatic(
                  id,
                  () -> {
                    commitDeposit();
                    inner.run();
                  }))
          .isInstanceOf(PartialCommitException.class)
          .hasCauseInstanceOf(LockNotAcquiredException.class);
    }
    assertThat(bank.committedBalance(id)).isOne();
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
  void secondDatabase_hasItsOwnGuardRow() {
    AtomicLong token = new AtomicLong();
    calls.transactional(
        id,
        () -> {
          inTransaction(
              secondManager, () -> secondDatabase.update("INSERT INTO account VALUES (?, 1)", id));
          deposit();
          token.set(acceptedToken());
        });
    assertThat(Bank.acceptedToken(secondDatabase, id)).isPositive().isEqualTo(token.get());
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void lossBetweenTheCommitsOfTwoDatabases_keepsOnlyTheFirst() {
    Runnable insert =
        () -> {
          secondDatabase.update("INSERT INTO account VALUES (?, 1)", id);
          loseLock();
        };
    assertThatThrownBy(() ->
            calls.programmatic(
                id,
                () -> {
                  commitDeposit();
                  inTransaction(secondManager, insert);
                }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(bank.committedBalance(id)).isOne();
    assertThat(secondDatabase.queryForList("SELECT id FROM account WHERE id = ?", id)).isEmpty();
  }

  @Test
  void asyncMethod_isFencedOnItsExecutor() {
    calls.async(id, this::deposit);
    await()
        .atMost(TIMEOUT)
        .until(() ->
            bank.committedBalance(id) == 1
                && !bank.context.getBean(LockClient.class).lock(id).isLocked());
    assertThat(acceptedToken()).isPositive();
  }

  @Test
  void ambiguousName_isRefused() {
    assertThatThrownBy(() -> calls.transactional(Optional.of(id), this::deposit))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Optional");
  }

  @Test
  void pruning_deletesOnlyUnusedGuardRows() throws SQLException {
    assumeGuardTable();
    calls.transactional("idle", this::read);
    calls.transactional(id, this::read);
    JdbcGuard.create().prune(bank.jdbc.getDataSource(), Duration.ofDays(7));
    bank.jdbc.update("UPDATE holdfast_guard_seen SET seen_at = 0");
    calls.transactional(id, this::read);
    JdbcGuard.create().prune(bank.jdbc.getDataSource(), Duration.ofDays(7));
    assertThat(bank.jdbc.queryForList("SELECT token FROM holdfast_guard", Long.class))
        .containsExactly(acceptedToken());
  }
}
