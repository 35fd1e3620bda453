package dev.holdfast.jdbc;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.LockSummary;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.SharedServers;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/** Connecting as an ordinary user. Errors name their cause, and never contain the password. */
@Tag("slow")
class LoginTest {

  private static final String PASSWORD = "s3cr3t-Pw";
  private static final String PRIVILEGES = "SELECT, INSERT, UPDATE, DELETE";

  /** Servers that check logins. */
  private static final SharedServers SERVERS =
      new SharedServers(it -> DatabaseServer.startWithLogins(it, "--max_connections=25"));

  @AfterAll
  static void stopServers() {
    SERVERS.close();
  }

  @OnEachDatabase
  void userWithOnlyTablePrivileges_canUseEveryPrimitive(StoreFixture database) throws Exception {
    Login login = createUser(database);
    for (Callable<LockClient> connect : login.forms()) {
      try (LockClient holder = connect.call();
          LockClient waiter = connect.call()) {
        Lease lease = holder.lock("job").acquire();
        CompletableFuture<Lease> next = waiter.lock("job").acquireAsync();
        database.awaitEntries("job", 2);
        assertThat(holder.list("*")).extracting(LockSummary::name).containsExactly("job");
        lease.close();
        next.join().close();

        assertThat(holder.semaphore("pool").trySetPermits(1)).isTrue();
        waiter.semaphore("pool").acquire().close();
        assertThat(holder.semaphore("pool").delete()).isTrue();
        assertThat(holder.countDownLatch("start").trySetCount(1)).isTrue();
        waiter.countDownLatch("start").countDown();
        assertThat(holder.countDownLatch("start").getCount()).isZero();
      }
    }
    assertThat(database.sessionRows()).isZero();
  }

  @OnEachDatabase
  void createTables_needsNoPrivilege_ifTheTablesExist(StoreFixture database) throws Exception {
    LockClient client = database.connect(createUser(database).address() + "&createTables=true");

    assertThat(client.lock("job").tryAcquire(Duration.ZERO)).isPresent();
  }

  @OnEachDatabase
  void missingTable_isNamed(StoreFixture database) throws Exception {
    Login login = createUser(database);
    database.update("DROP TABLE " + database.resourceTable());

    login.assertFails(
        StoreRefusedException.class, database.resourceTable() + " does not exist.*createTables");
  }

  @OnEachDatabase
  void missingIndex_isNamed(StoreFixture database) throws Exception {
    Login login = createUser(database);
    String table = database.resourceTable();
    if (database.isPostgres()) {
      database.update("ALTER TABLE %1$s DROP CONSTRAINT %1$s_name_fence_key".formatted(table));
      login.assertFails(StoreRefusedException.class, "no unique index on \\(name, fence\\)");
    }
    String key = database.isPostgres() ? "CONSTRAINT " + table + "_pkey" : "PRIMARY KEY";
    database.update("ALTER TABLE " + table + " DROP " + key);

    login.assertFails(StoreRefusedException.class, table + " has no primary key");
  }

  @OnEachDatabase
  void eachMissingPrivilege_isReportedWhenConnecting(StoreFixture database) throws Exception {
    Login login = createUser(database);
    for (String table : List.of(database.sessionTable(), database.resourceTable())) {
      for (String privilege : PRIVILEGES.split(", ", -1)) {
        database.update("REVOKE %s ON %s FROM %s".formatted(privilege, table, login.user));
        login.assertFails(
            StoreRefusedException.class, "(denied.*" + table + "|" + table + ".*privileges)");
        database.update("GRANT %s ON %s TO %s".formatted(privilege, table, login.user));
      }
    }
  }

  @OnEachDatabase
  void wrongPassword_isNamed(StoreFixture database) throws Exception {
    Login login = createUser(database);
    login.password = PASSWORD + "-old";

    login.assertFails(StoreRefusedException.class, "refused the login");
  }

  /** MySQL chooses a login method for each unknown name, and each method fails differently. */
  @OnEachDatabase
  void unknownUser_isARefusedLogin(StoreFixture database) throws Exception {
    Login login = createUser(database);
    for (int i = 0; i < 20; i++) {
      login.user = "misspelled" + i;
      login.assertFails(StoreRefusedException.class, "refused the login");
    }
  }

  @OnEachDatabase
  void passwordInAJdbcUrl_isTheOneThatTheDriverReads(StoreFixture database) throws Exception {
    Login login = createUser(database);
    login.password = "one+two%4b";
    database.update(
        "ALTER USER %s %s '%s'"
            .formatted(
                login.user,
                database.isPostgres() ? "PASSWORD" : "IDENTIFIED BY",
                login.scheme().equals("mariadb") ? login.password : "one twoK"));

    try (LockClient application =
            JdbcLocks.builder(database.dataSource(login.jdbcUrl()), database.options()).connect();
        LockClient operator = LockClient.connect(login.jdbcUrl() + "&" + login.options());
        Lease lease = application.lock("job").acquire()) {
      assertThat(operator.lock(lease.name()).tryAcquire(Duration.ZERO)).isEmpty();
    }
  }

  @OnEachDatabase
  void unknownDatabase_isNamed(StoreFixture database) throws Exception {
    Login login = createUser(database);
    login.databaseName = "misspelled";

    login.assertFails(
        StoreRefusedException.class,
        database.isPostgres() ? "misspelled.*existing database" : "misspelled");
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void closedPort_isReportedAsUnreachable(StoreFixture database) throws Exception {
    Login login = createUser(database);
    TcpProxy proxy = database.proxy();
    proxy.refuse();
    login.port = proxy.port();

    login.assertFails(StoreUnavailableException.class, "can't be reached.*refused");
  }

  @OnEachDatabase
  void silentServer_isReportedAfterTheConnectTimeout(StoreFixture database) throws Exception {
    Login login = createUser(database);
    TcpProxy proxy = database.proxy();
    proxy.blackHole();
    login.port = proxy.port();
    login.connectTimeout = "200ms";

    login.assertFails(StoreUnavailableException.class, "can't be reached");
  }

  @OnEachDatabase
  @CiCases("MARIADB")
  void fullServer_isNamed_andConnectedClientsKeepTheirLeases(StoreFixture database)
      throws Exception {
    Login login = createUser(database);
    LockClient connected = database.connect(login.address() + "&ttl=5s");
    database.direct();
    assertThatThrownBy(
            () -> {
              while (true) {
                database.closeLater(DriverManager.getConnection(login.jdbcUrl()));
              }
            })
        .hasMessageContaining("connection");

    login.assertFails(StoreUnavailableException.class, "has no free connection");

    assertKeepsALeaseBeyondItsTtl(database, connected);
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void exhaustedPool_doesNotAffectAConnectedClient(StoreFixture database) throws Exception {
    HikariDataSource pool = database.closeLater(new HikariDataSource());
    pool.setJdbcUrl(createUser(database).jdbcUrl());
    LockClientBuilder builder = JdbcLocks.builder(pool, database.options());
    LockClient client = database.closeLater(builder.sessionTtl(Duration.ofSeconds(5)).connect());
    int borrowed = pool.getHikariPoolMXBean().getActiveConnections();
    assertThat(borrowed).isEqualTo(database.isPostgres() ? 3 : 2);
    for (int i = borrowed; i < pool.getMaximumPoolSize(); i++) {
      database.closeLater(pool.getConnection());
    }

    assertKeepsALeaseBeyondItsTtl(database, client);

    client.close();
    // The pool replaces the client's connections, whose settings were changed.
    try (Connection connection = pool.getConnection()) {
      String changed =
          database.isPostgres()
              ? "SELECT count(*) FROM pg_listening_channels()"
              : "SELECT @@innodb_lock_wait_timeout = 1";
      assertThat(new Sql(connection).queryString(changed)).isEqualTo("0");
    }
  }

  private static void assertKeepsALeaseBeyondItsTtl(StoreFixture database, LockClient client)
      throws Exception {
    try (Lease lease = client.lock("job").acquire()) {
      long end = database.clock() + MICROSECONDS.convert(client.sessionTtl());
      Waits.await("a whole TTL").until(() -> database.clock() > end);
      assertThat(lease.isHeld()).isTrue();
      assertThat(database.tables().sessions()).hasSize(1);
    }
    database.awaitEntries("job", 0);
  }

  private static Login createUser(StoreFixture database) throws SQLException {
    database.useServer(SERVERS.get(database.program()));
    Login login = new Login(database);
    String passwordClause = database.isPostgres() ? "PASSWORD" : "IDENTIFIED BY";
    database.update("CREATE USER %s %s '%s'".formatted(login.user, passwordClause, PASSWORD));
    for (String table : List.of(database.sessionTable(), database.resourceTable())) {
      database.update("GRANT %s ON %s TO %s".formatted(PRIVILEGES, table, login.user));
    }
    return login;
  }

  /** Valid connection settings; each test makes one of them invalid. */
  private static final class Login {
    final StoreFixture database;
    String user;
    String password = PASSWORD;
    String databaseName;
    String connectTimeout = "20s";
    int port;

    Login(StoreFixture database) {
      this.database = database;
      user = "user_" + database.tables().names().prefix();
      databaseName = database.isPostgres() ? "postgres" : "holdfast";
      port = database.server().port();
    }

    String address() {
      return "%s://%s:%s@%s?%s".formatted(scheme(), user, password, location(), options());
    }

    String jdbcUrl() {
      return "jdbc:%s://%s?user=%s&password=%s".formatted(scheme(), location(), user, password)
          + (scheme().equals("mariadb") ? "&sslMode=disable" : "");
    }

    private String scheme() {
      return database.program().name().toLowerCase(Locale.ROOT);
    }

    private String location() {
      return "127.0.0.1:" + port + "/" + databaseName;
    }

    private String options() {
      return "prefix="
          + database.tables().names().prefix()
          + "&timeout=30s&connectTimeout="
          + connectTimeout;
    }

    /** Connects with an address, a JDBC URL and a data source. */
    List<Callable<LockClient>> forms() throws SQLException {
      DataSource dataSource = database.dataSource(jdbcUrl());
      Map<String, String> options = database.options();
      options.put("connectTimeout", connectTimeout);
      return List.of(
          () -> LockClient.connect(address()),
          () -> LockClient.connect(jdbcUrl() + "&" + options()),
          () -> JdbcLocks.builder(dataSource, options).connect());
    }

    void assertFails(Class<? extends HoldfastException> type, String pattern) throws SQLException {
      for (Callable<LockClient> connect : forms()) {
        try (LogCapture log = LogCapture.ofAllLevels()) {
          Throwable failure = catchThrowable(() -> connect.call().close());

          assertThat(failure).isInstanceOf(type).hasMessageFindingMatch(pattern);
          StringWriter trace = new StringWriter();
          failure.printStackTrace(new PrintWriter(trace));
          assertThat(trace + ((HoldfastException) failure).store()).doesNotContain(PASSWORD);
          assertThat(log.printed()).noneMatch(message -> message.contains(PASSWORD));
        }
      }
    }
  }
}
