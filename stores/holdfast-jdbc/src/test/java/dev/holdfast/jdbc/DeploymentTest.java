package dev.holdfast.jdbc;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseServer;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Single servers with the settings by which clusters and hosted databases are recognized. */
@Tag("slow")
class DeploymentTest {

  @Test
  void galeraNode_isRefused() {
    try (StoreFixture database = new StoreFixture(MARIADB)) {
      database.useOwnServer(
          program -> DatabaseServer.startWith(program, "--wsrep-on=ON", "--binlog-format=ROW"));

      assertRefused(database::client, "multi-primary", "wsrep_on=ON");
    }
  }

  @Test
  void galeraProvider_isRefused_unlessTheServerShowsThatItIsUnused() throws SQLException {
    try (StoreFixture database = new StoreFixture(MARIADB)) {
      database.useOwnServer(
          program -> DatabaseServer.startWith(program, "--wsrep-provider=/absent/libgalera.so"));
      assertNamed(database.client());

      // Percona XtraDB Cluster does not list wsrep_on among its global variables.
      DataSource percona =
          mapConnections(
              database.dataSource(),
              connection ->
                  proxy(
                      Connection.class,
                      connection,
                      "prepareStatement",
                      text -> text.toString().replace("'wsrep_on', ", ""),
                      UnaryOperator.identity()));
      assertRefused(() -> database.connect(percona), "multi-primary", "wsrep_provider");
    }
  }

  @Test
  void groupReplication_isRefusedWithSeveralPrimaries_andNamedWithStaleFailovers()
      throws SQLException {
    try (StoreFixture database = new StoreFixture(MYSQL)) {
      database.useOwnServer(program ->
          DatabaseServer.startWith(
              program,
              "--log-bin=binlog",
              "--plugin-load-add=group_replication.so",
              "--group-replication-start-on-boot=OFF",
              "--group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"));
      LockClient running = database.client();
      assertThat(finding(running, "replication").status()).isEqualTo(Status.OK);

      database.update("SET GLOBAL group_replication_consistency = EVENTUAL");
      assertThat(database.client("longestTtl=0s").storeWarnings())
          .anyMatch(each -> each.contains("=EVENTUAL"));

      database.update("SET GLOBAL group_replication_single_primary_mode = OFF");
      assertRefused(database::client, "multi-primary");
      assertThat(finding(running, "deployment").status()).isEqualTo(Status.UNSAFE);
      assertThat(running.storeWarnings()).anyMatch(each -> each.contains("multi-primary"));
    }
  }

  /** An Aurora MySQL reader shows innodb_read_only, whatever its read_only is. */
  @Test
  void serverWithOnlyInnoDbReadOnly_isRefused() {
    try (StoreFixture database = new StoreFixture(MYSQL)) {
      DatabaseServer reader =
          database.useOwnServer(program -> DatabaseServer.startWith(program, "--innodb-read-only"));
      String address = "jdbc:mysql://127.0.0.1:" + reader.port() + "/mysql?user=root";

      assertRefused(() -> database.connect(address), "replica or read-only");
    }
  }

  @Test
  void rdsProxy_isNamedOnce_andAccepted() throws SQLException {
    try (StoreFixture database = new StoreFixture(POSTGRESQL);
        LogCapture log = LogCapture.ofAllLevels()) {
      // Only the reported URL changes. The connections lead to the test's server.
      String url = "jdbc:postgresql://shop.proxy-abc123.eu-west-1.rds.amazonaws.com/postgres";
      UnaryOperator<Object> same = UnaryOperator.identity();
      UnaryOperator<Object> withUrl =
          data -> proxy(DatabaseMetaData.class, data, "getURL", same, actual -> url);
      LockClient client =
          database.connect(
              mapConnections(
                  database.dataSource(),
                  connection -> proxy(Connection.class, connection, "getMetaData", same, withUrl)));

      assertThat(finding(client, "proxy").status()).isEqualTo(Status.OK);
      assertThat(log.printed()).filteredOn(each -> each.contains("RDS Proxy pins")).hasSize(1);
    }
  }

  @Test
  void tablesThatApiRolesCanWrite_areNamed() throws SQLException {
    try (StoreFixture database = new StoreFixture(POSTGRESQL)) {
      database.useOwnServer(DatabaseServer::start);
      String sessions = database.tables().names().session();
      String both = sessions + ", " + database.resourceTable();
      LockClient running = database.client();
      createApiRoles(database);
      database.update("GRANT ALL ON " + both + " TO anon, authenticated, service_role");
      Sql anonymous = database.connectTo(database.server()).sql();
      anonymous.update("SET ROLE anon");
      assertThat(anonymous.update("INSERT INTO " + sessions + " VALUES ('x', 1)")).isOne();

      String revoke = "REVOKE ALL ON " + both + " FROM anon, authenticated";
      assertNamed(database.client(), "Supabase", revoke);
      assertNamed(running, "Supabase");
      database.update(revoke);
      database.update("GRANT SELECT ON " + both + " TO anon");
      assertNamed(database.client());

      database.update("GRANT UPDATE (expires) ON " + sessions + " TO PUBLIC");
      assertNamed(database.client(), "(as anon, authenticated)");

      database.update("ALTER TABLE " + sessions + " ENABLE ROW LEVEL SECURITY");
      database.update("CREATE POLICY service ON " + sessions + " TO service_role USING (true)");
      database.update("CREATE POLICY reads ON " + sessions + " FOR SELECT USING (true)");
      assertThat(anonymous.update("UPDATE " + sessions + " SET expires = 0")).isZero();
      assertNamed(database.client());

      database.update("CREATE POLICY users ON " + sessions + " TO authenticated USING (true)");
      assertNamed(database.client(), "(as authenticated)");
      database.update("CREATE POLICY anyone ON " + sessions + " USING (true)");
      assertNamed(database.client(), "(as anon, authenticated)");
    }
  }

  @Test
  void exposedTables_areLoggedAsAWarning_alsoIfTheFirstConnectFailed() throws Exception {
    try (StoreFixture database = new StoreFixture(POSTGRESQL);
        LogCapture log = LogCapture.ofAllLevels()) {
      String address = StoreFixture.patient(database.useOwnServer(DatabaseServer::start).jdbcUrl());
      database.tables();
      createApiRoles(database);
      database.update("ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO anon");
      LockClient lazy =
          database.closeLater(LockClient.builder(address).lazyConnect(true).connect());
      assertThatThrownBy(() -> lazy.lock("job").tryLock()).hasMessageContaining("does not exist");
      Supplier<Long> warnings =
          () ->
              log.printed().stream()
                  .filter(it -> it.matches("(?s).*WARNING: .*Supabase.*"))
                  .count();

      database.connect(address + "&createTables=true");
      // The lazy client may already have reconnected in the background.
      assertThat(warnings.get()).isPositive();

      Waits.await("the lock").ignoreExceptions().until(() -> lazy.lock("job").tryLock());
      Waits.await("the second warning").until(() -> warnings.get() == 2);
    }
  }

  /** Without parts, asserts that the deployment is not named. */
  private static void assertNamed(LockClient client, String... parts) {
    List<StoreFinding> findings =
        client.diagnose().stream().filter(each -> each.check().equals("deployment")).toList();
    if (parts.length == 0) {
      assertThat(findings).isEmpty();
    } else {
      assertThat(findings).extracting(StoreFinding::status).containsExactly(Status.WARNING);
      assertThat(client.storeWarnings().get(0)).contains(parts);
    }
  }

  private static void createApiRoles(StoreFixture database) throws SQLException {
    database.update("CREATE ROLE anon NOINHERIT");
    database.update("CREATE ROLE authenticated NOINHERIT");
    database.update("CREATE ROLE service_role NOINHERIT BYPASSRLS");
  }

  private static void assertRefused(ThrowingCallable connecting, String... parts) {
    assertThatThrownBy(connecting)
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContainingAll(parts);
  }

  private static StoreFinding finding(LockClient client, String check) {
    return client.diagnose().stream()
        .filter(each -> each.check().equals(check))
        .findFirst()
        .orElseThrow();
  }

  private static DataSource mapConnections(DataSource source, UnaryOperator<Object> mapper) {
    return proxy(DataSource.class, source, "getConnection", UnaryOperator.identity(), mapper);
  }

  /** Maps the first argument and the result of the methods with one name. */
  private static <T> T proxy(
      Class<T> type,
      Object target,
      String name,
      UnaryOperator<Object> argument,
      UnaryOperator<Object> result) {
    return type.cast(
        Proxy.newProxyInstance(
            DeploymentTest.class.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              boolean mapped = method.getName().equals(name);
              if (mapped && arguments != null) {
                arguments[0] = argument.apply(arguments[0]);
              }
              try {
                Object returned = method.invoke(target, arguments);
                return mapped ? result.apply(returned) : returned;
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            }));
  }
}
