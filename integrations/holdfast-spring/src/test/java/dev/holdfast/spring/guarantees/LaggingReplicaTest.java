package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencingTimeouts;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;

/** A fenced call does not read from a PostgreSQL replica that lacks an earlier holder's write. */
class LaggingReplicaTest extends LockFixture {
  @EnableTransactionManagement
  static class Service {
    @Locked(name = "a", fenced = true)
    public void exclusive(Runnable work) {
      work.run();
    }

    @Locked(name = "a", fenced = true, mode = Locked.Mode.READ)
    public void shared(Runnable work) {
      work.run();
    }
  }

  private final DatabaseServer primary = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  private final DatabaseServer subscriber = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  private DatabaseReplica standby;
  private Service service;

  @BeforeAll
  void startApplication() throws SQLException {
    DataSource writable = createTables(primary);
    DataSource logical = createTables(subscriber);
    // A logical replica accepts writes. This one never receives any from its primary.
    new JdbcTemplate(writable).execute("CREATE PUBLICATION everything FOR ALL TABLES");
    new JdbcTemplate(logical)
        .execute(
            "CREATE SUBSCRIPTION stalled CONNECTION 'host=127.0.0.1 port=%d user=holdfast dbname=postgres'"
                    .formatted(primary.port())
                + " PUBLICATION everything WITH (enabled = false, create_slot = false)");
    context.registerBean("subscriber", DataSource.class, () -> logical);
    standby = new DatabaseReplica(primary);
    var replica = new DriverManagerDataSource(standby.server().jdbcUrl());
    var router = new LazyConnectionDataSourceProxy(interceptions.wrap(DataSource.class, writable));
    router.setReadOnlyDataSource(replica);
    context.registerBean("router", DataSource.class, () -> router);
    context.registerBean("replica", DataSource.class, () -> replica);
    context.registerBean(
        JdbcTransactionManager.class,
        () -> new JdbcTransactionManager(jdbc("router").getDataSource()));
    context.registerBean(
        FencingTimeouts.class, () -> new FencingTimeouts(Duration.ofMillis(50), Duration.ZERO));
    start(client, Service.class);
    service = context.getBean(Service.class);

    standby.pause();
    try (Connection connection = writable.getConnection();
        var statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      JdbcGuard.create().check(connection, "a", lock("a").call(() -> lease().fencingToken()));
      statement.executeUpdate("UPDATE account SET balance = 1");
      connection.commit();
    }
  }

  private static DataSource createTables(DatabaseServer server) throws SQLException {
    var source = new DriverManagerDataSource(server.jdbcUrl());
    new JdbcTemplate(source)
        .execute(
            "CREATE TABLE account (id INT PRIMARY KEY, balance INT); INSERT INTO account VALUES (1, 0)");
    try (Connection connection = source.getConnection()) {
      JdbcGuard.create().createTable(connection);
    }
    return source;
  }

  @AfterAll
  void stopServers() {
    try (primary;
        subscriber) {
      if (standby != null) {
        standby.close();
      }
    }
  }

  private JdbcTemplate jdbc(String source) {
    return new JdbcTemplate(context.getBean(source, DataSource.class));
  }

  private void read(String source) {
    var transaction = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
    transaction.setReadOnly(true);
    transaction.executeWithoutResult(status -> jdbc(source).execute(DatabaseFixture.BALANCE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"router", "replica"})
  void read_isRefused(String source) {
    assertThatThrownBy(() -> service.shared(() -> read(source)))
        .isInstanceOf(LockNotAcquiredException.class);
    assertThatThrownBy(() -> service.exclusive(() -> read(source)))
        .isInstanceOf(LockNotAcquiredException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"router", "replica"})
  void unreachablePrimary_failsTheRead(String source) {
    interceptions.failNext("getConnection", new SQLException("no answer", "08001"));

    assertThatThrownBy(() -> service.shared(() -> read(source))).hasRootCauseMessage("no answer");
  }

  @Test
  void refusalAfterACommit_isPartial() {
    Runnable work =
        steps(() -> jdbc("router").update("UPDATE account SET balance = 2"), () -> read("replica"));

    assertThatThrownBy(() -> service.exclusive(work)).isInstanceOf(PartialCommitException.class);
  }

  @Test
  void readFromAWritableReplica_rejectsTheCall_howeverItEnds() {
    // A call that knows its primary does not have to find it within the short wait.
    Runnable work =
        steps(() -> jdbc("router").execute(DatabaseFixture.BALANCE), () -> read("subscriber"));

    assertThatThrownBy(() -> service.exclusive(work)).isInstanceOf(LockNotAcquiredException.class);
    assertThatThrownBy(() -> service.exclusive(steps(work, LockFixture::failWork)))
        .isInstanceOf(LockNotAcquiredException.class);
  }

  @Test
  void readFromAWritableReplica_failsTheUnlock_alsoIfTheEnclosingHoldHasEnded() {
    HoldfastTemplate holdfast = context.getBean(HoldfastTemplate.class);
    HoldfastLock outer = holdfast.getLock("b").fenced();
    HoldfastLock inner = holdfast.getLock("a").fenced();
    steps(outer::lock, inner::lock).run();
    jdbc("router").execute(DatabaseFixture.BALANCE);
    read("subscriber");

    assertThatThrownBy(outer::unlock).isInstanceOf(LockNotAcquiredException.class);
    assertThatThrownBy(inner::unlock).isInstanceOf(LockNotAcquiredException.class);
  }

  @Test
  void writableReplica_isNotRead_ifThePrimaryWasNeverReachable() {
    DataSource down =
        new DriverManagerDataSource(primary.jdbcUrl()) {
          @Override
          public Connection getConnection() throws SQLException {
            throw new SQLException("no answer", "08001");
          }
        };
    try (var second = new AnnotationConfigApplicationContext()) {
      second.getBeanFactory().registerSingleton("client", client);
      second.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(down));
      second.register(Locking.class, Service.class);
      second.refresh();
      Runnable read = () -> jdbc("subscriber").execute(DatabaseFixture.BALANCE);

      assertThatThrownBy(() -> second.getBean(Service.class).exclusive(read))
          .hasRootCauseMessage("no answer");
    }
  }
}
