package dev.holdfast.guard.jdbc;

import static dev.holdfast.guard.jdbc.PrunedTable.WEEK;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/** How {@link JdbcGuard#prune} treats the connection that it borrows. */
class PruneConnectionsTest {

  private static HikariDataSource strictPool(String url) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(1);
    pool.setAutoCommit(false);
    pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
    return pool;
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.PruneTest#withRowLocks")
  void serializablePoolWithoutAutoCommit_commits_andWaitsForNoRow(GuardDatabase database)
      throws SQLException {
    try (PrunedTable table = new PrunedTable(database);
        HikariDataSource pool = strictPool(database.url());
        Connection paused = database.begin()) {
      table.fill("order:", 5);
      table.guard.check(paused, "order:2", 6);

      assertThat(table.guard.prune(pool, WEEK)).isZero();
      table.moveNotesBack(WEEK.plusMinutes(1));
      assertThat(table.guard.prune(pool, WEEK)).isEqualTo(4);

      assertThat(table.rowCount()).isOne();
      paused.commit();
    }
  }

  /** A trigger of this test stops the deletion while it has its locks. */
  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#mysqlFamily")
  void runningDeletion_locksNeitherGapsNorKeptRows(GuardDatabase database) throws Exception {
    try (PrunedTable table = new PrunedTable(database);
        HikariDataSource pool = strictPool(database.url());
        Connection gate = database.connect()) {
      table.fill("order:", 9);
      table.age();
      table.write("order:4", 6);
      table.admin.update("DELETE FROM " + table.name + " WHERE resource = 'order:6'");
      table.admin.execute(
          "CREATE TRIGGER %1$s_gate AFTER DELETE ON %1$s FOR EACH ROW DO GET_LOCK('%1$s', 100)"
              .formatted(table.name));
      gate.createStatement().execute("DO GET_LOCK('" + table.name + "', 0)");
      FutureTask<Long> pruning = new FutureTask<>(() -> table.guard.prune(pool, WEEK));
      new Thread(pruning).start();
      String waiting =
          "SELECT 1 FROM information_schema.processlist WHERE state = 'User lock' AND info LIKE ?";
      await().until(() -> !table.admin.queryForList(waiting, "%" + table.name + "%").isEmpty());

      for (String name : List.of("a", "order:11", "order:4", "order:6", "z")) {
        table.write(name, 7);
      }

      assertThat(pruning).isNotDone();
      gate.createStatement().execute("DO RELEASE_LOCK('" + table.name + "')");
      assertThat(pruning.get()).isEqualTo(7);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void settings_areRestored_afterSuccessAndFailure(GuardDatabase database) throws SQLException {
    try (PrunedTable table = new PrunedTable(database);
        Connection connection = database.connect()) {
      DataSource source = new SingleConnectionDataSource(connection, true);
      connection.setTransactionIsolation(TRANSACTION_SERIALIZABLE);
      table.fill("order:", 1);
      table.age();

      assertThat(table.guard.prune(source, WEEK)).isOne();
      assertThatThrownBy(() -> JdbcGuard.inTable("no_such_guard").prune(source, WEEK))
          .isInstanceOf(SQLException.class);

      assertThat(connection.getAutoCommit()).isTrue();
      assertThat(connection.getTransactionIsolation()).isEqualTo(TRANSACTION_SERIALIZABLE);
      try (Statement statement = connection.createStatement()) {
        assertThat(statement.getQueryTimeout()).isZero();
        assertThat(statement.execute("SELECT 1")).isTrue();
      }
      assertThatThrownBy(() -> table.count("no_such_guard_seen")).isNotNull();
    }
  }

  @Test
  void schemaThatThePoolHasSelectedInATransaction_isUsed() throws SQLException {
    String schema = GuardDatabase.uniqueName("tenant");
    GuardDatabase.POSTGRESQL.execute("CREATE SCHEMA " + schema);
    try (PrunedTable table = new PrunedTable(GuardDatabase.POSTGRESQL, schema + ".holdfast_guard");
        HikariDataSource pool = strictPool(GuardDatabase.POSTGRESQL.url())) {
      pool.setSchema(schema);
      table.fill("order:", 2);
      table.age();

      assertThat(JdbcGuard.create().prune(pool, WEEK)).isEqualTo(2);
    }
  }

  @Tag("slow")
  @Test
  void behindPgBouncer_noSettingIsLeft() throws SQLException {
    DataSource source = new DriverManagerDataSource(Database.PGBOUNCER.create());
    JdbcTemplate jdbc = new JdbcTemplate(source);
    FencedDatabase.of(source).createGuardTable();
    jdbc.update("INSERT INTO holdfast_guard VALUES ('order:1', 5, 2)");
    JdbcGuard.create().prune(source, WEEK);
    jdbc.update("UPDATE holdfast_guard_seen SET seen_at = 0");

    assertThat(JdbcGuard.create().prune(source, WEEK)).isOne();
    assertThat(jdbc.queryForObject("SHOW enable_seqscan", String.class)).isEqualTo("on");
  }

  @ParameterizedTest
  @EachDatabase
  void callersTransaction_throwsIllegalStateException_andIsNotCommitted(GuardDatabase database)
      throws SQLException {
    try (PrunedTable table = new PrunedTable(database)) {
      var manager = new DataSourceTransactionManager(table.pool);
      DataSource joining = new TransactionAwareDataSourceProxy(table.pool);
      TransactionStatus transaction = manager.getTransaction(new DefaultTransactionDefinition());
      try {
        assertRefused(table, joining, "open transaction");
        table.fill("order:", 1);
        assertRefused(table, joining, "open transaction");
        assertThat(table.rowCount()).isOne();
      } finally {
        manager.rollback(transaction);
      }

      assertThat(table.rowCount()).isZero();
      assertThat(table.guard.prune(joining, WEEK)).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"EMPTY_STRING_IS_NULL", "STRICT_ALL_TABLES"})
  void sqlModeOfMariadb_hidesNoRow(String mode) throws SQLException {
    try (PrunedTable table = new PrunedTable(GuardDatabase.MARIADB);
        Connection connection = table.database.connect()) {
      DataSource source = new SingleConnectionDataSource(connection, true);
      new JdbcTemplate(source).execute("SET sql_mode = '" + mode + "'");
      table.fill("order:", 1001);

      assertThat(table.guard.prune(source, WEEK)).isZero();
      table.moveNotesBack(WEEK.plusMinutes(1));

      assertThat(table.guard.prune(source, WEEK)).isEqualTo(1001);
      assertThat(table.rowCount()).isZero();
    }
  }

  @Test
  void fencedCall_throwsIllegalStateException() throws Exception {
    try (PrunedTable table = new PrunedTable(GuardDatabase.H2);
        LockClient locks = LockClient.connect("memory:")) {
      FencedDatabase.of(table.pool)
          .run(
              locks.lock(table.name),
              _ -> assertRefused(table, table.pool, "outside fenced calls"));
    }
  }

  private static void assertRefused(PrunedTable table, DataSource source, String reason) {
    assertThatThrownBy(() -> table.guard.prune(source, WEEK))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void userWhoCannotCreateTheNotes_getsSqlExceptionWithTheirDdl() throws SQLException {
    try (PrunedTable table = new PrunedTable(GuardDatabase.POSTGRESQL)) {
      String user = GuardDatabase.uniqueName("app");
      String grant = "GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO " + user;
      table.admin.execute("CREATE USER " + user + "; REVOKE CREATE ON SCHEMA public FROM PUBLIC");
      table.admin.execute(grant.formatted(table.name));
      table.fill("order:", 1);
      DataSource source =
          new DriverManagerDataSource(table.database.url().replace("=holdfast", "=" + user));

      assertThatThrownBy(() -> table.guard.prune(source, WEEK))
          .isInstanceOfSatisfying(
              SQLException.class,
              error ->
                  table.admin.execute(
                      error.getMessage().substring(error.getMessage().indexOf("CREATE TABLE"))));

      table.admin.execute(grant.formatted(table.notes));
      table.guard.prune(source, WEEK);
      table.moveNotesBack(WEEK.plusMinutes(1));
      assertThat(table.guard.prune(source, WEEK)).isOne();
    }
  }
}
