package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.jdbc.JdbcLocks;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.TransactionDefinition;

/**
 * Tests when fenced methods check the lock's own row in the SQL store, and when the guard table.
 */
@Tag("slow")
class LockRowTest {

  private static final Duration WAIT = Duration.ofSeconds(30);

  private static Bank.Setup setup(String url, Access access) {
    return new Bank.Setup(url, access).store(Store.SQL);
  }

  /** The route from a bank's lock client to its database. */
  private record StoreNetwork(String url, TcpProxy proxy) implements AutoCloseable {

    static StoreNetwork to(String url) {
      int port = URI.create(url.substring("jdbc:".length())).getPort();
      return new StoreNetwork(url, TcpProxy.ofBytes("127.0.0.1", port));
    }

    String storeUrl() {
      return url.replaceFirst(":\\d+/", ":" + proxy.port() + "/");
    }

    /** Gives the lock to a successor. The holder cannot notice before its row is next checked. */
    void takeOver(Bank bank, String id) {
      Lease lease = Bank.lease();
      proxy.blackHole();
      bank.endSession();
      try (LockClient successor = LockClient.connect(url)) {
        successor.lock(id).run(WAIT, _ -> {});
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      bank.spy.listener =
          (step, connection) -> {
            if (step.contains("SELECT fence")) {
              bank.spy.listener = SpyDataSource.NONE;
              assertThat(lease.isHeld()).isTrue();
              proxy.heal();
            }
          };
    }

    @Override
    public void close() {
      proxy.close();
    }
  }

  private static void checkGuard(Bank bank, String id, long token) {
    bank.externalJdbc.execute((Connection connection) -> {
      connection.setAutoCommit(false);
      JdbcGuard.create().check(connection, id, token);
      connection.commit();
      return true;
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void waiterIsHarmless_butASuccessorRollsBack_atEveryIsolationLevel(Database database) {
    String url = database.create();
    String strict =
        database == Database.MARIADB ? "&sessionVariables=innodb_snapshot_isolation=ON" : "";
    try (StoreNetwork network = StoreNetwork.to(url + strict);
        Bank bank = setup(url + strict, Access.JDBC).store(network.storeUrl()).start();
        LockClient other = LockClient.connect(url + "&createTables=true")) {
      for (int level :
          List.of(
              TransactionDefinition.ISOLATION_READ_COMMITTED,
              TransactionDefinition.ISOLATION_REPEATABLE_READ,
              TransactionDefinition.ISOLATION_SERIALIZABLE)) {
        String id = bank.openAccount();
        Consumer<Runnable> depositThen =
            event ->
                bank.calls.programmatic(
                    id,
                    () ->
                        bank.transaction(
                            it -> it.setIsolationLevel(level),
                            () -> {
                              bank.deposit(id, 1);
                              event.run();
                            }));
        depositThen.accept(() -> {
          var _ = other.lock(id).acquireAsync(WAIT).thenCompose(Lease::closeAsync);
          await().until(() -> other.lock(id).inspect().queue().size() == 1);
        });
        assertThatThrownBy(() -> depositThen.accept(() -> network.takeOver(bank, id)))
            .isInstanceOf(FencedRollbackException.class);
        assertThat(bank.committedBalance(id)).isOne();
        assertThat(bank.hasGuardTable()).isFalse();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SQL", "SQL_WITH_GUARD_TABLE"})
  void sessionDeletedBeforeTheFirstStatement_isALostLock_notAnotherDatabase(Store store) {
    String url = Database.POSTGRESQL.create();
    try (StoreNetwork network = StoreNetwork.to(url);
        Bank bank = setup(url, Access.JDBC).store(store).store(network.storeUrl()).start()) {
      String id = bank.openAccount();
      Runnable work =
          () -> {
            network.takeOver(bank, id);
            bank.add(id, 1);
          };
      assertThatThrownBy(() -> bank.calls.transactional(id, work))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void requestWithASnapshotOlderThanTheSession_stillFindsTheLocksRow() {
    Bank.Setup setup =
        setup(Database.MARIADB.create(), Access.JPA)
            .with("spring.datasource.hikari.auto-commit=false");
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      bank.withOpenInView(
          id,
          () -> {
            bank.externalJdbc.update("UPDATE account SET balance = 10 WHERE id = ?", id);
            bank.calls.transactional(id, () -> bank.deposit(id, 1));
          });
      assertThat(bank.committedBalance(id)).isEqualTo(11);
      assertThat(bank.hasGuardTable()).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void guardTableCreatedLater_failsTheOpenTransaction_andIsUsedFromThenOn(Database database) {
    try (Bank bank = setup(database.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      Runnable overlapping =
          () -> {
            bank.deposit(id, 1);
            bank.createGuardTable();
          };
      assertThatThrownBy(() -> bank.calls.transactional(id, overlapping))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("holdfast_guard was created");
      bank.calls.transactional(
          id,
          () -> {
            bank.deposit(id, 10);
            assertThatThrownBy(() -> checkGuard(bank, id, Bank.lease().fencingToken() - 1))
                .isInstanceOf(StaleTokenException.class);
          });
      assertThat(bank.committedBalance(id)).isEqualTo(10);
    }
  }

  @Test
  void guardTableCreatedAfterACommit_rejectsAnEarlierHolder() throws Exception {
    String url = Database.POSTGRESQL.create();
    try (Bank bank = setup(url, Access.JDBC).start();
        LockClient writer = LockClient.connect(url);
        Connection connection = DriverManager.getConnection(url)) {
      String id = bank.openAccount();
      Lease expired = writer.lock(id).leaseTime(Duration.ofSeconds(1)).acquire(WAIT);
      bank.calls.transactional(id, () -> bank.deposit(id, 1));
      bank.createGuardTable();

      connection.setAutoCommit(false);
      assertThatThrownBy(() -> JdbcGuard.create().check(connection, expired))
          .isInstanceOf(LockLostException.class);
      connection.rollback();
      writer.lock(id).run(WAIT, lease -> JdbcGuard.create().check(connection, lease));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  @CiCases("MARIADB")
  void guardTableThatTheUserMayNotSee_isNeverBypassed(Database database) {
    DatabaseProgram program = DatabaseProgram.valueOf(database.assumeAvailable().name());
    try (DatabaseServer server = DatabaseServer.startWithLogins(program)) {
      JdbcTemplate admin = Database.jdbc(server.jdbcUrl());
      LockClient.connect(server.jdbcUrl() + "&createTables=true").close();
      admin.execute(Bank.TABLE);
      admin.execute("CREATE USER app");
      for (String table : List.of("account", "holdfast_resource", "holdfast_session")) {
        admin.execute("GRANT CREATE, SELECT, INSERT, UPDATE, DELETE ON " + table + " TO app");
      }
      String url =
          server
              .jdbcUrl()
              .replaceFirst("user=\\w+", "user=app")
              .replace("IfNotExist=true", "IfNotExist=false");
      Bank.Setup setup = setup(url, Access.JDBC).with("holdfast.jdbc.initialize-schema=never");
      Consumer<Bank> deposit = bank -> bank.calls.transactional("a", () -> bank.deposit("a", 1));
      Consumer<Bank> refused =
          bank ->
              assertThatThrownBy(() -> deposit.accept(bank))
                  .isInstanceOf(LockedDeclarationException.class)
                  .hasMessageContaining("whether the guard table holdfast_guard exists");
      try (Bank bank = setup.start()) {
        bank.openAccount("a");
        refused.accept(bank);
        admin.execute((Connection connection) -> {
          JdbcGuard.create().createTable(connection);
          return true;
        });
        refused.accept(bank);
        assertThat(bank.committedBalance("a")).isZero();

        admin.execute("GRANT SELECT, INSERT, UPDATE ON holdfast_guard TO app");
        deposit.accept(bank);
        assertThat(Bank.acceptedToken(admin, "a")).isPositive();
      }
      admin.execute("REVOKE ALL ON holdfast_guard FROM app");
      admin.execute("DROP TABLE holdfast_guard");
      admin.execute("GRANT SELECT ON holdfast.* TO app");
      try (Bank bank = setup.start()) {
        deposit.accept(bank);
        assertThat(bank.committedBalance("a")).isEqualTo(2);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, MEMORY, embedded, true",
    "MARIADB, MEMORY, never, true",
    "POSTGRESQL, MEMORY, always, false",
    "POSTGRESQL, SQL, always, false"
  })
  @ExtendWith(OutputCaptureExtension.class)
  void missingGuardTable_isNamedAtStartupIfItIsNeeded(
      Database database, Store store, String mode, boolean warns, CapturedOutput output) {
    new Bank.Setup(database.create(), Access.JDBC)
        .store(store)
        .with("holdfast.jdbc.initialize-schema=" + mode)
        .start()
        .close();
    assertThat(output.getAll().contains("holdfast_guard is missing")).isEqualTo(warns);
  }

  @Test
  void droppedGuardTable_isCreatedAgain_onlyOncePgRestoreHasLeft() throws Exception {
    // Other tests would notice the tool on a shared server.
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        Bank bank = new Bank.Setup(server.jdbcUrl(), Access.JDBC).store(Store.MEMORY).start();
        Connection tool = DriverManager.getConnection(server.jdbcUrl())) {
      String id = bank.openAccount();
      Runnable deposit = () -> bank.calls.transactional(id, () -> bank.deposit(id, 1));
      deposit.run();
      tool.setClientInfo("ApplicationName", "pg_restore");
      bank.externalJdbc.execute("DROP TABLE holdfast_guard");

      assertThatThrownBy(deposit::run).hasStackTraceContaining("may be restoring");
      assertThat(bank.hasGuardTable()).isFalse();

      tool.setClientInfo("ApplicationName", "done");
      deposit.run();
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }

  @Test
  void guardBean_makesTheGuardTableMandatory() {
    Bank.Setup setup = setup(Database.POSTGRESQL.create(), Access.JDBC).beans(JdbcGuard.create());
    try (Bank bank = setup.start()) {
      assertThat(bank.hasGuardTable()).isTrue();
      bank.externalJdbc.execute("DROP TABLE holdfast_guard");
    }
    try (Bank bank = setup.with("holdfast.jdbc.initialize-schema=never").start()) {
      String id = bank.openAccount();
      assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.deposit(id, 1)))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("holdfast_guard is missing");
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void tokenOfAnotherStore_isRaisedIfLower_andExplainedIfHigher(CapturedOutput output) {
    Bank.Setup setup =
        setup(Database.POSTGRESQL.create(), Access.JDBC).store(Store.SQL_WITH_GUARD_TABLE);
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      Runnable deposit = () -> bank.calls.transactional(id, () -> bank.deposit(id, 1));
      checkGuard(bank, id, 1024);
      deposit.run();
      assertThatThrownBy(() -> checkGuard(bank, id, 2048)).isInstanceOf(StaleTokenException.class);

      bank.recordHigherToken(id);
      assertThatThrownBy(deposit::run).isInstanceOf(FencedRollbackException.class);
      assertThat(output).contains("holds its lock, but fails", "another lock store");
      bank.externalJdbc.update("DELETE FROM holdfast_guard");
      deposit.run();
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void router_usesTheGuardTableInEveryOtherDatabase(boolean hasLockTablesOfItsOwn) {
    JdbcTemplate second = Database.jdbc(Database.POSTGRESQL.create());
    second.execute(Bank.TABLE);
    second.update("INSERT INTO account VALUES ('a', 0)");
    if (hasLockTablesOfItsOwn) {
      second.execute((Connection connection) -> {
        JdbcLocks.createTables(connection);
        return true;
      });
    }
    Bank.Setup setup =
        setup(Database.POSTGRESQL.create(), Access.JDBC)
            .wrapped(pool ->
                new LazyConnectionDataSourceProxy(
                    new RoutingTest.Router(pool, second.getDataSource())));
    try (Bank bank = setup.start()) {
      bank.openAccount("a");
      bank.calls.programmatic(
          "a",
          () -> {
            bank.transaction(() -> bank.deposit("a", 1));
            RoutingTest.TENANT.set("second");
            bank.transaction(() -> bank.deposit("a", 10));
            assertThat(Bank.acceptedToken(second, "a")).isEqualTo(Bank.lease().fencingToken());
          });
      assertThat(bank.committedBalance("a")).isOne();
      assertThat(bank.hasGuardTable()).isFalse();
      assertThat(second.queryForObject("SELECT balance FROM account", Integer.class)).isEqualTo(10);
    } finally {
      RoutingTest.TENANT.remove();
    }
  }

  /** The same happens on a MariaDB replica that lags and accepts writes. */
  @Test
  void lockTablesThatLackTheGrant_areNotTakenForAnUnrelatedDatabase() {
    String url = Database.MARIADB.create();
    String storeUrl = Database.MARIADB.create();
    LockClient.connect(url + "&createTables=true").close();
    LockClient.connect(storeUrl + "&createTables=true").close();
    Bank.Setup setup =
        new Bank.Setup(url, Access.JDBC)
            .store(storeUrl)
            .with("holdfast.jdbc.initialize-schema=embedded", "holdfast.fencing.max-wait=100ms");
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.balance(id)))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("create the guard table there");
      assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.add(id, 1)))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("holdfast_guard is missing");
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void schemaPerTenant_needsNoGuardTableIfThePrefixNamesItsSchema() {
    String url = Database.POSTGRESQL.create();
    String tenantUrl = Database.POSTGRESQL.create();
    JdbcTemplate tenant = Database.jdbc(tenantUrl);
    tenant.execute(Bank.TABLE);
    tenant.update("INSERT INTO account VALUES ('a', 0)");
    String prefix = "&prefix=" + schemaOf(url) + ".holdfast";
    try (Bank bank = setup(url, Access.JDBC).store(url + prefix).start()) {
      bank.openAccount("a");
      bank.calls.transactional(
          "a",
          () -> {
            bank.deposit("a", 1);
            bank.jdbc.execute("SET LOCAL search_path = " + schemaOf(tenantUrl));
            bank.deposit("a", 10);
            bank.jdbc.execute("SET LOCAL search_path = " + schemaOf(url));
          });
      assertThat(bank.committedBalance("a")).isOne();
      assertThat(tenant.queryForObject("SELECT balance FROM account", Integer.class)).isEqualTo(10);
      assertThat(bank.hasGuardTable()).isFalse();
    }
  }

  private static String schemaOf(String url) {
    return url.substring(url.lastIndexOf('=') + 1);
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, 0, 30s", "PGBOUNCER, 45s, 45s", "MARIADB, 0, 30s"})
  void idleTimeout_defaultsToTheSessionTtl_andEndsWithTheTransaction(
      Database database, String configured, String expected) {
    String query =
        database.isPostgresql()
            ? "SHOW idle_in_transaction_session_timeout"
            : "SELECT CONCAT(@@wait_timeout, 's')";
    Bank.Setup setup =
        setup(database.create(), Access.JDBC)
            .with(
                "holdfast.fencing.idle-timeout=" + configured,
                "spring.datasource.hikari.maximum-pool-size=1");
    try (Bank bank = setup.start()) {
      String before = bank.jdbc.queryForObject(query, String.class);
      List<String> atCommit = new ArrayList<>();
      bank.spy.listener =
          (step, connection) -> {
            if (step.equals("commit")) {
              try (ResultSet row = connection.createStatement().executeQuery(query)) {
                row.next();
                atCommit.add(row.getString(1));
              }
            }
          };
      // On MariaDB, this statement counts as a commit that may not have happened.
      bank.calls.transactional("a", () -> bank.jdbc.execute("DROP TABLE IF EXISTS absent"));
      assertThat(atCommit).last().isEqualTo(expected);
      assertThat(bank.jdbc.queryForObject(query, String.class)).isEqualTo(before);
    }
  }

  @Test
  void threadsOfTwoInstances_withOpenInView_loseNoUpdate() {
    String url = Database.PGBOUNCER.create();
    try (Bank first = setup(url, Access.JPA).start();
        Bank second = setup(url, Access.JPA).start()) {
      String id = first.openAccount();
      List<CompletableFuture<Void>> threads = new ArrayList<>();
      for (Bank bank : List.of(first, first, first, second, second, second)) {
        Runnable request =
            () ->
                bank.withOpenInView(
                    id, () -> bank.calls.transactional(id, () -> bank.deposit(id, 1)));
        threads.add(
            CompletableFuture.runAsync(
                () -> IntStream.range(0, 10).forEach(i -> request.run()),
                task -> new Thread(task).start()));
      }
      threads.forEach(CompletableFuture::join);
      assertThat(first.committedBalance(id)).isEqualTo(60);
    }
  }
}
