package dev.holdfast.guard.jdbc;

import static dev.holdfast.guard.testing.Work.deposit;
import static dev.holdfast.guard.testing.Work.on;
import static dev.holdfast.guard.testing.Work.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.testing.AbstractBank;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The plain call. The Spring Boot starter tests it together with fenced methods. */
class FencedDatabaseTest {

  private static final Duration WAIT = Duration.ofMinutes(1);

  private String url;
  private PlainBank bank;
  private LockClient locks;
  private FencedDatabase database;

  private void start(Database product, Store store) {
    url = product.create();
    bank = new PlainBank(url, store);
    bank.openAccount("a");
    bank.openAccount("b");
    locks = bank.locks();
    database = bank.database;
  }

  @AfterEach
  void stop() {
    if (bank != null) {
      try (PlainBank closed = bank) {
        closed.assertNothingLeaks();
      }
    }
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
    assertThatThrownBy(() ->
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
    assertThatThrownBy(() ->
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
    assertThatThrownBy(() ->
            database.run(
                locks.lock("a"),
                it -> {
                  deposit(it, "a");
                  it.commit();
                  bank.recordHigherToken("a");
                  assertThatThrownBy(() ->
                          onAnotherThread(() -> {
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
    assertThatThrownBy(() ->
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
    assertThatThrownBy(() ->
            database.run(locks.lock("a"), it -> on(it).update("INSERT INTO once VALUES (1), (1)")))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("duplicate key");
    assertThatThrownBy(() ->
            database.run(
                locks.lock("a"),
                it -> {
                  deposit(it, "a");
                  assertThatThrownBy(() -> on(it).execute("SELECT 1 / 0")).isNotNull();
                }))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("transaction is aborted");
    assertThatThrownBy(() ->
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

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void sourceThatResetsNothing_getsNeitherSettingsNorWorkBack(Database product) throws Exception {
    start(product, Store.MEMORY);
    try (Connection driver = DriverManager.getConnection(url)) {
      Connection wrapper =
          Wrapper.proxy(
              Connection.class,
              (self, method, args) -> {
                if (method.getName().equals("rollback")) {
                  throw new SQLException("No rollback");
                }
                return Wrapper.forward(driver, method, args);
              });
      FencedDatabase shared = FencedDatabase.of(new SingleConnectionDataSource(wrapper, true));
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

      assertThatThrownBy(() ->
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
  @Tag("slow")
  void idleTimeout_endsTheTransaction_andIsNamed() {
    start(Database.POSTGRESQL, Store.MEMORY);
    assertThatThrownBy(() ->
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
          assertThat(AbstractBank.acceptedToken(bank.externalJdbc, "a"))
              .isEqualTo(lease.fencingToken());
        }
      }
    }
    assertThat(bank.committedBalance("a")).isEqualTo(6);
  }
}
