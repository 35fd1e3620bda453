package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** If a call of the fence fails, not even a caller that ignores the exception stores its write. */
class JdbcFenceFailureTest {

  /** Sees the name and the arguments of each call on the fenced connection. */
  private interface Wrapper {
    boolean forwards(String call) throws SQLException;
  }

  private Wrapper wrapper = call -> true;
  private Connection connection;
  private Lease lease;
  private String orders;

  private JdbcFence beginAndWrite(StoreFixture database) throws Exception {
    return beginAndWrite(database, database.beginTransaction().sql().connection());
  }

  private JdbcFence beginAndWrite(StoreFixture database, Connection transaction) throws Exception {
    orders = database.tables().names().prefix() + "_orders";
    database.update("CREATE TABLE " + orders + " (id INT PRIMARY KEY)");
    lease = database.client("ttl=10m").lock("job").acquire();
    connection = transaction;
    Connection wrapped =
        Proxies.proxy(
            Connection.class,
            (self, method, arguments) ->
                wrapper.forwards(method.getName() + Arrays.toString(arguments))
                    ? Proxies.invoke(connection, method, arguments)
                    : null);
    JdbcFence fence = JdbcFence.begin(wrapped, lease);
    new Sql(connection).update("INSERT INTO " + orders + " VALUES (1)");
    return fence;
  }

  private SQLException failCalls(String text, String sqlState) {
    SQLException failure = new SQLException("Injected", sqlState);
    wrapper =
        call -> {
          if (call.contains(text)) {
            throw failure;
          }
          return true;
        };
    return failure;
  }

  private void assertWriteIsDiscarded(StoreFixture database) throws SQLException {
    if (!connection.isClosed()) {
      connection.commit();
    }
    assertThat(database.count(orders)).isZero();
  }

  @OnEachDatabase
  void failedCommit_isReported(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    SQLException failure = failCalls("commit", "08006");

    assertThatThrownBy(fence::commit).isSameAs(failure);
    assertWriteIsDiscarded(database);
  }

  @OnEachDialect
  void failedRowLock_failsTheCheck(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    SQLException failure = failCalls(database.resourceTable(), "HY000");

    assertThatThrownBy(fence::check).isSameAs(failure);
    assertWriteIsDiscarded(database);
  }

  @OnEachDialect
  void rowLockThatTimesOut_failsTheCheck(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    new Sql(connection)
        .update(
            database.isPostgres() ? "SET lock_timeout = 1" : "SET innodb_lock_wait_timeout = 0");
    database
        .beginTransaction()
        .sql()
        .queryString("SELECT version FROM " + database.resourceTable() + " FOR UPDATE");

    assertThatThrownBy(fence::check).isInstanceOf(SQLException.class);
    assertWriteIsDiscarded(database);
  }

  @OnEachDialect
  void grantThatTheHolderHasNotSeen_failsTheCheck(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    // Gives the transaction a snapshot that still shows its own grant.
    new Sql(connection).queryString("SELECT count(*) FROM " + database.resourceTable());
    database.tables().deleteRow(StoreFixture.keyOf("job"));
    database.session().acquire("job");

    assertThatThrownBy(fence::check).isInstanceOf(LockLostException.class);
    assertWriteIsDiscarded(database);
  }

  @OnEachDatabase
  void refusedRollback_abortsTheConnection(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    SQLException failure = failCalls("rollback", "25000");

    assertThatThrownBy(fence::close).isSameAs(failure);
    assertThat(connection.isClosed()).isTrue();
    assertWriteIsDiscarded(database);
  }

  @OnEachDialect
  void ignoredRollback_isRepeatedBeneathTheWrapper(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    wrapper = call -> !call.startsWith("rollback");
    lease.close();

    assertThatThrownBy(fence::commit).isInstanceOf(LockLostException.class);
    assertWriteIsDiscarded(database);
  }

  @OnEachDatabase
  void failureOfEveryStatement_doesNotPreventTheRollback(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    failCalls("Statement", "HY000");
    lease.close();

    assertThatThrownBy(fence::commit).isInstanceOf(LockLostException.class);
    assertWriteIsDiscarded(database);
  }

  @Test
  void connectionErrorBetweenCheckAndCommit_abortsTheConnection() throws Exception {
    // Only on InnoDB does close() send a statement.
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      JdbcFence fence = beginAndWrite(database);
      fence.check();
      failCalls("Statement", "08S01");

      fence.close();

      assertWriteIsDiscarded(database);
    }
  }

  @OnEachDatabase
  void commitAfterAFailedCheck_doesNotReportSuccess(StoreFixture database) throws Exception {
    JdbcFence fence = beginAndWrite(database);
    SQLException failure = failCalls(database.resourceTable(), "HY000");
    assertThatThrownBy(fence::check).isSameAs(failure);
    wrapper = call -> true;

    assertThatThrownBy(fence::commit).isInstanceOf(IllegalStateException.class);

    assertWriteIsDiscarded(database);
  }

  @Test
  void driverThatReplaysTransactions_cannotCommitACheckedOneOnANewConnection() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      connection =
          database.closeLater(
              DriverManager.getConnection(
                  database.server().jdbcUrl().replace("mariadb:", "mariadb:sequential:")
                      + "&transactionReplay=true"));
      long id = Long.parseLong(new Sql(connection).queryString("SELECT CONNECTION_ID()"));
      connection.setAutoCommit(false);
      beginAndWrite(database, connection).check();
      database.terminate(id);

      // The replay would repeat the write, but ignore the result of the check.
      assertThatThrownBy(() -> new Sql(connection).queryString("SELECT 1"))
          .hasMessageContaining("cannot be replayed");

      assertWriteIsDiscarded(database);
    }
  }
}
