package dev.holdfast.jdbc;

import static dev.holdfast.StoreFinding.Status.FAILED;
import static dev.holdfast.StoreFinding.Status.OK;
import static dev.holdfast.StoreFinding.Status.UNKNOWN;
import static dev.holdfast.StoreFinding.Status.WARNING;
import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.util.function.Function.identity;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code diagnose()} and {@code storeWarnings()} on real servers. */
class JdbcDoctorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String PATIENT = "&timeout=30s&connectTimeout=30s";

  @Test
  void relaxedDurability_isAWarningFromTheStart() {
    try (TestTables tables = new TestTables(StoreFixture.SHARED.get(POSTGRESQL))) {
      execute(tables, "ALTER TABLE " + tables.names().resource() + " SET UNLOGGED");
      try (LogCapture log = LogCapture.ofAllLevels();
          LockClient client = LockClient.connect(tables.uri() + PATIENT)) {
        assertThat(client.storeWarnings()).singleElement().asString().contains("fsync=off");
        assertThat(log.printed()).anyMatch(each -> each.contains("A crash can lose a grant"));

        Map<String, StoreFinding> found = diagnose(client);
        assertThat(log.printed()).filteredOn(each -> each.contains("A crash can")).hasSize(1);
        expect(found, "durability", WARNING, "fsync=off", "_resource is UNLOGGED");
        expect(found, "version", OK, "PostgreSQL");
        expect(found, "notifications", OK, "arrived");
        expect(found, "handoff", OK);
      }
    }
  }

  @Test
  void unusableDatabase_isTheOnlyFinding() {
    String url = StoreFixture.SHARED.get(POSTGRESQL).jdbcUrl() + "&password=s3cret&prefix=absent";
    try (LockClient client = LockClient.builder(url + PATIENT).lazyConnect(true).connect()) {
      Map<String, StoreFinding> found = diagnose(client);

      assertThat(found).containsOnlyKeys("connection");
      expect(found, "connection", FAILED, "absent_session does not exist");
      assertThat(client.storeWarnings()).isEmpty();
    }
  }

  @Test
  void polling_isAWarningUnlessItWasChosen() {
    DatabaseServer server = StoreFixture.SHARED.get(POSTGRESQL);
    try (TestTables tables = new TestTables(server)) {
      String absent = "&listenUrl=postgresql://holdfast@127.0.0.1:" + server.port() + "/absent";

      expect(diagnose(tables.uri() + absent), "notifications", WARNING, "does not exist");
      expect(diagnose(tables.uri() + "&listen=false"), "notifications", OK, "listen=false");
    }
  }

  @Test
  @Tag("slow")
  void postgres_withTablePrivilegesOnly() throws SQLException {
    try (DatabaseServer server =
            DatabaseServer.startDurable(POSTGRESQL, "--synchronous_commit=off");
        TestTables tables = new TestTables(server)) {
      execute(tables, "CREATE USER app");
      execute(tables, "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO app");
      String app = tables.uri().replace("user=holdfast", "user=app");
      assertThat(diagnose(app).values()).hasSize(9).allMatch(each -> each.status() == OK);

      try (Connection blocker = lockRow(server, tables, "FOR KEY SHARE")) {
        String pid = "pid " + new Sql(blocker).queryString("SELECT pg_backend_pid() /* s3cret */");
        Map<String, StoreFinding> found = diagnose(app);
        expect(found, "blockers", WARNING, pid, "user holdfast");
        expect(found, "transactions", UNKNOWN, "hidden");

        awaitFinding(tables.uri() + "&ttl=1s", "transactions", WARNING, pid, "idle in transaction");
      }
      execute(tables, "ALTER USER app CONNECTION LIMIT 8");
      awaitFinding(app, "connections", WARNING, "5 free");

      try (DatabaseServer standby = server.startStandby()) {
        awaitFinding(app, "replication", WARNING, "asynchronous standbys: 1");
        expect(diagnose(tables.uriThrough(standby.port())), "connection", FAILED, "replica");

        execute(tables, "ALTER SYSTEM SET synchronous_standby_names = '*'");
        tables.run(t -> t.sql().queryString("SELECT pg_reload_conf()"));
        awaitFinding(app, "replication", OK, "synchronous");
        String local = app + "&options=-c%20synchronous_commit%3Dlocal";
        expect(diagnose(local), "replication", WARNING, "asynchronous");
      }
    }
  }

  @Test
  @Tag("slow")
  @Tag("full")
  void postgres_synchronousNamesThatProtectNoFailover_areNotCalledSynchronous() {
    try (DatabaseServer server = DatabaseServer.startWith(POSTGRESQL, "--wal_level=logical");
        TestTables tables = new TestTables(server)) {
      try (DatabaseServer _ = server.startStandby()) {
        tables.run(t ->
            t.sql().queryString("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')"));
        execute(tables, "CREATE PUBLICATION feed");
        execute(
            tables,
            ("CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=%d user=holdfast dbname=postgres'"
                    + " PUBLICATION feed WITH (create_slot = false)")
                .formatted(server.port()));
        execute(tables, "ALTER SYSTEM SET synchronous_standby_names = '*'");
        tables.run(t -> t.sql().queryString("SELECT pg_reload_conf()"));

        awaitFinding(tables.uri(), "replication", WARNING, "a logical subscriber");
        execute(tables, "ALTER SYSTEM RESET synchronous_standby_names");
        tables.run(t -> t.sql().queryString("SELECT pg_reload_conf()"));
      }
    }
    try (DatabaseServer server =
            DatabaseServer.startWith(
                POSTGRESQL, "--max_wal_senders=0", "--synchronous_standby_names=*");
        TestTables tables = new TestTables(server)) {
      expect(diagnose(tables.uri()), "replication", OK, "no standby is connected");
    }
  }

  @Test
  @Tag("slow")
  void mariadb_settingsAndBlockers() throws SQLException {
    try (DatabaseServer server = startWithBinaryLog(MARIADB);
        TestTables tables = new TestTables(server)) {
      checkInnoDb(server, tables);

      execute(tables, "SET GLOBAL rpl_semi_sync_master_wait_no_slave = ON");
      execute(tables, "SET GLOBAL rpl_semi_sync_master_enabled = ON");
      try (DatabaseServer replica =
              DatabaseServer.startWith(MARIADB, "--server-id=2", "--rpl-semi-sync-slave-enabled");
          TestTables onReplica = new TestTables(replica)) {
        execute(
            onReplica,
            "CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'root', master_use_gtid = no, master_port = "
                + server.port());
        execute(onReplica, "START SLAVE IO_THREAD");
        awaitFinding(tables.uri(), "replication", WARNING, "semisynchronous", "AFTER_COMMIT");

        execute(tables, "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC");
        expect(diagnose(tables.uri()), "replication", WARNING, "timeout 10000ms");
        execute(tables, "SET GLOBAL rpl_semi_sync_master_timeout = 3600000");
        expect(diagnose(tables.uri()), "replication", OK, "AFTER_SYNC");
        execute(tables, "SET GLOBAL rpl_semi_sync_master_wait_no_slave = OFF");
        expect(diagnose(tables.uri()), "replication", WARNING, "wait_no_slave is OFF");
        execute(tables, "SET GLOBAL rpl_semi_sync_master_enabled = OFF");
        expect(diagnose(tables.uri()), "replication", WARNING, "asynchronous replicas: 1");
      }
    }
  }

  @Test
  @Tag("slow")
  void onMysql_settingsAndBlockers_alsoWithTablePrivilegesOnly() throws SQLException {
    assumeTrue(MYSQL.isAvailable(), "No MySQL; dev/test --ci installs it");
    try (DatabaseServer server = startWithBinaryLog(MYSQL);
        TestTables tables = new TestTables(server)) {
      checkInnoDb(server, tables);

      execute(tables, "CREATE USER app WITH MAX_USER_CONNECTIONS 8");
      execute(tables, "GRANT SELECT, INSERT, UPDATE, DELETE ON holdfast.* TO app");
      try (Connection _ = lockRow(server, tables, "FOR UPDATE")) {
        Map<String, StoreFinding> found = diagnose(tables.uri().replace("user=root", "user=app"));

        expect(found, "transactions", UNKNOWN);
        expect(found, "replication", UNKNOWN);
        expect(found, "blockers", WARNING, "lock tables: 1", "needs the PROCESS privilege");
        expect(found, "connections", WARNING, "6 free");
        expect(found, "handoff", OK);
      }
    }
  }

  private static DatabaseServer startWithBinaryLog(DatabaseProgram program) {
    return DatabaseServer.startDurable(
        program,
        "--log-bin=binlog",
        "--sync-binlog=1",
        "--server-id=1",
        "--default-time-zone=+09:00");
  }

  private static void checkInnoDb(DatabaseServer server, TestTables tables) throws SQLException {
    try (LockClient client = LockClient.connect(tables.uri() + PATIENT)) {
      assertThat(client.diagnose()).hasSize(9).allMatch(each -> each.status() == OK);
      assertThat(client.storeWarnings()).isEmpty();

      execute(tables, "SET GLOBAL sync_binlog = 0");
      expect(diagnose(client), "durability", WARNING, "sync_binlog=0");
      if (server.program() == MARIADB) {
        execute(tables, "SET GLOBAL innodb_flush_log_at_trx_commit = 3");
        expect(diagnose(client), "durability", OK);
      }
      execute(tables, "SET GLOBAL innodb_flush_log_at_trx_commit = 2");
      expect(diagnose(client), "durability", WARNING, "innodb_flush_log_at_trx_commit=2");
      assertThat(client.storeWarnings()).singleElement().asString().contains("trx_commit=2");
    }
    try (Connection blocker = lockRow(server, tables, "LOCK IN SHARE MODE")) {
      String id =
          "connection " + new Sql(blocker).queryString("SELECT CONNECTION_ID() /* s3cret */");
      // InnoDB caches its list of transactions for 100 ms after each read.
      awaitFinding(tables.uri(), "blockers", WARNING, "lock tables: 1", id);
      expect(diagnose(tables.uri() + "&ttl=5m"), "transactions", OK);

      awaitFinding(tables.uri() + "&ttl=1s", "transactions", WARNING, id);
    }
  }

  /** Returns a connection whose open transaction has locked one row of the resource table. */
  private static Connection lockRow(DatabaseServer server, TestTables tables, String clause)
      throws SQLException {
    String table = tables.names().resource();
    Connection connection = DriverManager.getConnection(server.jdbcUrl());
    Sql sql = new Sql(connection);
    sql.update("DELETE FROM " + table);
    sql.update("INSERT INTO " + table + " VALUES ('x', 1, 1, ''), ('y', 1, 1, '')");
    connection.setAutoCommit(false);
    sql.queryString("SELECT fence FROM " + table + " WHERE name = 'x' " + clause);
    return connection;
  }

  private static void execute(TestTables tables, String statement) {
    tables.run(t -> t.sql().update(statement));
  }

  /** Turns the pause after a promotion off, which makes the doctor rate the replication. */
  private static Map<String, StoreFinding> diagnose(String url) {
    try (LockClient client =
        LockClient.builder(url + PATIENT + "&longestTtl=0s").lazyConnect(true).connect()) {
      return diagnose(client);
    }
  }

  private static Map<String, StoreFinding> diagnose(LockClient client) {
    Map<String, StoreFinding> found =
        client.diagnose().stream().collect(toMap(StoreFinding::check, identity()));
    assertThat(found.toString()).doesNotContain("s3cret");
    return found;
  }

  private static void awaitFinding(String url, String check, Status status, String... details) {
    await().atMost(TIMEOUT).untilAsserted(() -> expect(diagnose(url), check, status, details));
  }

  private static void expect(
      Map<String, StoreFinding> found, String check, Status status, String... details) {
    assertThat(found)
        .hasEntrySatisfying(
            check,
            finding -> {
              assertThat(finding.status()).as(finding.toString()).isEqualTo(status);
              for (String detail : details) {
                assertThat(finding.detail()).contains(detail);
              }
            });
  }
}
