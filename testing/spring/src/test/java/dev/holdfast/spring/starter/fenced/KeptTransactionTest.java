package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Propagation;

/** A wrapper or the pool has begun PostgreSQL's transaction before its first fenced statement. */
@Tag("slow")
class KeptTransactionTest {
  private static final String SET_LOCAL = "SET LOCAL app.tenant = 'a'";
  private static final String REPEATABLE_READ = "TRANSACTION_REPEATABLE_READ";

  private final String url = Database.POSTGRESQL.create();
  private Bank bank;
  private String id;

  /** Selects the tenant for the transaction of each connection that it lends. */
  static class Tenants extends DelegatingDataSource {
    Tenants(DataSource pool) {
      super(pool);
    }

    @Override
    public Connection getConnection() throws SQLException {
      Connection connection = super.getConnection();
      on(connection).execute(SET_LOCAL);
      return connection;
    }
  }

  @AfterEach
  void stop() {
    try (Bank running = bank) {
      running.assertNothingLeaks();
    }
  }

  private void start(Store store, boolean wrapped, Consumer<HikariDataSource> settings) {
    bank =
        new Bank.Setup(url, Access.JDBC)
            .store(store)
            .with("holdfast.fencing.max-wait=1s")
            .wrapped(source -> {
              HikariDataSource pool = (HikariDataSource) source;
              pool.setAutoCommit(false);
              settings.accept(pool);
              return wrapped ? new Tenants(pool) : pool;
            })
            .start();
    id = bank.openAccount();
  }

  private void startWrapped() {
    start(Store.MEMORY, true, pool -> {});
  }

  private static JdbcTemplate on(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
  }

  private static void assertTenant(JdbcTemplate jdbc) {
    assertThat(jdbc.queryForObject("SELECT current_setting('app.tenant', true)", String.class))
        .isEqualTo("a");
  }

  private void deposit() {
    bank.deposit(id, 1);
    assertTenant(bank.jdbc);
  }

  /** Begins a transaction that has checked an unaware earlier holder's token without counting. */
  private Connection lockGuardRow() throws SQLException {
    Connection connection = bank.externalJdbc.getDataSource().getConnection();
    connection.setAutoCommit(false);
    assertThat(on(connection).queryForList("SELECT 1 FROM holdfast_guard FOR SHARE")).isNotEmpty();
    return connection;
  }

  @ParameterizedTest
  @EnumSource
  void setLocal_survivesEveryKindOfCall(Store store) throws Exception {
    start(store, true, pool -> {});
    bank.calls.transactional(id, this::deposit);
    bank.calls.shared(id, this::deposit);
    bank.calls.programmatic(id, () -> assertTenant(bank.jdbc));
    bank.calls.transactional(
        id,
        () -> {
          bank.jdbc.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
          deposit();
        });
    FencedDatabase.of(new Tenants(bank.pool))
        .run(
            bank.context.getBean(LockClient.class).lock(id),
            connection -> {
              on(connection).update("UPDATE account SET balance = balance + 1");
              assertTenant(on(connection));
            });
    assertThat(bank.committedBalance(id)).isEqualTo(4);
  }

  @Test
  void secondTransactionOfTheCall_doesNotWaitForTheFirst() {
    startWrapped();
    String other = bank.openAccount();
    bank.calls.transactional(
        id,
        () -> {
          deposit();
          bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.deposit(other, 1));
          deposit();
        });
    assertThat(List.of(bank.committedBalance(id), bank.committedBalance(other)))
        .containsExactly(2, 1);
  }

  @Test
  void nestedCallUnderANewName_doesNotOutdateTheOuterRead() {
    startWrapped();
    String other = bank.openAccount();
    bank.calls.transactional(id, this::deposit);
    bank.calls.transactional(
        id,
        () -> {
          deposit();
          bank.calls.requiresNew(other, () -> bank.deposit(other, 1));
        });
    assertThat(List.of(bank.committedBalance(id), bank.committedBalance(other)))
        .containsExactly(2, 1);
  }

  @Test
  void successor_isNotBlocked_andStopsTheCall() {
    startWrapped();
    assertThatThrownBy(() ->
            bank.calls.transactional(
                id, () -> bank.deposit(id, 1, () -> bank.recordHigherToken(id))))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void earlierHoldersCommitAfterTheRead_failsTheCallOnce(boolean counted) {
    startWrapped();
    bank.calls.transactional(id, this::deposit);
    Runnable earlierHolder =
        () -> {
          try (Connection connection = lockGuardRow()) {
            on(connection).update("UPDATE account SET balance = balance + 100");
            on(connection).update("UPDATE holdfast_guard SET checks = checks + 1 WHERE ?", counted);
            connection.commit();
          } catch (SQLException e) {
            throw new AssertionError(e);
          }
        };
    Runnable readThenWrite =
        () -> {
          int balance = bank.balance(id);
          earlierHolder.run();
          bank.transaction(() -> bank.store(id, balance + 1, () -> {}));
        };
    assertThatThrownBy(() -> bank.calls.programmatic(id, readThenWrite))
        .isInstanceOf(LockNotAcquiredException.class);
    assertThat(bank.committedBalance(id)).isEqualTo(101);

    bank.calls.transactional(id, this::deposit);
    assertThat(bank.committedBalance(id)).isEqualTo(102);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void earlierHoldersThatAreCommitting_areAwaited(int holders) throws SQLException {
    startWrapped();
    bank.calls.transactional(id, this::deposit);
    try (Connection first = lockGuardRow();
        Connection second = holders == 2 ? lockGuardRow() : first) {
      on(first).update("UPDATE account SET balance = balance + 100");
      assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.balance(id)))
          .isInstanceOf(LockNotAcquiredException.class);
      first.commit();
      second.commit();
    }
    bank.calls.transactional(id, this::deposit);
    assertThat(bank.committedBalance(id)).isEqualTo(102);
  }

  /** The row looks the same in both cases, and a read-only transaction cannot wait for its lock. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void severalLockersBeforeAReadOnlyTransaction_failALaterWriteOnce(boolean haveEnded)
      throws SQLException {
    startWrapped();
    bank.calls.transactional(id, this::deposit);
    try (Connection first = lockGuardRow();
        Connection second = lockGuardRow()) {
      on(first).update("UPDATE account SET balance = balance + 100");
      Runnable endLockers = () -> List.of(first, second).forEach(it -> on(it).execute("COMMIT"));
      if (haveEnded) {
        endLockers.run();
      }
      Runnable readThenWrite =
          () -> {
            AtomicInteger balance = new AtomicInteger();
            bank.transaction(Propagation.REQUIRED, true, () -> balance.set(bank.balance(id)));
            endLockers.run();
            bank.transaction(() -> bank.store(id, balance.get() + 1, () -> {}));
          };

      assertThatThrownBy(() -> bank.calls.programmatic(id, readThenWrite))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("an earlier holder's commit may have replaced");
      assertThat(bank.committedBalance(id)).isEqualTo(101);

      bank.calls.programmatic(id, readThenWrite);
      assertThat(bank.committedBalance(id)).isEqualTo(102);
    }
  }

  @Test
  void rollbackOfACheck_doesNotFailTheNextTransaction() {
    startWrapped();
    bank.calls.transactional(id, this::deposit);
    bank.calls.programmatic(
        id,
        () -> {
          bank.jdbc.execute((Connection connection) -> {
            on(connection).update("UPDATE account SET balance = 50");
            on(connection).execute("SET search_path = " + connection.getSchema());
            connection.rollback();
            return true;
          });
          bank.transaction(this::deposit);
        });
    assertThat(bank.committedBalance(id)).isEqualTo(2);
  }

  @Test
  void missingGuardTable_isCreatedInTheTransaction() {
    startWrapped();
    bank.externalJdbc.execute("DROP TABLE holdfast_guard");
    bank.calls.transactional(id, this::deposit);
    assertThat(bank.committedBalance(id)).isOne();
    assertThat(bank.currentToken(id)).isPositive();
  }

  @ParameterizedTest
  @CsvSource({"MEMORY, true", "MEMORY, false", "SQL, true"})
  void poolsOldTransaction_isKeptWhileItsSnapshotIsCurrent(Store store, boolean hasGuardRow) {
    start(
        store,
        true,
        pool -> {
          pool.setTransactionIsolation(REPEATABLE_READ);
          pool.setConnectionInitSql("SET work_mem = '8MB'");
        });
    if (hasGuardRow) {
      bank.calls.transactional(id, this::deposit);
    }
    openNewIdleConnection();
    bank.calls.transactional(id, this::deposit);
    assertThat(bank.committedBalance(id)).isEqualTo(hasGuardRow ? 2 : 1);
  }

  @ParameterizedTest
  @CsvSource({"MEMORY, true", "MEMORY, false", "SQL, true"})
  void earlierBorrowersOutdatedSnapshot_isEnded(Store store, boolean hasGuardRow) throws Exception {
    start(
        store,
        true,
        pool -> {
          pool.setTransactionIsolation(REPEATABLE_READ);
          pool.setConnectionInitSql("SELECT 1");
        });
    FencedDatabase other = FencedDatabase.of(bank.externalJdbc.getDataSource());
    FencedDatabase.Action<RuntimeException> add =
        connection -> on(connection).update("UPDATE account SET balance = balance + 100");
    LockClient locks = bank.context.getBean(LockClient.class);
    if (hasGuardRow) {
      other.run(locks.lock(id), add);
    }
    openNewIdleConnection();
    other.run(locks.lock(id), add);
    bank.calls.programmatic(
        id, () -> assertThat(bank.balance(id)).isEqualTo(hasGuardRow ? 200 : 100));
  }

  @Test
  void setLocalThatEndsWithAnOutdatedSnapshot_failsTheCall() {
    start(
        Store.SQL,
        true,
        pool -> {
          pool.setTransactionIsolation(REPEATABLE_READ);
          pool.setConnectionInitSql("SELECT 1");
        });
    bank.externalJdbc.execute(
        "CREATE POLICY tenant ON account USING (id = current_setting('app.tenant'))");
    openNewIdleConnection();
    try {
      assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.add(id, 1)))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("SET LOCAL");
      bank.calls.transactional(id, this::deposit);
    } finally {
      // It is visible to the tests in other schemas.
      bank.externalJdbc.execute("DROP POLICY tenant ON account");
    }
    assertThat(bank.committedBalance(id)).isOne();
  }

  private void openNewIdleConnection() {
    bank.pool.getHikariPoolMXBean().softEvictConnections();
    try (Connection connection = bank.pool.getConnection()) {
      assertThat(connection.getAutoCommit()).isFalse();
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void callersSettingAndCursor_surviveTheCall() throws SQLException {
    start(Store.MEMORY, false, pool -> {});
    try (Connection connection = bank.jdbc.getDataSource().getConnection();
        Statement statement = connection.createStatement()) {
      statement.setFetchSize(1);
      try (ResultSet rows = statement.executeQuery("VALUES (1), (2)")) {
        bank.calls.programmatic(id, () -> on(connection).queryForList("TABLE account"));
        assertThat(rows.next()).isTrue();
        assertThat(rows.next()).as("the row that is fetched after the call").isTrue();
      }
      connection.commit();
      statement.execute(SET_LOCAL);
      bank.calls.programmatic(id, () -> assertTenant(on(connection)));
      bank.calls.programmatic(id, () -> assertTenant(on(connection)));
      assertTenant(on(connection));
    }
  }

  @Test
  void lockingReadOnTheCallersConnection_leavesNoRowLocked() throws SQLException {
    start(Store.MEMORY, false, pool -> {});
    try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
      on(connection).queryForList("TABLE account");
      bank.calls.programmatic(id, () -> on(connection).queryForList("TABLE account FOR UPDATE"));
      bank.calls.transactional(id, () -> bank.add(id, 1));
    }
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void callersOutdatedSnapshotWithASetting_isRejected() throws SQLException {
    start(Store.MEMORY, false, pool -> pool.setTransactionIsolation(REPEATABLE_READ));
    try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
      on(connection).execute(SET_LOCAL);
      on(connection).queryForList("TABLE account");
      bank.calls.transactional(id, () -> bank.add(id, 1));
      assertThatThrownBy(
              () -> bank.calls.sharedWithoutTransaction(id, () -> assertTenant(on(connection))))
          .isInstanceOf(LockNotAcquiredException.class);
    }
  }

  @Test
  void earlierHolderThatIsInsertingTheRow_isAwaited() throws SQLException {
    startWrapped();
    try (Connection earlier = bank.externalJdbc.getDataSource().getConnection()) {
      earlier.setAutoCommit(false);
      JdbcGuard.create().check(earlier, id, 1);
      assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.balance(id)))
          .isInstanceOf(LockNotAcquiredException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT set_config('search_path', '%s', true)",
        "SET search_path = %s; SET a.b = 1"
      })
  void schemaSwitchInAnyForm_isFencedInThatSchema(String select) {
    start(Store.MEMORY, false, pool -> {});
    String tenantUrl = Database.POSTGRESQL.create();
    JdbcTemplate tenant = Database.jdbc(tenantUrl);
    for (String table : List.of("account", "holdfast_guard")) {
      tenant.execute("CREATE TABLE %s (LIKE %s.%1$s INCLUDING ALL)".formatted(table, schema(url)));
    }
    tenant.update("INSERT INTO account VALUES (?, 0)", id);
    int[] acknowledged = {0};
    Runnable earlierHolder =
        () -> {
          try (Connection connection = tenant.getDataSource().getConnection()) {
            connection.setAutoCommit(false);
            JdbcGuard.create().check(connection, id, 1);
            on(connection).update("UPDATE account SET balance = balance + 100");
            connection.commit();
            acknowledged[0] += 100;
          } catch (StaleTokenException | SQLException rejected) {
            assertThat(rejected).isInstanceOf(StaleTokenException.class);
          }
        };
    Throwable failure =
        catchThrowable(() ->
            bank.calls.transactional(
                id,
                () -> {
                  bank.jdbc.execute(select.formatted(schema(tenantUrl)));
                  bank.deposit(id, 1, earlierHolder);
                }));
    assertThat(tenant.queryForObject("SELECT balance FROM account", Integer.class))
        .isPositive()
        .isEqualTo(acknowledged[0] + (failure == null ? 1 : 0));
  }

  private static String schema(String url) {
    return url.substring(url.lastIndexOf('=') + 1);
  }

  @Test
  void transactionThatAWrapperBeganInSql_isRefused() throws SQLException {
    start(Store.MEMORY, false, pool -> pool.setAutoCommit(true));
    try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
      on(connection).execute("BEGIN; " + SET_LOCAL);
      assertThatThrownBy(() -> bank.calls.programmatic(id, () -> assertTenant(on(connection))))
          .isInstanceOf(LockedDeclarationException.class);
      assertTenant(on(connection));
      on(connection).execute("ROLLBACK");
    }
  }

  @Test
  void schemaThatThePoolSelects_survivesARollback() throws Exception {
    String schema = "tenant_" + schema(url);
    Database.jdbc(url).execute("CREATE SCHEMA " + schema);
    start(Store.MEMORY, false, pool -> pool.setSchema(schema));
    FencedDatabase database = FencedDatabase.of(bank.pool);
    for (int i = 0; i < 2; i++) {
      bank.pool.getHikariPoolMXBean().softEvictConnections();
      if (i == 0) {
        bank.calls.programmatic(id, () -> bank.jdbc.queryForList("SELECT 1"));
      } else {
        database.run(
            bank.context.getBean(LockClient.class).lock(id),
            connection -> {
              connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
              connection.rollback();
            });
      }
      assertThat(bank.jdbc.queryForObject("SELECT current_schema()", String.class))
          .isEqualTo(schema);
    }
  }

  @Test
  void driversFirstMetadataQuery_leavesNoTransaction() throws Exception {
    start(Store.MEMORY, false, pool -> pool.setAutoCommit(true));
    bank.calls.transactional(id, () -> bank.deposit(id, 1));
    FencedDatabase database =
        FencedDatabase.of(new SpyDataSource(url + "&defaultRowFetchSize=100"));
    database.createGuardTable();
    database.run(
        bank.context.getBean(LockClient.class).lock(id),
        connection -> {
          on(connection).execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
          on(connection).queryForList("TABLE account");
          bank.lockFencingRows(id, "FOR UPDATE NOWAIT");
        });
  }
}
