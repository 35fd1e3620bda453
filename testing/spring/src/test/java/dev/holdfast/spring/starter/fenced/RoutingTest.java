package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Propagation;

/**
 * Tests fenced methods on data sources that route to several databases, or wrap another data
 * source. The fencing token must be recorded in the guard table ({@code holdfast_guard}) of the
 * database that the method actually uses.
 */
@Tag("slow")
class RoutingTest {

  static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  private static final String GUARD_TABLE =
      "CREATE TABLE holdfast_guard (resource TEXT PRIMARY KEY, token BIGINT, checks BIGINT)";

  private final String firstUrl = Database.POSTGRESQL.create();
  private final JdbcTemplate secondDatabase = Database.jdbc(Database.POSTGRESQL.create());

  static class Router extends AbstractRoutingDataSource {
    Router(DataSource first, DataSource second) {
      setTargetDataSources(Map.of("second", second));
      setDefaultTargetDataSource(first);
      initialize();
    }

    @Override
    protected Object determineCurrentLookupKey() {
      return TENANT.get();
    }
  }

  @AfterEach
  void clearTenant() {
    TENANT.remove();
  }

  private Bank.Setup lazyRouter(Access access) {
    secondDatabase.execute(Bank.TABLE);
    secondDatabase.update("INSERT INTO account VALUES ('a', 0)");
    return new Bank.Setup(firstUrl, access)
        .wrapped(pool ->
            new LazyConnectionDataSourceProxy(new Router(pool, secondDatabase.getDataSource())));
  }

  private int secondBalance() {
    return secondDatabase.queryForObject("SELECT balance FROM account", Integer.class);
  }

  @ParameterizedTest
  @CsvSource({"JDBC, false", "MYBATIS, false", "JPA, false", "JDBC, true"})
  void routingKeySetInTransaction_tokenIsRecordedInSelectedDatabase(
      Access access, boolean manuallyWired) {
    try (Bank bank = lazyRouter(access).manuallyWired(manuallyWired).start()) {
      bank.openAccount("a");
      Runnable deposit =
          () -> {
            TENANT.set("second");
            bank.deposit("a", 1);
            TENANT.remove();
          };
      bank.calls.transactional("a", deposit);
      assertThat(secondBalance()).isOne();
      assertThat(Bank.acceptedToken(secondDatabase, "a")).isPositive();
      assertThat(bank.committedBalance("a")).isZero();
      assertThat(Bank.acceptedToken(bank.externalJdbc, "a")).isZero();

      secondDatabase.update("UPDATE holdfast_guard SET token = ?", Long.MAX_VALUE);
      assertThatThrownBy(() -> bank.calls.transactional("a", deposit))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(secondBalance()).isOne();
      bank.assertNothingLeaks();
    }
  }

  @Test
  void jpaOnALazyRouterThatCannotBeProxied_isRefused() {
    try (Bank bank = lazyRouter(Access.JPA).manuallyWired(true).start()) {
      assertThatThrownBy(() -> bank.calls.transactional("a", () -> bank.deposit("a", 1)))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("as a bean");
      bank.assertNothingLeaks();
    }
  }

  @Test
  void missingGuardTable_allowsReads_andRejectsWrites() {
    try (Bank bank =
        lazyRouter(Access.JDBC).with("holdfast.jdbc.initialize-schema=never").start()) {
      TENANT.set("second");
      bank.calls.transactional("a", () -> assertThat(bank.balance("a")).isZero());
      for (Runnable write : new Runnable[] {() -> bank.deposit("a", 1), () -> bank.add("a", 1)}) {
        assertThatThrownBy(() -> bank.calls.transactional("a", write))
            .isInstanceOf(LockedDeclarationException.class)
            .hasMessageContainingAll("missing in database 'postgres'", "initialize-schema=always");
      }
      assertThat(secondBalance()).isZero();
    }
  }

  @Test
  void routerWithoutADefault_starts_andCreatesTheTableAtFirstUse() {
    Bank.Setup setup =
        lazyRouter(Access.JDBC)
            .wrapped(pool -> {
              Router router = new Router(pool, secondDatabase.getDataSource());
              router.setLenientFallback(false);
              TENANT.set("unknown");
              return router;
            });
    try (Bank bank = setup.start()) {
      TENANT.set("second");
      bank.calls.transactional("a", () -> bank.deposit("a", 1));
      assertThat(secondBalance()).isOne();
    }
  }

  @Test
  void secondTenant_canBeReadInsideTheFirstTenantsTransaction() {
    try (Bank bank = lazyRouter(Access.JDBC).start()) {
      bank.openAccount("a");
      bank.calls.transactional(
          "a",
          () -> {
            bank.deposit("a", 1);
            TENANT.set("second");
            bank.transaction(
                Propagation.REQUIRES_NEW, true, () -> assertThat(bank.balance("a")).isZero());
          });
      assertThat(Bank.acceptedToken(secondDatabase, "a")).isPositive();
      assertThat(bank.committedBalance("a")).isOne();
    }
  }

  @Test
  void temporarilySelectedDatabase_isCheckedBeforeSwitchingBack() {
    String url = Database.MARIADB.create();
    try (Bank tenant = new Bank.Setup(url, Access.JDBC).start();
        Bank bank = new Bank.Setup(Database.MARIADB.create(), Access.JDBC).start()) {
      String id = tenant.openAccount();
      String home = bank.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
      String other = tenant.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
      Runnable staleWrite =
          () -> {
            bank.jdbc.execute("USE " + other);
            bank.deposit(id, 1);
            // This would block if the USE statement had left the token's row in the guard table
            // locked.
            tenant.recordHigherToken(id);
            bank.jdbc.execute("USE " + home);
          };
      assertThatThrownBy(() -> bank.calls.transactional(id, staleWrite))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(tenant.committedBalance(id)).isZero();
    }
  }

  @Test
  void rejectedSchemaSwitch_doesNotThrow_butFailsTheCommit() {
    try (Bank bank = new Bank.Setup(Database.MARIADB.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      ConnectionCallback<Boolean> staleWrite =
          connection -> {
            connection.setAutoCommit(false);
            try (var update = connection.createStatement()) {
              update.executeUpdate("UPDATE account SET balance = 5");
            }
            bank.recordHigherToken(id);
            connection.setCatalog(connection.getCatalog());
            assertThatThrownBy(connection::commit).isInstanceOf(FencedRollbackException.class);
            connection.close();
            return true;
          };
      assertThatThrownBy(() -> bank.calls.programmatic(id, () -> bank.jdbc.execute(staleWrite)))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
      bank.assertNothingLeaks();
    }
  }

  @Test
  void writeAfterASchemaSwitchInOneStatement_isFenced() {
    String url = Database.MARIADB.create() + "&allowMultiQueries=true";
    try (Bank bank = new Bank.Setup(url, Access.JDBC).start()) {
      String id = bank.openAccount();
      String home = bank.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
      Runnable staleWrite =
          () -> {
            bank.loseLock();
            bank.jdbc.execute("USE " + home + "; UPDATE account SET balance = 5");
          };
      assertThatThrownBy(() -> bank.calls.programmatic(id, staleWrite))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void writingQuery_inAReadOnlyScopeOfALazyDataSource_isFenced() {
    Bank.Setup setup =
        new Bank.Setup(firstUrl, Access.JDBC).wrapped(LazyConnectionDataSourceProxy::new);
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      bank.externalJdbc.execute(
          "CREATE FUNCTION pay() RETURNS void LANGUAGE sql AS 'UPDATE account SET balance = 5'");
      Runnable staleWrite =
          () -> {
            bank.balance(id);
            bank.recordHigherToken(id);
            bank.jdbc.execute("SELECT pay()");
          };
      assertThatThrownBy(() ->
              bank.calls.programmatic(
                  id, () -> bank.transaction(Propagation.SUPPORTS, true, staleWrite)))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void readOnlyPool_isNotWritten() {
    Bank.Setup setup =
        new Bank.Setup(firstUrl, Access.JPA)
            .with(
                "holdfast.jdbc.initialize-schema=never", "spring.datasource.hikari.read-only=true");
    try (Bank bank = setup.start()) {
      bank.externalJdbc.execute(GUARD_TABLE);
      String id = bank.openAccount();
      assertThatThrownBy(() -> bank.calls.readOnly(id, () -> bank.balance(id)))
          .isInstanceOf(LockedDeclarationException.class);
      assertThat(Bank.acceptedToken(bank.externalJdbc, id)).isZero();
    }
  }

  enum SchemaSwitch {
    ON_CHECKOUT,
    IN_THE_TRANSACTION
  }

  @ParameterizedTest
  @EnumSource
  void schemaPerTenant_isFencedInTheTenantsSchema(SchemaSwitch when) {
    String schema = secondDatabase.queryForObject("SELECT current_schema()", String.class);
    Bank.Setup setup =
        lazyRouter(Access.JDBC)
            .wrapped(pool ->
                new DelegatingDataSource(pool) {
                  @Override
                  public Connection getConnection() throws SQLException {
                    Connection connection = super.getConnection();
                    if (TENANT.get() != null) {
                      connection.setSchema(schema);
                    }
                    return connection;
                  }
                });
    try (Bank bank = setup.start()) {
      Runnable deposit = () -> bank.deposit("a", 1);
      if (when == SchemaSwitch.ON_CHECKOUT) {
        TENANT.set("second");
      } else {
        secondDatabase.execute(GUARD_TABLE);
        deposit =
            () -> {
              bank.jdbc.execute("SET LOCAL search_path = " + schema);
              bank.deposit("a", 1);
            };
      }
      bank.calls.transactional("a", deposit);
      assertThat(secondBalance()).isOne();
      assertThat(Bank.acceptedToken(secondDatabase, "a")).isPositive();
      assertThat(Bank.acceptedToken(bank.externalJdbc, "a")).isZero();
    }
  }

  @Test
  void wrappersAroundTheBean_andItsOwnConnections_areFenced() {
    try (Bank bank = new Bank.Setup(firstUrl, Access.JDBC).start()) {
      DataSource bean = bank.jdbc.getDataSource();
      DataSource direct = new DelegatingDataSource(bean);
      for (DataSource wrapper :
          new DataSource[] {
            new LazyConnectionDataSourceProxy(bean),
            new TransactionAwareDataSourceProxy(bean),
            direct
          }) {
        String id = bank.openAccount();
        Runnable write =
            () ->
                new JdbcTemplate(wrapper).update("UPDATE account SET balance = 5 WHERE id = ?", id);
        Runnable staleWrite =
            () -> {
              bank.balance(id);
              bank.recordHigherToken(id);
              write.run();
            };
        assertThatThrownBy(() -> bank.calls.transactional(id, staleWrite))
            .isInstanceOf(FencedRollbackException.class);
        assertThat(bank.committedBalance(id)).isZero();
        bank.calls.transactional(id + "-next", write);
        assertThat(bank.committedBalance(id)).isEqualTo(5);
        bank.assertNothingLeaks();
      }
    }
  }
}
