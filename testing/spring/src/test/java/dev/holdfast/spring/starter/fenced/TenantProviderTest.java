package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Tenancy;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.config.spi.ConfigurationService;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.hibernate.service.spi.ServiceRegistryAwareService;
import org.hibernate.service.spi.ServiceRegistryImplementor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.transaction.annotation.Propagation;

/** Hibernate's tenant provider runs SQL while it borrows a connection, and before it returns it. */
@Tag("full")
class TenantProviderTest {

  private static final String JPA = "spring.jpa.properties.";

  @SuppressWarnings("serial")
  public static final class Provider
      extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String>
      implements ServiceRegistryAwareService, CurrentTenantIdentifierResolver<String> {

    private Map<String, Object> settings;

    @Override
    public void injectServices(ServiceRegistryImplementor registry) {
      settings = registry.getService(ConfigurationService.class).getSettings();
    }

    @Override
    protected DataSource selectAnyDataSource() {
      return (DataSource) settings.get("hibernate.connection.datasource");
    }

    @Override
    protected DataSource selectDataSource(String tenant) {
      return selectAnyDataSource();
    }

    @Override
    public Connection getConnection(String tenant) throws SQLException {
      Connection connection = getAnyConnection();
      execute(connection, "select");
      return connection;
    }

    /** Has no {@code finally} block, so the connection leaks if the statement throws. */
    @Override
    public void releaseConnection(String tenant, Connection connection) throws SQLException {
      if ("true".equals(settings.get("tenant.restores"))) {
        Tenancy.restoreAutoCommit(connection);
      }
      execute(connection, "reset");
      connection.close();
    }

    private void execute(Connection connection, String step) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute((String) settings.get("tenant." + step));
      }
    }

    @Override
    public String resolveCurrentTenantIdentifier() {
      return "a";
    }

    @Override
    public boolean validateExistingCurrentSessions() {
      return false;
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          MEMORY | true  | SET app.tenant = 'a'                        | RESET app.tenant
          MEMORY | true  | SET app.tenant = 'a'                        | RESET search_path
          SQL    | true  | SET app.tenant = 'a'                        | SET app.tenant = ''
          MEMORY | true  | SELECT set_config('app.tenant', 'a', false) | SELECT set_config('app.tenant', '', false)
          MEMORY | false | SET app.tenant = 'a'                        | RESET app.tenant
          SQL    | false | SET app.tenant = 'a'                        | RESET app.tenant
          MEMORY | false | SET LOCAL app.tenant = 'a'                  | SET app.tenant = ''
          MEMORY | false | SELECT set_config('app.tenant', 'a', true)  | RESET app.tenant
          SQL    | false | SELECT set_config('app.tenant', 'a', false) | SELECT set_config('app.tenant', '', false)
          """)
  void everyConnection_returnsToThePool(
      Store store, boolean autoCommit, String select, String reset) {
    try (Bank bank =
        withProvider(select, reset)
            .store(store)
            .with("spring.datasource.hikari.auto-commit=" + autoCommit)
            .start()) {
      String id = bank.openAccount();
      Runnable deposit =
          () -> {
            bank.deposit(id, 1);
            assertThat(bank.jdbc.queryForObject("SHOW app.tenant", String.class)).isEqualTo("a");
          };

      bank.calls.transactional(id, deposit);
      assertThat(bank.activeConnections()).as("leaked with the lock held").isZero();

      assertThatThrownBy(() ->
              bank.calls.transactional(
                  id,
                  () -> {
                    deposit.run();
                    bank.loseLock();
                  }))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.activeConnections()).as("leaked after a loss in the call").isZero();

      bank.calls.transactional(
          id,
          () -> {
            deposit.run();
            Bank.afterCommit(bank::loseLock);
          });
      assertThat(bank.activeConnections()).as("leaked after a loss after the commit").isZero();
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, a", "true, ''"})
  void failedCommitWithoutFencing_keepsTheResetOnlyIfAutoCommitIsRestored(
      boolean restores, String tenantInPool) {
    try (Bank bank = startWithOneConnection(restores)) {
      bank.jdbc.execute("CREATE TABLE late (id int UNIQUE DEFERRABLE INITIALLY DEFERRED)");
      Runnable duplicate = () -> bank.jdbc.update("INSERT INTO late VALUES (1), (1)");

      assertThatThrownBy(() -> bank.transaction(Propagation.REQUIRED, false, duplicate))
          .hasStackTraceContaining("duplicate key");

      assertThat(bank.jdbc.queryForObject("SHOW app.tenant", String.class)).isEqualTo(tenantInPool);
    }
  }

  @Test
  void rejectedCommit_keepsTheResetIfAutoCommitIsRestored() {
    try (Bank bank = startWithOneConnection(true)) {
      String id = bank.openAccount();
      Runnable superseded =
          () -> {
            bank.deposit(id, 1);
            bank.externalJdbc.update("UPDATE holdfast_guard SET token = token + 1");
          };

      assertThatThrownBy(() -> bank.calls.transactional(id, superseded))
          .isInstanceOf(FencedRollbackException.class);

      assertThat(bank.jdbc.queryForObject("SHOW app.tenant", String.class)).isEmpty();
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  private static Bank startWithOneConnection(boolean restores) {
    return withProvider("SET app.tenant = 'a'", "RESET app.tenant")
        .store(Store.MEMORY)
        .with(JPA + "tenant.restores=" + restores, "spring.datasource.hikari.maximum-pool-size=1")
        .start();
  }

  private static Bank.Setup withProvider(String select, String reset) {
    return new Bank.Setup(Database.POSTGRESQL.create(), Access.JPA)
        .with(
            JPA + "hibernate.multi_tenant_connection_provider=" + Provider.class.getName(),
            JPA + "hibernate.tenant_identifier_resolver=" + Provider.class.getName(),
            JPA + "tenant.select=" + select,
            JPA + "tenant.reset=" + reset);
  }
}
