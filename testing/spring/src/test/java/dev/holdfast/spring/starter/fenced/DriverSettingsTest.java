package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.jdbc.JdbcFence;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.sql.SqlTransactions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Driver options that change how Holdfast's own statements are sent or cancelled. */
@Tag("slow")
class DriverSettingsTest {

  private static void add(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate("UPDATE account SET balance = balance + 1");
    }
  }

  /** The server's own limit is beyond the test's timeout. */
  @ParameterizedTest
  @CsvSource({"MYSQL, useServerPrepStmts=true", "MYSQL, useConfigs=maxPerformance"})
  void busyGuardRow_endsTheCallInTime(Database product, String option) throws Exception {
    String patience =
        product.isPostgresql() ? "" : "&sessionVariables=innodb_lock_wait_timeout=150";
    String url = product.create();
    try (Bank bank = new Bank.Setup(url + patience + "&" + option, Access.JDBC).start();
        Connection blocker = DriverManager.getConnection(url)) {
      bank.openAccount("a");
      bank.calls.transactional("a", () -> bank.add("a", 1));
      LockClient locks = bank.context.getBean(LockClient.class);
      FencedDatabase database = FencedDatabase.of(bank.pool);
      blocker.setAutoCommit(false);
      JdbcGuard.create().check(blocker, "a", Long.MAX_VALUE);

      assertThatThrownBy(
              () -> database.run(locks.lock("a"), Duration.ZERO, DriverSettingsTest::add))
          .isInstanceOf(LockNotAcquiredException.class);
      assertThatThrownBy(() -> bank.calls.shortWait("a", () -> bank.add("a", 1)))
          .isInstanceOf(LockNotAcquiredException.class);

      blocker.rollback();
      database.run(locks.lock("a"), DriverSettingsTest::add);
      assertThat(bank.committedBalance("a")).isEqualTo(2);
      if (!product.isPostgresql()) {
        assertThat(bank.jdbc.queryForObject("SELECT @@innodb_lock_wait_timeout", Long.class))
            .isEqualTo(150);
      }
      bank.assertNothingLeaks();
    }
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({
    "MYSQL, useCursorFetch=true&defaultFetchSize=1",
    "MYSQL, enableQueryTimeouts=false",
    "MYSQL, queryTimeoutKillsConnection=true",
    "MARIADB, initSql=SET max_statement_time=0.8",
    "POSTGRESQL, queryTimeout=1",
    "POSTGRESQL, options=-c%20statement_timeout=800"
  })
  void busyGuardRow_endsTheCallInTime_withRareOptions(Database product, String option)
      throws Exception {
    busyGuardRow_endsTheCallInTime(product, option);
  }

  @Test
  void busyGuardRow_endsTheCallInTime_behindAWrapperThatHidesTheDriver() throws Exception {
    String url =
        Database.MYSQL.create()
            + "&useConfigs=maxPerformance&sessionVariables=innodb_lock_wait_timeout=150";
    FencedDatabase database =
        FencedDatabase.of(
            new DriverManagerDataSource(url) {
              @Override
              public Connection getConnection() throws SQLException {
                Connection driver = super.getConnection();
                return Wrapper.proxy(
                    Connection.class,
                    (self, method, args) ->
                        method.getName().equals("isWrapperFor")
                            ? false
                            : Wrapper.forward(driver, method, args));
              }
            });
    database.createGuardTable();
    try (LockClient locks = LockClient.connect("memory:");
        Connection blocker = DriverManager.getConnection(url)) {
      blocker.setAutoCommit(false);
      JdbcGuard.create().check(blocker, "a", Long.MAX_VALUE);
      long start = System.nanoTime();

      assertThatThrownBy(
              () -> database.run(locks.lock("a"), Duration.ZERO, DriverSettingsTest::add))
          .isInstanceOf(LockNotAcquiredException.class);

      assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(100));
    }
  }

  @Test
  void statementThatMysqlCannotPrepare_isSentAsText_despiteCursorFetch() throws Exception {
    String options = "&useCursorFetch=true&defaultFetchSize=1&emulateUnsupportedPstmts=false";
    String url = Database.MYSQL.assumeAvailable().create() + options;
    try (Connection connection = DriverManager.getConnection(url)) {
      SqlTransactions.execute(connection, "START TRANSACTION");
      SqlTransactions.execute(connection, "SAVEPOINT one");

      assertThatCode(() -> SqlTransactions.execute(connection, "ROLLBACK TO SAVEPOINT one"))
          .doesNotThrowAnyException();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MEMORY", "SQL"})
  void forcedBinaryTransfer_isFenced(Store store) throws Exception {
    String url = Database.POSTGRESQL.create() + "&prepareThreshold=-1&defaultRowFetchSize=1";
    try (Bank bank = new Bank.Setup(url, Access.JDBC).store(store).start()) {
      bank.openAccount("a");
      LockClient locks = bank.context.getBean(LockClient.class);
      bank.calls.transactional("a", () -> bank.deposit("a", 1));
      bank.calls.transactional("a", () -> bank.deposit("a", 1));
      FencedDatabase.of(bank.pool).run(locks.lock("a"), DriverSettingsTest::add);
      if (store == Store.SQL) {
        try (Lease lease = locks.lock("a").acquire();
            Connection connection = DriverManager.getConnection(url)) {
          connection.setAutoCommit(false);
          try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
            add(connection);
            fence.commit();
          }
        }
      }
      assertThatThrownBy(() ->
              bank.calls.transactional(
                  "a", () -> bank.deposit("a", 100, () -> bank.recordHigherToken("a"))))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance("a")).isEqualTo(store == Store.SQL ? 4 : 3);
    }
  }
}
