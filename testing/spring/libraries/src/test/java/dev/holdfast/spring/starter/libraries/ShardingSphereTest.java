package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.libraries.Deployment.Failures;
import dev.holdfast.testing.server.DatabaseProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** ShardingSphere-JDBC parses each statement, answers some itself, and commits shards in turn. */
class ShardingSphereTest {

  @Nested
  @Tag("slow")
  class PostgresqlRedis extends Contract {
    PostgresqlRedis() {
      super(POSTGRESQL, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlSql extends Contract {
    PostgresqlSql() {
      super(POSTGRESQL, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MariadbRedis extends Contract {
    MariadbRedis() {
      super(MARIADB, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class MariadbSql extends Contract {
    MariadbSql() {
      super(MARIADB, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MysqlRedis extends Contract {
    MysqlRedis() {
      super(MYSQL, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class MysqlSql extends Contract {
    MysqlSql() {
      super(MYSQL, Store.SQL);
    }
  }

  static class Accounts {
    private final JdbcTemplate jdbc;

    Accounts(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @Locked(name = "account:#{#id}", fenced = true, waitFor = "30s")
    @Transactional
    public void deposit(long id, long amount, Runnable afterRead) {
      add(id, amount, afterRead);
    }

    @Locked(name = "account:#{#id}", fenced = true, waitFor = "30s")
    public void depositWithAutoCommit(long id, long amount, Runnable afterRead) {
      add(id, amount, afterRead);
    }

    @Locked(name = "account:#{#id}", fenced = true)
    public void withConnection(long id, ConnectionCallback<?> work) {
      jdbc.execute(work);
    }

    private void add(long id, long amount, Runnable afterRead) {
      long balance =
          jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
      afterRead.run();
      jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance + amount, id);
    }
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @ExtendWith(SuiteServers.Resolver.class)
  abstract static class Contract {
    private final DatabaseProgram program;
    private final Store store;
    private AccountDatabase database;
    private Deployment deployment;
    private Accounts first;
    private Accounts second;

    Contract(DatabaseProgram program, Store store) {
      this.program = program;
      this.store = store;
    }

    @BeforeAll
    void start(SuiteServers servers, @TempDir Path folder) throws IOException {
      database = createDatabase(servers);
      deployment = new Deployment(servers, database, store);
      String[] properties = configure(folder, database);
      first = deployment.start(Accounts.class, properties);
      second = deployment.start(Accounts.class, properties);
    }

    @AfterAll
    void stop() {
      if (deployment != null) {
        deployment.close();
      }
    }

    @Test
    void deposits_concurrent_allCount() {
      long id = database.openAccount(0);

      deployment.concurrently(16, i -> (i % 2 == 0 ? first : second).deposit(id, 1, () -> {}));

      assertThat(database.balance(id)).isEqualTo(16);
    }

    @Test
    void deposits_concurrentWithAutoCommit_allCount() {
      long id = database.openAccount(0);

      deployment.concurrently(
          16, i -> (i % 2 == 0 ? first : second).depositWithAutoCommit(id, 1, () -> {}));

      assertThat(database.balance(id)).isEqualTo(16);
    }

    @Test
    void statementThatStaysOpen_commitsEachWriteAtOnce() {
      long id = database.openAccount(0);

      first.withConnection(
          id,
          connection -> {
            try (Statement statement = connection.createStatement()) {
              for (int expected = 1; expected <= 2; expected++) {
                statement.executeUpdate(
                    "UPDATE account SET balance = balance + 1 WHERE id = " + id);
                assertThat(database.balance(id)).isEqualTo(expected);
                assertThat(connection.getAutoCommit()).isTrue();
              }
            }
            return null;
          });
    }

    @Test
    void openResult_survivesANestedCall() {
      long id = database.openAccount(7);
      long other = database.openAccount(0);

      first.withConnection(
          id,
          connection -> {
            try (Statement query = connection.createStatement();
                ResultSet row = selectBalance(query, id)) {
              first.depositWithAutoCommit(other, 1, () -> {});
              assertThat(row.next()).isTrue();
              assertThat(row.getLong(1)).isEqualTo(7);
            }
            return null;
          });

      assertThat(database.balance(other)).isOne();
    }

    @Test
    void closingAnEarlierResult_leavesTheLaterOneOpen() {
      long id = database.openAccount(7);

      first.withConnection(
          id,
          connection -> {
            try (Statement query = connection.createStatement()) {
              ResultSet earlier = selectBalance(query, id);
              ResultSet later = selectBalance(query, id);
              earlier.close();
              assertThat(later.next()).isTrue();
              assertThat(later.getLong(1)).isEqualTo(7);
            }
            return null;
          });
    }

    @Test
    void staleHolder_whoseQueryIsStillOpen_isRejected() throws InterruptedException {
      long id = database.openAccount(0);

      assertRejected(
          id,
          deployment.overtake(
              pause ->
                  first.withConnection(
                      id,
                      connection -> {
                        try (Statement query = connection.createStatement();
                            ResultSet row = selectBalance(query, id);
                            Statement update = connection.createStatement()) {
                          assertThat(row.next()).isTrue();
                          long balance = row.getLong(1) + 100;
                          pause.run();
                          return update.executeUpdate(
                              "UPDATE account SET balance = " + balance + " WHERE id = " + id);
                        }
                      }),
              () -> second.depositWithAutoCommit(id, 1, () -> {})));
    }

    @Test
    void staleHolder_inATransaction_isRejected() throws InterruptedException {
      long id = database.openAccount(0);

      assertRejected(
          id,
          deployment.overtake(
              pause -> first.deposit(id, 100, pause), () -> second.deposit(id, 1, () -> {})));
    }

    @Test
    void staleHolder_withAutoCommit_isRejected() throws InterruptedException {
      long id = database.openAccount(0);

      assertRejected(
          id,
          deployment.overtake(
              pause -> first.depositWithAutoCommit(id, 100, pause),
              () -> second.depositWithAutoCommit(id, 1, () -> {})));
    }

    private static ResultSet selectBalance(Statement query, long id) throws SQLException {
      return query.executeQuery("SELECT balance FROM account WHERE id = " + id);
    }

    private void assertRejected(long id, Failures failures) {
      assertThat(failures.successor()).isNull();
      assertThat(database.balance(id)).isOne();
      assertThat(failures.holder()).isInstanceOf(FencedRollbackException.class);
    }

    @Test
    void startup_overSeveralDatabases_isRefused(SuiteServers servers, @TempDir Path folder)
        throws IOException {
      AccountDatabase even = createDatabase(servers);
      String[] properties = configure(folder, even, createDatabase(servers));

      try (Deployment sharded = new Deployment(servers, even, store)) {
        Throwable failure = catchThrowable(() -> sharded.start(Accounts.class, properties));

        assertThat(Stream.iterate(failure, Objects::nonNull, Throwable::getCause))
            .as("the causes of the failed start")
            .hasAtLeastOneElementOfType(LockedDeclarationException.class);
      }
    }

    private AccountDatabase createDatabase(SuiteServers servers) {
      AccountDatabase created =
          new AccountDatabase(servers.primary(program), "account_0", "account_1");
      if (store == Store.REDIS) {
        created.migrate("dev/holdfast/guard/flyway/{vendor}/R__holdfast_guard.sql");
      }
      return created;
    }

    /** Returns the properties of an application with its two shards in one or two databases. */
    private String[] configure(Path folder, AccountDatabase... databases) throws IOException {
      StringBuilder yaml = new StringBuilder("dataSources:\n");
      for (int i = 0; i < databases.length; i++) {
        // The driver never closes these pools, so they must not reconnect by themselves.
        yaml.append(
            """
              ds%d:
                dataSourceClassName: com.zaxxer.hikari.HikariDataSource
                jdbcUrl: '%s'
                username: %s
                password: ''
                minimumIdle: 0
            """
                .formatted(i, databases[i].url(), databases[i].user()));
      }
      yaml.append(
          """
          databaseName: %s
          rules:
          - !SINGLE
            tables: ['%s']
          - !SHARDING
            tables:
              account:
                actualDataNodes: ds0.account_0,ds%d.account_1
                tableStrategy:
                  standard: {shardingColumn: id, shardingAlgorithmName: parity}
            shardingAlgorithms:
              parity:
                type: INLINE
                props: {algorithm-expression: 'account_${id %% 2}'}
          """
              .formatted(
                  databases[0].name,
                  program == POSTGRESQL ? "*.*.*" : "*.*",
                  databases.length - 1));
      if (program == MARIADB) {
        // ShardingSphere lacks MariaDB's system schema, and would fail at its own start.
        yaml.append("props: {proxy-frontend-database-protocol-type: MySQL}\n");
      }
      Path file = Files.writeString(folder.resolve("sharding.yaml"), yaml);
      return new String[] {
        "spring.datasource.driver-class-name=org.apache.shardingsphere.driver.ShardingSphereDriver",
        "spring.datasource.url=jdbc:shardingsphere:absolutepath:" + file,
        "holdfast.jdbc.initialize-schema=" + (store == Store.SQL ? "always" : "never")
      };
    }
  }
}
