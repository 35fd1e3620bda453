package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.jdbc.CommitUnknownException;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.PGConnection;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** The plain call, on its own and together with fenced methods. */
@Tag("slow")
class FencedDatabaseTest {

  private static final Duration WAIT = Duration.ofMinutes(1);

  private String url;
  private Bank bank;
  private LockClient locks;
  private FencedDatabase database;

  private void start(Database product, Store store) {
    url = product.create();
    bank = new Bank.Setup(url, Access.JDBC).store(store).start();
    bank.openAccount("a");
    bank.openAccount("b");
    locks = bank.context.getBean(LockClient.class);
    database = FencedDatabase.of(bank.pool);
  }

  @AfterEach
  void stop() {
    if (bank != null) {
      try (Bank closed = bank) {
        closed.assertNothingLeaks();
      }
    }
  }

  private static JdbcTemplate on(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
  }

  private static int deposit(Connection connection, String id) {
    int balance = Site.rows(on(connection)).get(id) + 1;
    on(connection).update("UPDATE account SET balance = ? WHERE id = ?", balance, id);
    return balance;
  }

  private static <T> T onAnotherThread(Callable<T> work) throws Exception {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(task).start();
    return task.get(1, TimeUnit.MINUTES);
  }

  @ParameterizedTest
  @CsvSource({"H2, MEMORY", "POSTGRESQL, SQL", "MARIADB, SQL"})
  void everyForm_commitsAndReleases(Database product, Store store) throws Exception {
    start(product, store);
    DistributedLock lock = locks.lock("a");
    database.run(lock, it -> deposit(it, "a"));
    int second = database.call(lock, Duration.ZERO, it -> deposit(it, "a"));
    try (Lease lease = lock.acquire()) {
      database.run(lease, it -> deposit(it, "a"));
      assertThatThrownBy(() -> database.run(lock, Duration.ZERO, it -> deposit(it, "a")))
          .isInstanceOf(LockNotAcquiredException.class);
    }
    lock.lock();
    try {
      database.run(lock, it -> deposit(it, "a"));
    } finally {
      lock.unlock();
    }
    database.run(
        locks.multiLock(List.of(locks.lock("b"), lock)),
        WAIT,
        it -> {
          try (it) {
            deposit(it, "a");
          }
          deposit(it, "b");
        });
    assertThat(second).isEqualTo(2);
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 5, "b", 1));
    assertThat(lock.isLocked()).isFalse();
    assertThat(bank.hasGuardTable()).isEqualTo(store.hasGuardTable());
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, MEMORY", "POSTGRESQL, SQL", "MARIADB, MEMORY"})
  void readers_overlap_andAStaleMemberRollsBack(Database product, Store store) throws Exception {
    start(product, store);
    DistributedLock reader = locks.readWriteLock("a").readLock();
    database.run(
        reader,
        first -> {
          Map<String, Integer> rows = Site.rows(on(first));
          Map<String, Integer> seen =
              onAnotherThread(() -> database.call(reader, it -> Site.rows(on(it))));
          assertThat(seen).isEqualTo(rows);
          first.commit();
          assertThat(Site.rows(on(first))).isEqualTo(rows);
        });
    assertThatThrownBy(
            () ->
                database.run(
                    locks.multiLock(List.of(locks.lock("a"), locks.lock("b"))),
                    it -> {
                      deposit(it, "b");
                      bank.recordHigherToken("a");
                    }))
        .isInstanceOf(RolledBackException.class)
        .hasMessageContainingAll("lock 'a'", "was rolled back", "not undone");
    assertThat(bank.committedBalance("b")).isZero();
  }

  @Test
  void ownException_rollsBack_andPassesUnchanged() {
    start(Database.H2, Store.MEMORY);
    IOException own = new IOException();
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    it -> {
                      deposit(it, "a");
                      throw own;
                    }))
        .isSameAs(own);
    assertThat(bank.committedBalance("a")).isZero();
  }

  @Test
  void commitOnAnotherThread_isFenced_andItsRejectionCannotBeSwallowed() {
    start(Database.H2, Store.MEMORY);
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    it -> {
                      deposit(it, "a");
                      it.commit();
                      bank.recordHigherToken("a");
                      assertThatThrownBy(
                              () ->
                                  onAnotherThread(
                                      () -> {
                                        it.setAutoCommit(true);
                                        return deposit(it, "a");
                                      }))
                          .hasCauseInstanceOf(PartlyCommittedException.class);
                    }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(bank.committedBalance("a")).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void lostAnswerToTheCommit_isUnknown(Database product) {
    start(product, Store.MEMORY);
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    it -> {
                      deposit(it, "a");
                      bank.spy.listener =
                          (step, driver) -> {
                            if (step.equals("commit")) {
                              driver.commit();
                              driver.close();
                            }
                          };
                    }))
        .isInstanceOf(CommitUnknownException.class);
    assertThat(bank.committedBalance("a")).isOne();
  }

  @Test
  void commitThatPostgresqlRefuses_isAnSqlException() {
    start(Database.POSTGRESQL, Store.MEMORY);
    bank.externalJdbc.execute("CREATE TABLE once (id INT UNIQUE DEFERRABLE INITIALLY DEFERRED)");
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"), it -> on(it).update("INSERT INTO once VALUES (1), (1)")))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("duplicate key");
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    it -> {
                      deposit(it, "a");
                      assertThatThrownBy(() -> on(it).execute("SELECT 1 / 0")).isNotNull();
                    }))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("transaction is aborted");
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    it -> {
                      assertThatThrownBy(() -> on(it).execute("SELECT ln(0)")).isNotNull();
                      it.commit();
                    }))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("transaction is aborted");
    assertThat(bank.committedBalance("a")).isZero();
  }

  @Test
  void lossAfterTheCommit_doesNotFailTheCall() throws Exception {
    start(Database.H2, Store.MEMORY);
    database.run(
        locks.lock("a"),
        it -> {
          deposit(it, "a");
          it.commit();
          locks.revoke("a", bank.currentToken("a"), RevokeMode.FORCE, Duration.ZERO);
        });
    assertThat(bank.committedBalance("a")).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void missingGuardTable_namesTheCallThatCreatesIt(Database product) throws Exception {
    start(product, Store.MEMORY);
    FencedDatabase guarded = database.withGuard(JdbcGuard.inTable("tokens"));
    assertThatThrownBy(() -> guarded.run(locks.lock("a"), it -> deposit(it, "a")))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("tokens is missing", "createGuardTable()");
    guarded.createGuardTable();
    guarded.run(locks.lock("a"), it -> deposit(it, "a"));
    assertThat(bank.committedBalance("a")).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"MEMORY", "SQL"})
  void plainSuccessor_stopsAFencedMethod(Store store) throws Exception {
    start(Database.POSTGRESQL, store);
    try (LockClient other =
        LockClient.connect(store == Store.SQL ? url : "memory://" + UUID.randomUUID())) {
      Runnable takeOver =
          () -> {
            if (store == Store.SQL) {
              bank.endSession();
            } else {
              other.raiseTokens(Bank.lease().fencingToken());
            }
            assertThatCode(
                    () ->
                        onAnotherThread(
                            () -> database.call(other.lock("a"), WAIT, it -> deposit(it, "a"))))
                .doesNotThrowAnyException();
          };
      assertThatThrownBy(
              () -> bank.calls.transactional("a", () -> bank.deposit("a", 100, takeOver)))
          .isInstanceOf(FencedRollbackException.class);
    }
    assertThat(bank.committedBalance("a")).isOne();
  }

  @Test
  void nestedCalls_checkTheOuterLock_andCountTheInnerCommit() {
    start(Database.POSTGRESQL, Store.MEMORY);
    FencedDatabase onBean = FencedDatabase.of(bank.jdbc.getDataSource());
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    outer -> database.run(locks.lock("a"), Duration.ofHours(1), it -> {})))
        .hasMessageContaining("the call around it holds");
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"),
                    outer -> {
                      onBean.run(locks.lock("b"), it -> deposit(it, "b"));
                      bank.recordHigherToken("a");
                      onBean.run(locks.lock("b"), it -> deposit(it, "b"));
                    }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThatThrownBy(
            () ->
                bank.calls.transactional(
                    "c",
                    () -> {
                      bank.deposit("a", 1);
                      assertThatCode(() -> onBean.run(Bank.lease(), it -> deposit(it, "b")))
                          .doesNotThrowAnyException();
                      bank.recordHigherToken("c");
                    }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 0, "b", 2));
  }

  @ParameterizedTest
  @CsvSource({"MEMORY, nothing", "SQL, nothing", "MEMORY, schema", "MEMORY, setting"})
  void driversObjectThatIsKeptAcrossACommit_staysFenced(Store store, String next) throws Exception {
    start(Database.POSTGRESQL, store);
    Function<Runnable, FencedDatabase.Action<RuntimeException>> twoChunks =
        between ->
            it -> {
              Connection driver = (Connection) it.unwrap(PGConnection.class);
              deposit(driver, "a");
              String schema = it.getSchema();
              it.commit();
              if (next.equals("schema")) {
                it.setSchema(schema);
              } else if (next.equals("setting")) {
                on(it).execute("SET LOCAL work_mem = '8MB'");
              }
              between.run();
              deposit(driver, "b");
            };
    database.run(locks.lock("a"), twoChunks.apply(() -> {}));
    assertThatThrownBy(
            () -> database.run(locks.lock("a"), twoChunks.apply(() -> bank.recordHigherToken("a"))))
        .isInstanceOf(PartlyCommittedException.class);
    assertThatThrownBy(
            () ->
                bank.calls.programmatic(
                    "b",
                    () ->
                        bank.jdbc.execute(
                            (Connection it) -> {
                              it.setAutoCommit(false);
                              twoChunks.apply(() -> bank.recordHigherToken("b")).run(it);
                              it.commit();
                              return true;
                            })))
        .isInstanceOf(PartialCommitException.class);
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 3, "b", 1));
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void writeThatAnEarlierBorrowerAbandoned_isNotCommitted(Database product) throws Exception {
    start(product, Store.MEMORY);
    var tomcat = new org.apache.tomcat.jdbc.pool.DataSource();
    tomcat.setDataSource(bank.spy);
    tomcat.setDefaultAutoCommit(false);
    tomcat.setInitialSize(1);
    tomcat.setMaxActive(1);
    try {
      new JdbcTemplate(tomcat).update("UPDATE account SET balance = 50");
      FencedDatabase.of(tomcat).run(locks.lock("a"), it -> deposit(it, "a"));
    } finally {
      tomcat.close();
    }
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 1, "b", 0));
  }

  @Test
  void fencedMethodInsideAPlainCall_isRefused() {
    start(Database.H2, Store.MEMORY);
    assertThatThrownBy(
            () ->
                database.run(
                    locks.lock("a"), it -> bank.calls.transactional("b", () -> bank.add("b", 1))))
        .hasMessageContaining("inside a FencedDatabase call");
    assertThat(bank.committedBalance("b")).isZero();
  }

  @Test
  void nestedCallUnderTheSameHold_doesNotFailTheOuterSnapshot() throws Exception {
    start(Database.POSTGRESQL, Store.MEMORY);
    DistributedLock lock = locks.lock("a");
    lock.lock();
    try {
      FencedDatabase.of(bank.jdbc.getDataSource())
          .run(
              lock,
              outer -> {
                outer.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
                deposit(outer, "a");
                database.run(lock, inner -> deposit(inner, "b"));
                outer.createStatement().getConnection().close();
              });
    } finally {
      lock.unlock();
    }
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 1, "b", 1));
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void sourceThatResetsNothing_getsNeitherSettingsNorWorkBack(Database product) throws Exception {
    start(product, Store.MEMORY);
    try (Connection driver = DriverManager.getConnection(url)) {
      ProxyFactory wrapper =
          new ProxyFactory(
              Connection.class,
              (MethodInterceptor)
                  call -> {
                    if (call.getMethod().getName().equals("rollback")) {
                      throw new SQLException("No rollback");
                    }
                    return call.proceed();
                  });
      wrapper.setTarget(driver);
      FencedDatabase shared =
          FencedDatabase.of(new SingleConnectionDataSource((Connection) wrapper.getProxy(), true));
      int isolation = driver.getTransactionIsolation();
      Connection kept =
          shared.call(
              locks.lock("a"),
              it -> {
                it.setReadOnly(true);
                it.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                assertThat(Site.rows(on(it))).hasSize(2);
                return it;
              });
      assertThatThrownBy(kept::createStatement).hasMessageContaining("has ended");
      assertThat(driver.getAutoCommit()).isTrue();
      assertThat(driver.isReadOnly()).isFalse();
      assertThat(driver.getTransactionIsolation()).isEqualTo(isolation);

      assertThatThrownBy(
              () ->
                  shared.run(
                      locks.lock("a"),
                      it -> {
                        deposit(it, "a");
                        bank.recordHigherToken("a");
                      }))
          .isInstanceOf(RolledBackException.class)
          .hasMessageNotContaining("rolled back");
      assertThatThrownBy(driver::commit).isInstanceOf(SQLException.class);
    }
    assertThat(bank.committedBalance("a")).isZero();
  }

  @Test
  void callersTransaction_isRefused_andStaysIntact() {
    start(Database.MARIADB, Store.MEMORY);
    FencedDatabase joining =
        FencedDatabase.of(new TransactionAwareDataSourceProxy(bank.jdbc.getDataSource()));
    bank.transaction(
        () -> {
          bank.add("b", 1);
          assertThatThrownBy(() -> joining.run(locks.lock("a"), it -> deposit(it, "a")))
              .isInstanceOf(IllegalStateException.class)
              .hasMessageContaining("open transaction");
          assertThat(bank.committedBalance("b")).isZero();
        });
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 0, "b", 1));
  }

  @Test
  @Tag("slow")
  void idleTimeout_endsTheTransaction_andIsNamed() {
    start(Database.POSTGRESQL, Store.MEMORY);
    assertThatThrownBy(
            () ->
                database
                    .withIdleTimeout(Duration.ofSeconds(1))
                    .run(
                        locks.lock("a"),
                        it -> {
                          deposit(it, "a");
                          // Waits for the row until the database has ended that transaction.
                          bank.externalJdbc.update("UPDATE account SET balance = balance + 10");
                          // The client starts to count idle time later than the server.
                          bank.externalJdbc.execute("SELECT pg_sleep(1)");
                        }))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("withIdleTimeout");
    assertThat(bank.committedBalance("a")).isEqualTo(10);
  }

  @Test
  @Tag("slow")
  void duringAMove_callersOfEachStepUseTheGuardTable() throws Exception {
    start(Database.POSTGRESQL, Store.SQL);
    try (RedisServer redis = RedisServer.start();
        LockClient moving = LockClient.builder(redis.uri()).previousStore(url).connect();
        LockClient moved = LockClient.connect(redis.uri())) {
      assertThatThrownBy(() -> database.run(moving.lock("a"), it -> deposit(it, "a")))
          .hasMessageContaining("createGuardTable()");
      database.createGuardTable();
      for (LockClient client : List.of(locks, moving, locks, moving, moved, moving)) {
        try (Lease lease = client.lock("a").acquire(WAIT)) {
          database.run(lease, it -> deposit(it, "a"));
          assertThat(Bank.acceptedToken(bank.externalJdbc, "a")).isEqualTo(lease.fencingToken());
        }
      }
    }
    assertThat(bank.committedBalance("a")).isEqualTo(6);
  }
}
