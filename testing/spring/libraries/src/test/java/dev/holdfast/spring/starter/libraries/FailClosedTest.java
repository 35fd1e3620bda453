package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.jdbc.JdbcFence;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseProgram;
import io.agroal.api.AgroalDataSource;
import jakarta.transaction.TransactionManager;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jdbi.v3.core.Jdbi;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Tests {@link JdbcFence} in transactions that Narayana, jOOQ or Jdbi ends. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
@ParameterizedClass
@EnumSource(DatabaseProgram.class)
class FailClosedTest {

  private static final Duration WAIT = Duration.ofSeconds(30);

  @Parameter DatabaseProgram program;

  private final TransactionManager jta = Jta.MANAGER;
  private AccountDatabase database;
  private LockClient locks;
  private long account;

  @BeforeEach
  void open(SuiteServers servers) {
    database = new AccountDatabase(servers.primary(program), "account");
    account = database.openAccount(0);
    locks =
        LockClient.connect(database.url() + "&createTables=true&timeout=30s&connectTimeout=30s");
  }

  @AfterEach
  void close() throws Exception {
    try (LockClient _ = locks) {
      if (jta.getTransaction() != null) {
        jta.rollback();
      }
    }
  }

  private AgroalDataSource pool(boolean xa) throws SQLException {
    return Jta.pool(program, database, xa);
  }

  private Connection connect() throws SQLException {
    Connection connection = DriverManager.getConnection(database.url());
    connection.setAutoCommit(false);
    return connection;
  }

  private Lease acquire() throws Exception {
    return locks.lock("account").acquire(WAIT);
  }

  private void end(Lease lease, boolean noticed) {
    if (noticed) {
      lease.close();
    } else {
      database.jdbc.update("DELETE FROM holdfast_resource");
    }
  }

  private static void deposit(Connection connection) {
    long balance =
        DSL.using(connection).fetchSingle("SELECT balance FROM account").get(0, Long.class);
    DSL.using(connection).execute("UPDATE account SET balance = ?", balance + 1);
  }

  private void depositClosingTheLeaseFirst(AgroalDataSource pool) throws Exception {
    jta.begin();
    try (Lease lease = acquire();
        Connection connection = pool.getConnection();
        JdbcFence fence = JdbcFence.begin(connection, lease)) {
      deposit(connection);
      fence.check();
    }
    jta.commit();
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  @CiCases({"false, false", "true, true"})
  void jta_caughtFailureOfTheCheck_failsTheCommit(boolean xa, boolean noticed) throws Exception {
    try (AgroalDataSource pool = pool(xa)) {
      Lease lease = acquire();
      jta.begin();
      try (Connection connection = pool.getConnection();
          JdbcFence fence = JdbcFence.begin(connection, lease)) {
        end(lease, noticed);
        database.jdbc.update("UPDATE account SET balance = 100");
        DSL.using(connection).execute("UPDATE account SET balance = 1");
        assertThatThrownBy(fence::check).isInstanceOf(LockLostException.class);
      }
      Throwable commitFailure = catchThrowable(jta::commit);
      assertThat(database.balance(account)).isEqualTo(100);
      assertThat(commitFailure).isNotNull();

      // The pool replaces the aborted connection.
      var _ = lease.closeAsync();
      depositClosingTheLeaseFirst(pool);
      assertThat(database.balance(account)).isEqualTo(101);
    }
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  @CiCases({"false, false", "true, true"})
  void jta_fenceClosedWithoutACheck_canOnlyRollBack(boolean xa, boolean commits) throws Exception {
    try (AgroalDataSource pool = pool(xa);
        Lease lease = acquire()) {
      jta.begin();
      try (Connection connection = pool.getConnection()) {
        JdbcFence fence = JdbcFence.begin(connection, lease);
        deposit(connection);
        assertThatThrownBy(fence::close).isInstanceOf(SQLException.class);
      }
      if (commits) {
        assertThat(catchThrowable(jta::commit)).isNotNull();
      } else {
        jta.rollback();
      }
      assertThat(database.balance(account)).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jta_wrapperThatHidesTheDriver_storesNothing(boolean xa) throws Exception {
    try (AgroalDataSource pool = pool(xa)) {
      Lease lease = acquire();
      jta.begin();
      try (Connection connection = new TransactionAwareDataSourceProxy(pool).getConnection()) {
        depositAndFailTheCheck(connection, lease);
      }
      assertThat(catchThrowable(jta::commit)).isNotNull();
      assertThat(database.balance(account)).isZero();
    }
  }

  @Test
  void jta_leasesClosedBeforeTheirCommits_keepEveryDeposit() throws Exception {
    int calls = 24;
    ExecutorService callers = Executors.newFixedThreadPool(8);
    try (AgroalDataSource pool = pool(/* xa= */ false)) {
      Callable<Boolean> call =
          () -> {
            depositClosingTheLeaseFirst(pool);
            return true;
          };
      for (Future<Boolean> result : callers.invokeAll(Collections.nCopies(calls, call))) {
        result.get();
      }
    } finally {
      callers.shutdownNow();
    }
    assertThat(database.balance(account)).isEqualTo(calls);
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void jooq_commitInsideALostFence_isNotReportedAsRolledBack(boolean noticed, boolean commits)
      throws Exception {
    Lease lease = acquire();
    try (Connection connection = connect();
        JdbcFence fence = JdbcFence.begin(connection, lease)) {
      end(lease, noticed);
      DSL.using(connection).transaction(inner -> inner.dsl().connection(FailClosedTest::deposit));
      deposit(connection);
      assertThatThrownBy(commits ? fence::commit : fence::check)
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("ended before its check")
          .hasMessageNotContaining("rolled back")
          .cause()
          .isInstanceOf(LockLostException.class)
          .hasMessageNotContaining("rolled back");
      connection.commit();
    }
    assertThat(database.balance(account)).isOne();
  }

  @Test
  void jooq_commitInsideAHeldFence_succeeds() throws Exception {
    try (Lease lease = acquire();
        Connection connection = connect();
        JdbcFence fence = JdbcFence.begin(connection, lease)) {
      DSL.using(connection).transaction(inner -> inner.dsl().connection(FailClosedTest::deposit));
      fence.commit();
    }
    assertThat(database.balance(account)).isOne();
  }

  @Test
  void jdbi_caughtFailureOfTheCheck_storesNothing() throws Exception {
    Lease lease = acquire();
    Jdbi.create(database.url())
        .useTransaction(handle -> depositAndFailTheCheck(handle.getConnection(), lease));
    assertThat(database.balance(account)).isZero();
  }

  @Test
  void wrapperThatIgnoresTheRollback_storesNothing() throws Exception {
    try (Connection connection = connect()) {
      Object wrapper =
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Connection.class},
              (self, method, arguments) ->
                  method.getName().equals("rollback")
                      ? null
                      : method.invoke(connection, arguments));
      depositAndFailTheCheck((Connection) wrapper, acquire());
      connection.commit();
    }
    assertThat(database.balance(account)).isZero();
  }

  private void depositAndFailTheCheck(Connection connection, Lease lease) throws SQLException {
    try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
      deposit(connection);
      end(lease, /* noticed= */ false);
      assertThatThrownBy(fence::check).isInstanceOf(LockLostException.class);
    }
  }
}
