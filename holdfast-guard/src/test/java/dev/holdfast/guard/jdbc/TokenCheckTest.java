package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The guards' checks with leases, old snapshots, row locks and failing statements. */
class TokenCheckTest {

  private final JdbcGuard guard = JdbcGuard.create();
  private final String name = GuardDatabase.uniqueName("check");

  private void accept(GuardDatabase database, String resource, long token) throws SQLException {
    try (Connection connection = database.begin()) {
      guard.check(connection, resource, token);
      connection.commit();
    }
  }

  private FencedTable createTable(GuardDatabase database) throws SQLException {
    database.execute("CREATE TABLE " + name + " (id INT PRIMARY KEY, body INT, fence BIGINT)");
    database.execute("INSERT INTO " + name + " VALUES (1, 0, 33)");
    return FencedTable.of(name, "id", "fence");
  }

  private static JdbcTemplate on(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void lease_isRejectedIfAnyOfItsLocksIsStale(String stale) throws Exception {
    try (LockClient locks = LockClient.connect("memory:");
        Lease both = locks.multiLock(locks.lock(name + "a"), locks.lock(name + "b")).acquire();
        Connection connection = GuardDatabase.H2.begin()) {
      accept(GuardDatabase.H2, name + stale, both.fencingToken(name + stale) + 1);

      assertThatThrownBy(() -> guard.check(connection, both))
          .isInstanceOf(StaleTokenException.class);
      assertThatThrownBy(() -> new JdbcTemplateGuard(on(connection)).check(both))
          .isInstanceOf(StaleTokenException.class);
    }
  }

  /** Its successor may have committed under the lock's own row, before the guard table existed. */
  @Test
  void leaseOfTheSqlStore_thatEndsDuringItsCheck_isRejected() throws Exception {
    SpyDataSource spy = new SpyDataSource(GuardDatabase.POSTGRESQL.url());
    try (LockClient locks =
            LockClient.connect(Database.POSTGRESQL.create() + "&createTables=true");
        Connection connection = spy.getConnection()) {
      Lease lease = locks.lock(name).acquire();
      connection.setAutoCommit(false);
      guard.check(connection, lease);
      spy.listener = (step, driver) -> lease.close();

      assertThatThrownBy(() -> guard.check(connection, lease))
          .isInstanceOf(LockLostException.class);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "H2"})
  void checkThatRaisesNoToken_stillLocksTheRow(GuardDatabase database) throws Throwable {
    accept(database, name, 33);
    String lock = "SELECT token FROM holdfast_guard WHERE resource = ? FOR UPDATE NOWAIT";
    Object key =
        database == GuardDatabase.POSTGRESQL ? name : name.getBytes(StandardCharsets.UTF_8);
    try (Connection connection = database.begin();
        Connection other = database.connect()) {
      for (ThrowingCallable check :
          List.<ThrowingCallable>of(
              () -> guard.check(connection, name, 33),
              () -> guard.checkReader(connection, name, 34),
              () -> new JdbcTemplateGuard(on(connection)).checkReader(name, 34))) {
        check.call();
        assertThatThrownBy(() -> on(other).queryForList(lock, key))
            .isInstanceOf(DataAccessException.class);
        connection.commit();
        assertThat(on(other).queryForObject(lock, Long.class, key)).isEqualTo(33);
      }
    }
  }

  @Test
  void snapshotThatMissesACommitWithAnEqualToken_failsItsCheck() throws SQLException {
    accept(GuardDatabase.POSTGRESQL, name, 33);
    try (Connection connection = GuardDatabase.POSTGRESQL.begin()) {
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      assertThat(guard.acceptedToken(connection, name)).hasValue(33);
      accept(GuardDatabase.POSTGRESQL, name, 33);

      assertThatThrownBy(() -> guard.check(connection, name, 34))
          .hasFieldOrPropertyWithValue("SQLState", "40001");
    }
  }

  @Test
  void higherTokenThatTheSnapshotHides_stillRejects() throws SQLException {
    GuardDatabase database = GuardDatabase.MARIADB;
    FencedTable table = createTable(database);
    accept(database, name, 33);
    try (Connection connection = database.begin()) {
      on(connection).execute("SET innodb_snapshot_isolation = OFF");
      assertThat(guard.acceptedToken(connection, name)).hasValue(33);
      accept(database, name, 34);
      database.execute("UPDATE " + name + " SET fence = 34");

      assertThatThrownBy(() -> guard.check(connection, name, 33))
          .isInstanceOf(StaleTokenException.class);
      assertThatThrownBy(() -> table.check(connection, 1, 33))
          .isInstanceOf(StaleTokenException.class);
    }
  }

  @Test
  void checkOfARow_raisesItsFenceWithoutAWrite() throws SQLException {
    FencedTable table = createTable(GuardDatabase.H2);
    try (Connection connection = GuardDatabase.H2.begin()) {
      assertThat(table.check(connection, 1, 34)).isTrue();
      connection.commit();

      assertThatThrownBy(() -> table.update(connection, 1, 33, "body = 1"))
          .isInstanceOf(StaleTokenException.class);
    }
  }

  /** H2 first updates the row, and then inserts it unless it exists. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowThatAnEarlierHolderInsertsDuringTheCheck_getsTheToken(boolean duplicateKey)
      throws SQLException {
    SpyDataSource spy = new SpyDataSource(GuardDatabase.H2.url());
    spy.listener =
        (step, driver) -> {
          if (step.startsWith("INSERT")) {
            spy.listener = SpyDataSource.NONE;
            accept(GuardDatabase.H2, name, 33);
            if (duplicateKey) {
              throw new SQLException("Duplicate key", "23505");
            }
          }
        };
    try (Connection connection = spy.getConnection()) {
      connection.setAutoCommit(false);
      guard.check(connection, name, 34);

      assertThat(spy.listener).isSameAs(SpyDataSource.NONE);
      assertThat(guard.acceptedToken(connection, name)).hasValue(34);
    }
  }

  @Test
  void tokenThatIsNeverStored_failsTheCheck() throws SQLException {
    try (Connection connection = DriverManager.getConnection(Database.POSTGRESQL.create())) {
      guard.createTable(connection);
      on(connection)
          .execute(
              "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'");
      on(connection)
          .execute(
              "CREATE TRIGGER skip BEFORE INSERT ON holdfast_guard FOR EACH ROW EXECUTE FUNCTION skip()");
      connection.setAutoCommit(false);

      assertThatThrownBy(() -> guard.check(connection, name, 33))
          .isInstanceOf(SQLTransactionRollbackException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT .* 1 = 0", "(INSERT|UPDATE) .*", "SELECT .* FOR UPDATE"})
  void failedStatement_failsTheCheck(String failing) throws SQLException {
    FencedTable table = createTable(GuardDatabase.H2);
    JdbcGuard fresh = JdbcGuard.create();
    accept(GuardDatabase.H2, name, 33);
    SpyDataSource spy = new SpyDataSource(GuardDatabase.H2.url());
    try (Connection connection = spy.getConnection()) {
      connection.setAutoCommit(false);
      for (String state : List.of("08006", "40001", "HYT00")) {
        SQLException error = new SQLException("Injected", state);
        spy.listener =
            (step, driver) -> {
              if (step.matches(failing)) {
                throw error;
              }
            };
        assertThatThrownBy(() -> fresh.check(connection, name, 32)).isSameAs(error);
        assertThatThrownBy(() -> table.check(connection, 1, 32)).isSameAs(error);
      }
    }
  }
}
