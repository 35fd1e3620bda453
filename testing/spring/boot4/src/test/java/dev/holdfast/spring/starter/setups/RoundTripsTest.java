package dev.holdfast.spring.starter.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.spring.starter.RoundTrips;
import dev.holdfast.spring.starter.setups.Setup.Store;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseReplica;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Counts the round trips of a deposit, to the database and the lock store together. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class RoundTripsTest {

  /** The lock, the read, the write, the commit and the release. */
  private static final int NEEDED_WITHOUT_FENCING = 5;

  private final TopologyServers servers = new TopologyServers();

  @AfterAll
  void stop() {
    servers.close();
  }

  @ParameterizedTest
  @CsvSource({"REDIS, 9", "SQL, 8"})
  void fencedDeposit_onPostgresql_staysWithinItsLimit(Store store, int limit) {
    assertFencedDeposit(Setup.on(Topology.POSTGRESQL, store), limit);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"MARIADB, REDIS, 12", "MARIADB, SQL, 10", "MYSQL, REDIS, 14", "MYSQL, SQL, 15"})
  @CiCases({"MARIADB, REDIS", "MYSQL, REDIS", "MYSQL, SQL"})
  void fencedDeposit_onOtherDatabases_staysWithinItsLimit(Topology on, Store store, int limit) {
    assertFencedDeposit(Setup.on(on, store), limit);
  }

  /** DBCP2 and Agroal add a round trip of their own. */
  @ParameterizedTest
  @CsvSource({
    "HIKARI, JPA, 14",
    "DRUID, JDBC, 14",
    "DRUID_FILTERS, JDBC, 18",
    "DBCP2, JDBC, 18",
    "TOMCAT, JDBC, 17",
    "C3P0, JDBC, 17",
    "AGROAL, JDBC, 18"
  })
  @CiCases("HIKARI, JPA")
  void fencedDeposit_onMysql_staysWithinThePoolsLimit(Pool pool, Access access, int limit) {
    assertFencedDeposit(Setup.on(Topology.MYSQL, Store.REDIS).with(pool).with(access), limit);
  }

  /** The counts exclude the lock's two round trips. */
  @ParameterizedTest
  @CsvSource({
    "MYSQL, REDIS, 0, 7, 3",
    "MYSQL, SQL, 0, 8, 7",
    "MARIADB, REDIS, 0, 5, 2",
    "MARIADB, SQL, 0, 3, 4",
    "MYSQL, REDIS, 30, 9, 7"
  })
  @CiCases({"MYSQL, REDIS, 0", "MYSQL, REDIS, 30"})
  void fence_addsTheseRoundTrips_toAWriteAndARead(
      Topology on, Store store, int idleSeconds, int toWrite, int toRead) {
    assumeTrue(on.program.isAvailable(), "No MySQL; dev/test --ci installs it");
    Setup setup = Setup.on(on, store);
    try (SetupDatabase database = new SetupDatabase(servers, setup);
        RoundTrips roundTrips = new RoundTrips();
        Instance instance =
            start(
                setup,
                database,
                roundTrips,
                "holdfast.fencing.idle-timeout=" + idleSeconds + "s")) {
      long id = database.openAccount();
      DataSource pool = instance.pools.get(0).source();
      JdbcTransactionManager manager = new JdbcTransactionManager(pool);
      Accounts bare = new Accounts(new Access.Jdbc(new JdbcTemplate(pool), "account"), manager);
      TransactionTemplate transaction = new TransactionTemplate(manager);
      int write =
          roundTrips
              .of(() -> transaction.executeWithoutResult(it -> bare.deposit(id, 1, () -> {})))
              .size();
      transaction.setReadOnly(true);
      int read = roundTrips.of(() -> transaction.execute(it -> bare.balance(id))).size();

      assertThat(roundTrips.of(() -> instance.accounts.deposit(id, 1, () -> {})))
          .hasSize(write + 2 + toWrite);
      assertThat(roundTrips.of(() -> instance.accounts.balance(id))).hasSize(read + 2 + toRead);
    }
  }

  @ParameterizedTest
  @EnumSource
  void statementsOutsideFencedCalls_onPostgresql_costNoExtraRoundTrip(Store store) {
    assertNoExtraCost(Setup.on(Topology.POSTGRESQL, store));
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"MARIADB, REDIS", "MARIADB, SQL", "MYSQL, REDIS", "MYSQL, SQL"})
  @CiCases({"MARIADB, REDIS", "MYSQL, SQL"})
  void statementsOutsideFencedCalls_onOtherDatabases_costNoExtraRoundTrip(
      Topology on, Store store) {
    assertNoExtraCost(Setup.on(on, store));
  }

  private void assertFencedDeposit(Setup setup, int limit) {
    assumeTrue(setup.topology().program.isAvailable(), "No MySQL; dev/test --ci installs it");
    try (SetupDatabase database = new SetupDatabase(servers, setup);
        RoundTrips roundTrips = new RoundTrips();
        Instance instance = start(setup, database, roundTrips)) {
      long id = database.openAccount();
      AtomicLong calls = new AtomicLong();
      List<String> trips =
          roundTrips.of(() -> instance.accounts.deposit(id, 1, calls::incrementAndGet));
      assertThat(database.balance(id)).isEqualTo(calls.get());
      assertThat(trips.size())
          .as("round trips:%n%s%n", String.join("\n", trips))
          .isBetween(NEEDED_WITHOUT_FENCING, limit);

      FencedDatabase plain = FencedDatabase.of(instance.pools.get(0).source());
      DistributedLock lock = instance.context.getBean(LockClient.class).lock("plain");
      FencedDatabase.Action<RuntimeException> deposit =
          connection -> {
            JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
            new Accounts(
                    new Access.Jdbc(jdbc, "account"),
                    instance.context.getBean(PlatformTransactionManager.class))
                .deposit(id, 1, calls::incrementAndGet);
          };
      assertThat(
              roundTrips.of(
                  () -> assertThatCode(() -> plain.run(lock, deposit)).doesNotThrowAnyException()))
          .hasSizeBetween(NEEDED_WITHOUT_FENCING, limit);
      assertThat(database.balance(id)).isEqualTo(calls.get());
    }
  }

  /** Compares the application's beans with its bare pool, after a fenced call has used both. */
  private void assertNoExtraCost(Setup setup) {
    assumeTrue(setup.topology().program.isAvailable(), "No MySQL; dev/test --ci installs it");
    try (SetupDatabase database = new SetupDatabase(servers, setup);
        RoundTrips roundTrips = new RoundTrips();
        Instance instance = start(setup, database, roundTrips)) {
      long id = database.openAccount();
      DataSource pool = instance.pools.get(0).source();
      List<String> bare =
          roundTrips.of(unlocked(new JdbcTemplate(pool), new JdbcTransactionManager(pool), id));
      instance.accounts.deposit(id, 1, () -> {});
      List<String> throughBeans =
          roundTrips.of(
              unlocked(
                  instance.context.getBean(JdbcTemplate.class),
                  instance.context.getBean(PlatformTransactionManager.class),
                  id));
      assertThat(throughBeans).isNotEmpty().hasSameSizeAs(bare);
    }
  }

  /** Deposits with and without transactions. The object is no bean, so it takes no lock. */
  private static Runnable unlocked(JdbcTemplate jdbc, PlatformTransactionManager manager, long id) {
    Accounts accounts = new Accounts(new Access.Jdbc(jdbc, "account"), manager);
    return () -> {
      accounts.depositWithAutoCommit(id, 1, () -> {});
      accounts.depositInTwoTransactions(id, 1, () -> {});
    };
  }

  private Instance start(
      Setup setup, SetupDatabase database, RoundTrips roundTrips, String... properties) {
    if (setup.pool() == Pool.DRUID) {
      // Druid discards a connection whose statement is denied.
      database.primary.execute("GRANT REPLICATION CLIENT ON *.* TO " + DatabaseReplica.USER);
    }
    int databasePort = roundTrips.proxyTo("database", servers.entryPort(setup.topology()));
    int redisPort = roundTrips.proxyTo("Redis", servers.redis().port());
    return new Instance(
        setup,
        database.applicationUrl(databasePort),
        "redis://" + Deployment.HOST + ":" + redisPort,
        properties);
  }
}
