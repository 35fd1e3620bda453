package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tests fenced methods whose read-only transactions are routed to a real PostgreSQL standby. The
 * tests pause its WAL replay to simulate replication lag.
 */
@Tag("slow")
class ReplicaTest {

  enum Routing {
    READ_ONLY_DATA_SOURCE,
    ROUTER_BY_READ_ONLY_FLAG,
    SEPARATE_BEAN
  }

  private static DatabaseServer primary;
  private static DatabaseReplica standby;

  @BeforeAll
  static void start() {
    primary = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    standby = new DatabaseReplica(primary);
  }

  @AfterAll
  static void stop() {
    standby.close();
    primary.close();
  }

  private static DataSource route(Routing routing, DataSource pool, DataSource replica) {
    if (routing == Routing.READ_ONLY_DATA_SOURCE) {
      LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(pool);
      lazy.setReadOnlyDataSource(replica);
      return lazy;
    }
    AbstractRoutingDataSource router =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return TransactionSynchronizationManager.isCurrentTransactionReadOnly();
          }
        };
    router.setTargetDataSources(Map.of(true, replica, false, pool));
    router.initialize();
    return new LazyConnectionDataSourceProxy(router);
  }

  /** Creates an empty schema, and returns the URL option that selects it. */
  private static String createSchema() {
    String name = "t" + UUID.randomUUID().toString().replace("-", "");
    primary.raw().createSchema(name);
    return "&currentSchema=" + name;
  }

  private static void awaitReplay() {
    String marker = createSchema().replace("&currentSchema=", "");
    String query = "SELECT to_regnamespace(?) IS NOT NULL";
    JdbcTemplate server = Database.jdbc(standby.server().jdbcUrl());
    await().until(() -> server.queryForObject(query, Boolean.class, marker));
  }

  @ParameterizedTest
  @CsvSource({
    "READ_ONLY_DATA_SOURCE, JDBC, MEMORY",
    "READ_ONLY_DATA_SOURCE, JPA, MEMORY",
    "ROUTER_BY_READ_ONLY_FLAG, MYBATIS, MEMORY",
    "ROUTER_BY_READ_ONLY_FLAG, JPA, MEMORY",
    "SEPARATE_BEAN, JDBC, MEMORY",
    "READ_ONLY_DATA_SOURCE, JDBC, SQL_WITH_GUARD_TABLE",
    "ROUTER_BY_READ_ONLY_FLAG, JPA, SQL",
    "SEPARATE_BEAN, JDBC, SQL"
  })
  @CiCases({"READ_ONLY_DATA_SOURCE, JDBC, MEMORY", "ROUTER_BY_READ_ONLY_FLAG, JPA, SQL"})
  void laggingReplica_callWaitsForIt_orThrowsARetryableException(
      Routing routing, Access access, Store store) {
    String schema = createSchema();
    SpyDataSource replica = new SpyDataSource(standby.server().jdbcUrl() + schema);
    Bank.Setup setup =
        new Bank.Setup(primary.jdbcUrl() + schema, access)
            .store(store)
            .with("holdfast.fencing.max-wait=3s", "spring.datasource.hikari.maximum-pool-size=1");
    if (routing == Routing.SEPARATE_BEAN) {
      setup.beans(replica);
    } else {
      setup.wrapped(pool -> route(routing, pool, replica));
    }
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      bank.calls.withoutWaiting(id);
      awaitReplay();
      List<Integer> reads = new ArrayList<>();
      Runnable read =
          routing == Routing.SEPARATE_BEAN
              ? () ->
                  reads.add(
                      new JdbcTemplate(replica)
                          .queryForObject(
                              "SELECT balance FROM account WHERE id = ?", Integer.class, id))
              : () ->
                  bank.transaction(Propagation.REQUIRED, true, () -> reads.add(bank.balance(id)));
      Runnable deposit =
          () -> {
            read.run();
            bank.transaction(() -> bank.store(id, reads.get(reads.size() - 1) + 5, () -> {}));
          };
      // Pause replay after the replica has received the fencing token, but before it receives the
      // deposit.
      bank.calls.programmatic(
          id,
          () -> {
            read.run();
            standby.pause();
            deposit.run();
          });
      try {
        for (Runnable call :
            List.<Runnable>of(
                () -> bank.calls.programmatic(id, deposit),
                () -> bank.calls.sharedWithoutTransaction(id, read))) {
          assertThatThrownBy(call::run)
              .isInstanceOf(LockNotAcquiredException.class)
              .hasMessageContaining("replica has not caught up");
        }
        AtomicInteger polls = new AtomicInteger();
        replica.listener =
            (step, connection) -> {
              if (polls.incrementAndGet() == 3) {
                standby.resume();
              }
            };
        bank.calls.programmatic(id, deposit);
        bank.calls.sharedWithoutTransaction(id, read);
      } finally {
        standby.resume();
      }
      assertThat(reads).containsExactly(0, 0, 5, 10);
      assertThat(bank.committedBalance(id)).isEqualTo(10);
      bank.assertNothingLeaks();
    }
  }

  /** The replica then looks like a database that has nothing to do with the lock. */
  @Test
  void replicaThatLacksEvenTheLockTables_isNotRead() {
    String schema = createSchema();
    Database.jdbc(primary.jdbcUrl() + schema).execute(Bank.TABLE);
    awaitReplay();
    standby.pause();
    DataSource replica = new SpyDataSource(standby.server().jdbcUrl() + schema);
    Bank.Setup setup =
        new Bank.Setup(primary.jdbcUrl() + schema, Access.JDBC)
            .store(Store.SQL)
            .with("holdfast.fencing.max-wait=200ms")
            .wrapped(pool -> route(Routing.READ_ONLY_DATA_SOURCE, pool, replica));
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      assertThatThrownBy(() -> bank.calls.readOnly(id, () -> bank.balance(id)))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("replica has not caught up");
    } finally {
      standby.resume();
    }
  }

  /** A write to a replica that does not enforce read-only mode would break its replication. */
  @Test
  void writableReplica_isNeverWritten() {
    JdbcTemplate writableReplica = Database.jdbc(Database.MARIADB.create());
    Bank.Setup setup =
        new Bank.Setup(Database.MARIADB.create(), Access.JDBC)
            .with("holdfast.fencing.max-wait=100ms")
            .wrapped(pool ->
                route(Routing.READ_ONLY_DATA_SOURCE, pool, writableReplica.getDataSource()));
    try (Bank bank = setup.start()) {
      assertThatThrownBy(() -> bank.calls.readOnly("a", () -> bank.balance("a")))
          .isInstanceOf(LockNotAcquiredException.class);
      assertThat(writableReplica.queryForList("SHOW TABLES")).isEmpty();
    }
  }

  @Test
  void lazyDataSourceWithoutAReplica_needsOneConnection() {
    Bank.Setup setup =
        new Bank.Setup(primary.jdbcUrl(), Access.JPA)
            .with("spring.datasource.hikari.maximum-pool-size=1")
            .wrapped(LazyConnectionDataSourceProxy::new);
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      Runnable request =
          () -> {
            bank.calls.readOnly(id, () -> bank.balance(id));
            bank.calls.transactional(id, () -> bank.deposit(id, 1));
          };
      request.run();
      bank.withOpenInView(id, request);
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }
}
