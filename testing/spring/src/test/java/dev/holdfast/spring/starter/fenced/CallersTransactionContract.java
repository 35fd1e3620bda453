package dev.holdfast.spring.starter.fenced;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests locks that are released after the caller's transaction, by their effect on balances. The
 * application has Spring Boot's defaults, including its pool of ten and the database's isolation.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
abstract class CallersTransactionContract {

  private static final int POOL_SIZE = 10;
  private static final int REQUESTS = 24;

  private final Database database;
  private final Access access;
  private final Store store;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private String url;
  private Bank bank;
  private JoiningCalls calls;
  private LockClient client;
  private String id;
  private String other;

  /** The lease of the last {@link #deposit}. */
  private volatile Lease lease;

  CallersTransactionContract(Database database, Access access, Store store) {
    this.database = database;
    this.access = access;
    this.store = store;
  }

  @BeforeAll
  void start() {
    url = database.create();
    bank = new Bank.Setup(url, access).store(store).start();
    calls = bank.context.getBean(JoiningCalls.class);
    client = bank.context.getBean(LockClient.class);
  }

  @AfterAll
  void stop() {
    threads.shutdownNow();
    if (bank != null) {
      bank.close();
    }
  }

  @BeforeEach
  void openAccounts() {
    id = bank.openAccount();
    other = bank.openAccount();
  }

  @AfterEach
  void assertNothingLeaks() {
    bank.spy.listener = SpyDataSource.NONE;
    bank.spy.beforeAutoCommit = () -> {};
    bank.assertNothingLeaks();
    assertThat(client.status().held()).isEmpty();
  }

  private void deposit() {
    lease = Bank.lease();
    bank.deposit(id, 1);
  }

  private void transaction(Isolation isolation, Runnable work) {
    bank.transaction(template -> template.setIsolationLevel(isolation.value()), work);
  }

  /** A caller that has read the account, and written another, before it takes the lock. */
  private void afterEarlierStatements(Runnable work) {
    transaction(
        database.isPostgresql() ? Isolation.DEFAULT : Isolation.READ_COMMITTED,
        () -> {
          bank.balance(id);
          bank.add(other, 1);
          work.run();
        });
  }

  private void loseLock() {
    try {
      if (store == Store.MEMORY) {
        client.revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
      } else {
        bank.endSession();
        client.lock("finds the session ended").run(Duration.ofMinutes(1), _ -> {});
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    await().pollInterval(Duration.ofMillis(1)).until(() -> !lease.isHeld());
  }

  private void assertBalances(int ofId, int ofOther) {
    assertThat(List.of(bank.committedBalance(id), bank.committedBalance(other)))
        .containsExactly(ofId, ofOther);
  }

  /** Each request holds a connection, and the first holder proceeds once the pool is empty. */
  private void depositWithAnEmptyPool(
      Isolation isolation, Runnable first, BiConsumer<String, Runnable> locked) throws Exception {
    AtomicBoolean isFirstHolder = new AtomicBoolean(true);
    Runnable work =
        () -> {
          if (isFirstHolder.getAndSet(false)) {
            await().atMost(1, MINUTES).until(() -> bank.activeConnections() == POOL_SIZE);
          }
          bank.deposit(id, 1);
        };
    Runnable caller =
        () -> {
          first.run();
          locked.accept(id, work);
        };
    List<CompletableFuture<Void>> requests = new ArrayList<>();
    for (int i = 0; i < REQUESTS; i++) {
      requests.add(CompletableFuture.runAsync(() -> transaction(isolation, caller), threads));
    }
    CompletableFuture.allOf(requests.toArray(CompletableFuture[]::new)).get(2, MINUTES);
  }

  @Test
  void waitersThatHoldTheWholePool_loseNoUpdate() throws Exception {
    depositWithAnEmptyPool(Isolation.DEFAULT, () -> {}, calls::unfenced);
    depositWithAnEmptyPool(Isolation.DEFAULT, () -> {}, calls::fenced);
    assertBalances(2 * REQUESTS, 0);
  }

  @Test
  void callersThatHaveReadAtReadCommitted_loseNoUpdate() throws Exception {
    depositWithAnEmptyPool(Isolation.READ_COMMITTED, () -> bank.balance(id), calls::unfenced);
    depositWithAnEmptyPool(Isolation.READ_COMMITTED, () -> bank.balance(id), calls::fenced);
    depositWithAnEmptyPool(
        Isolation.READ_COMMITTED,
        () -> bank.balance(id),
        (name, work) -> {
          try {
            Locks.acquireForTransaction(client, name, Duration.ofMinutes(2));
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
          work.run();
        });
    assertBalances(3 * REQUESTS, 0);
  }

  @Test
  void entityOfAnOpenView_isReread() {
    assumeTrue(access == Access.JPA, "Only for another store or access library");
    bank.withOpenInView(
        id,
        () -> {
          for (BiConsumer<String, Runnable> locked :
              List.<BiConsumer<String, Runnable>>of(
                  calls::unfenced, calls::fenced, calls::fenced)) {
            bank.externalJdbc.update("UPDATE account SET balance = balance + 10 WHERE id = ?", id);
            bank.transaction(() -> locked.accept(id, this::deposit));
          }
          // The view's connection is no longer fenced by the released lock.
          bank.transaction(() -> bank.deposit(other, 1));
        });
    assertBalances(33, 1);
  }

  @Test
  void lockLostBeforeTheCallersCommit_preventsIt(CapturedOutput output) {
    assertThatThrownBy(() -> depositAndLoseLock(calls::unfenced))
        .isInstanceOf(LockLostException.class);
    assertThatThrownBy(() -> depositAndLoseLock(calls::fenced))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(0, 0);
    assertThat(output)
        .contains("and its transaction was rolled back", "Fencing covers only JDBC work")
        .doesNotContain("not protected");

    depositAndLoseLock(calls::withOnLostLog);
    assertBalances(1, 1);
  }

  private void depositAndLoseLock(BiConsumer<String, Runnable> locked) {
    afterEarlierStatements(() -> {
      locked.accept(id, this::deposit);
      loseLock();
    });
  }

  @Test
  void successorsToken_rejectsTheCallersCommit_whileItsLeaseLooksValid() {
    assertThatThrownBy(() ->
            bank.transaction(() -> {
              calls.fenced(id, this::deposit);
              bank.add(other, 1);
              bank.recordHigherToken(id);
              assertThat(lease.isHeld()).isTrue();
            }))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(0, 0);
  }

  @Test
  void successorsToken_rejectsAnEarlierWrite_evenIfTheMethodRunsNoStatement() {
    assumeTrue(store.hasGuardTable(), "Only for another store or access library");
    assertThatThrownBy(
            () -> afterEarlierStatements(() -> calls.fenced(id, () -> bank.recordHigherToken(id))))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(0, 0);
  }

  @Test
  void everyLockOfTheTransaction_isCheckedAtItsCommit() {
    assertThatThrownBy(() ->
            bank.transaction(() -> {
              calls.fenced(id, () -> {});
              calls.fencedAll(List.of(other, other + "2"), () -> bank.deposit(other, 1));
              bank.recordHigherToken(id);
            }))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(0, 0);
  }

  @Test
  void lossOfAnEarlierCallsLock_failsItsReentry_andTheCommit() {
    assumeTrue(store == Store.MEMORY, "Only for another store or access library");
    Runnable loseFirstLock =
        () -> {
          calls.fenced(id, this::deposit);
          calls.fenced(other, () -> bank.deposit(other, 1));
          loseLock();
        };
    Runnable reenter =
        () -> {
          loseFirstLock.run();
          assertThatThrownBy(() -> calls.fenced(id, () -> {}))
              .isInstanceOf(FencedRollbackException.class);
        };

    for (Runnable work : List.of(loseFirstLock, reenter)) {
      assertThatThrownBy(() -> transaction(Isolation.READ_COMMITTED, work))
          .isInstanceOf(FencedRollbackException.class);
    }

    assertBalances(0, 0);
  }

  @Test
  void overlappingCalls_joinOneTransaction() {
    afterEarlierStatements(() -> {
      calls.fenced(id, this::deposit);
      calls.fencedAll(List.of(id, other), () -> bank.deposit(id, 1));
      calls.fenced(id, () -> calls.fenced(other + "2", this::deposit));
      bank.calls.transactional(id, this::deposit);
      assertThat(client.status().held()).hasSize(3);
    });
    assertBalances(4, 1);
    assertThat(bank.currentToken(other)).isPositive();
  }

  @Test
  void loopOverManyLocks_checksEachOnlyAtFirstUseAndAtTheCommit() {
    int locks = 40;
    Thread caller = Thread.currentThread();
    AtomicInteger checks = new AtomicInteger();
    bank.spy.listener =
        (sql, connection) -> {
          if (Thread.currentThread() == caller
              && sql.matches("(?s).*holdfast_(guard|resource).*")) {
            checks.incrementAndGet();
          }
        };
    afterEarlierStatements(
        () -> IntStream.range(0, locks).forEach(i -> calls.fenced(id + i, () -> bank.add(id, 1))));
    assertBalances(locks, 1);
    assertThat(checks).hasValueBetween(locks, 5 * locks);
  }

  @Test
  void earlierHolderInMidCommit_finishesBeforeTheCallReads() throws SQLException {
    assumeTrue(store.hasGuardTable(), "Only for another store or access library");
    try (Connection earlier = DriverManager.getConnection(url)) {
      earlier.setAutoCommit(false);
      new JdbcTemplate(new SingleConnectionDataSource(earlier, true))
          .update("UPDATE account SET balance = 10 WHERE id = ?", id);
      JdbcGuard.create().check(earlier, id, 1);
      // It commits only when the call is about to wait for its guard row, or polls it again.
      AtomicInteger polls = new AtomicInteger();
      bank.spy.listener =
          (sql, connection) -> {
            if (sql.contains("INSERT INTO holdfast_guard")
                || (sql.contains("checks < 0") && polls.incrementAndGet() == 2)) {
              earlier.commit();
            }
          };
      afterEarlierStatements(() -> calls.fenced(id, this::deposit));
    }
    assertBalances(11, 1);
  }

  @Test
  void transactionOfAnOuterFencedMethod_canBeJoined() {
    bank.calls.transactional(
        other,
        () -> {
          calls.fenced(id, this::deposit);
          bank.deposit(other, 1);
          assertThat(lease.isHeld()).isTrue();
        });
    assertBalances(1, 1);
  }

  @Test
  void swallowedLoss_stillPreventsTheCallersCommit() {
    Runnable loses =
        () -> {
          deposit();
          loseLock();
        };
    assertThatThrownBy(() ->
            bank.transaction(() ->
                assertThatThrownBy(() -> calls.fenced(id, loses))
                    .isInstanceOf(FencedRollbackException.class)))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(0, 0);
  }

  @Test
  void pausedCallerWhoseSessionWasEnded_learnsOfTheLoss() {
    assertThatThrownBy(() ->
            bank.transaction(() -> {
              calls.fenced(id, this::deposit);
              try {
                database.kill(DataSourceUtils.getConnection(bank.jdbc.getDataSource()), url);
              } catch (SQLException e) {
                throw new AssertionError(e);
              }
              loseLock();
            }))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(0, 0);
  }

  @Test
  void staleSnapshot_refusesAFencedCall_butNoOtherThatLeavesItUnused(CapturedOutput output) {
    Isolation repeatable = database.isPostgresql() ? Isolation.REPEATABLE_READ : Isolation.DEFAULT;
    transaction(repeatable, () -> calls.fenced(id, this::deposit));
    for (Isolation isolation : List.of(repeatable, repeatable, Isolation.SERIALIZABLE)) {
      transaction(
          isolation,
          () -> {
            bank.balance(id);
            assertThatThrownBy(() -> calls.fenced(id, this::deposit))
                .isInstanceOf(LockedDeclarationException.class)
                .hasMessageContainingAll("snapshot", "READ_COMMITTED");
            calls.unfenced(id, () -> {});
          });
    }
    assertBalances(1, 0);
    assertThat(output).doesNotContain("acquires a lock");
  }

  @Test
  void readOnlyCaller_canBeJoinedOnlyBeforeItsFirstStatement() {
    bank.transaction(Propagation.REQUIRED, true, () -> calls.fenced(id, () -> bank.balance(id)));
    assertThat(bank.currentToken(id)).isPositive();
    bank.transaction(
        Propagation.REQUIRED,
        true,
        () -> {
          bank.balance(id);
          assertThatThrownBy(() -> calls.fenced(id, () -> {}))
              .hasMessageContaining("read-only transaction has already run a statement");
        });
  }

  @Test
  void requiresNew_reentersTheLock_andCommitsOnItsOwn() {
    bank.transaction(() -> {
      calls.fenced(id, this::deposit);
      bank.calls.requiresNew(id, () -> bank.deposit(other, 1));
      calls.requiresNew(id, () -> bank.deposit(other, 1));
      bank.transaction(
          Propagation.REQUIRES_NEW, false, () -> calls.fenced(id, () -> bank.deposit(other, 1)));
      assertBalances(0, 3);
      assertThat(lease.isHeld()).isTrue();
    });
    assertBalances(1, 3);
  }

  @Test
  void requiresNew_writesUnderALockThatItsCallerTookAfterAQuery() {
    String third = bank.openAccount();
    Runnable fencedWrite = () -> bank.calls.requiresNew(id, () -> bank.add(third, 1));
    afterEarlierStatements(() -> {
      calls.fenced(id, () -> bank.add(id, 1));
      bank.calls.requiresNew(id, () -> bank.balance(third));
      bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.add(third, 10));
      fencedWrite.run();
      bank.transaction(
          Propagation.REQUIRES_NEW, false, () -> calls.fenced(id, () -> bank.add(third, 100)));
    });
    assertBalances(1, 1);
    assertThat(bank.committedBalance(third)).isEqualTo(111);
  }

  @Test
  void aspectThatLocksAroundRequiresNew_losesNoUpdate_ifItsCallersHaveQueried() throws Exception {
    HoldfastTemplate template = bank.context.getBean(HoldfastTemplate.class);
    Runnable aspect =
        () -> {
          Lock lock = template.getLock(id).fenced();
          lock.lock();
          try {
            bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.deposit(id, 1));
          } finally {
            lock.unlock();
          }
        };
    Runnable caller =
        () -> {
          for (int i = 0; i < 5; i++) {
            transaction(
                Isolation.READ_COMMITTED,
                () -> {
                  bank.balance(other);
                  aspect.run();
                });
          }
        };
    CompletableFuture.allOf(
            IntStream.range(0, 3)
                .mapToObj(_ -> CompletableFuture.runAsync(caller, threads))
                .toArray(CompletableFuture[]::new))
        .get(2, MINUTES);
    assertBalances(15, 0);
  }

  @Test
  void pausedCallerThatHasOnlyRead_blocksNoSuccessor_andCommitsNothing() {
    assumeTrue(store == Store.MEMORY, "Only for another store or access library");
    Runnable successor =
        () ->
            transaction(
                Isolation.READ_COMMITTED,
                () -> {
                  bank.balance(id);
                  calls.fenced(id, () -> bank.deposit(id, 10));
                });
    Runnable pause =
        () -> {
          loseLock();
          assertThat(CompletableFuture.runAsync(successor, threads))
              .succeedsWithin(Duration.ofMinutes(1));
        };
    Runnable holder =
        () -> {
          lease = Bank.lease();
          int read = bank.balance(id);
          pause.run();
          bank.store(id, read + 1, () -> {});
        };
    assertThatThrownBy(() -> afterEarlierStatements(() -> calls.fenced(id, holder)))
        .isInstanceOf(FencedRollbackException.class);
    assertBalances(10, 0);
  }

  @Test
  void callThatASavepointHasUndone_stillStoresItsToken() {
    assumeTrue(
        access == Access.JDBC && store.hasGuardTable(), "Only for another store or access library");
    TransactionTemplate nested = new TransactionTemplate(bank.manager);
    nested.setPropagationBehavior(Propagation.NESTED.value());
    afterEarlierStatements(() -> {
      nested.executeWithoutResult(status -> {
        calls.fenced(id, this::deposit);
        status.setRollbackOnly();
      });
      calls.fenced(id, this::deposit);
    });
    assertThat(Bank.acceptedToken(bank.jdbc, id)).isEqualTo(lease.fencingToken());
    assertBalances(1, 1);
  }

  /** JDBC commits a callback's writes only when Spring resets the connection. */
  @ParameterizedTest
  @CsvSource({"afterCommit,false", "afterCommit,true", "listener,false", "listener,true"})
  void callFromACommitCallback_holdsItsLockUntilItsWritesAreCommitted(
      String phase, boolean alreadyKept) {
    AtomicInteger written = new AtomicInteger();
    List<Integer> uncommittedAtRelease = new ArrayList<>();
    Runnable nextHolder =
        () -> {
          if (written.get() > 0 && !lease.isHeld()) {
            uncommittedAtRelease.add(written.get() - bank.committedBalance(id));
          }
        };
    Runnable write =
        () -> {
          lease = Bank.lease();
          bank.add(id, 1);
          written.incrementAndGet();
        };
    Runnable callback =
        () -> {
          calls.unfenced(id, write);
          nextHolder.run();
          bank.transaction(() -> calls.unfenced(id, write));
          nextHolder.run();
        };
    bank.spy.beforeAutoCommit = nextHolder;

    bank.transaction(() -> {
      if (phase.equals("afterCommit")) {
        Bank.afterCommit(callback);
      } else {
        Bank.afterCompletion(callback);
      }
      if (alreadyKept) {
        calls.unfenced(id, () -> {});
      }
    });
    nextHolder.run();

    assertThat(uncommittedAtRelease).containsOnly(0);
    assertBalances(2, 0);
  }

  @Test
  void commitCallbacks_areNotFencedByTheEndedTransaction() {
    bank.transaction(() -> {
      calls.fenced(id, this::deposit);
      Bank.afterCommit(() ->
          assertThatThrownBy(() -> calls.fenced(id, this::deposit))
              .hasMessageContaining("commit callback"));
      Bank.afterCompletion(() -> bank.add(other, 1));
      Bank.afterCompletion(() -> bank.calls.requiresNew(id, this::deposit));
    });
    assertBalances(2, 1);
  }
}
