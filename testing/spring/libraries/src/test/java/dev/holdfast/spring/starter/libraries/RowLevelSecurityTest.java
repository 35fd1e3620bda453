package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.starter.libraries.Deployment.Failures;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Transactional;

/** A wrapper selects the tenant with a setting that lasts only as long as its transaction. */
@Tag("full")
@ExtendWith(SuiteServers.Resolver.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ParameterizedClass
@MethodSource("setups")
class RowLevelSecurityTest {

  enum Selection {
    SET_LOCAL("SET LOCAL app.tenant = '1'"),
    SET_CONFIG("SELECT set_config('app.tenant', '1', true)"),
    /** The pool logs in as the table's owner, who sees every tenant's rows. */
    SET_ROLE("SET LOCAL ROLE tenant", "SET LOCAL app.tenant = '1'");

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    final List<String> statements;

    Selection(String... statements) {
      this.statements = List.of(statements);
    }
  }

  enum Call {
    TRANSACTIONAL,
    READ_ONLY,
    FENCED_DATABASE
  }

  /**
   * {@code atLending} turns the pool's auto-commit off; otherwise {@code setAutoCommit} selects.
   */
  record Setup(
      Selection selection, boolean atLending, boolean poolIsBean, String isolation, Store store) {}

  /** The running application's setup. */
  record Settings(Setup setup, String url, List<HikariDataSource> pools) {}

  static final class Tenants extends DelegatingDataSource {
    Tenants(DataSource pool) {
      super(pool);
    }

    @Override
    public Connection getConnection() throws SQLException {
      Connection connection = super.getConnection();
      if (settings.setup.atLending) {
        select(connection);
        return connection;
      }
      return ProxyFactory.getProxy(
          Connection.class,
          (MethodInterceptor)
              call -> {
                Object result =
                    AopUtils.invokeJoinpointUsingReflection(
                        connection, call.getMethod(), call.getArguments());
                if (call.getMethod().getName().equals("setAutoCommit")
                    && !connection.getAutoCommit()) {
                  select(connection);
                }
                return result;
              });
    }

    private static void select(Connection connection) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        for (String sql : settings.setup.selection.statements) {
          statement.execute(sql);
        }
      }
    }
  }

  static class Sources {
    @Bean
    @ConditionalOnBooleanProperty("pool-is-bean")
    HikariDataSource pool() {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(settings.url);
      pool.setMinimumIdle(0);
      pool.setAutoCommit(!settings.setup.atLending);
      pool.setTransactionIsolation("TRANSACTION_" + settings.setup.isolation);
      settings.pools.add(pool);
      return pool;
    }

    @Bean
    @Primary
    DataSource tenants(ObjectProvider<HikariDataSource> bean) {
      return new Tenants(bean.getIfAvailable(this::pool));
    }
  }

  @Import(Sources.class)
  static class Accounts {
    private final DataSource source;

    Accounts(DataSource source) {
      this.source = source;
    }

    @Locked(name = "account", fenced = true, waitFor = "30s")
    @Transactional
    public void transactional(Consumer<JdbcTemplate> work) {
      work.accept(new JdbcTemplate(source));
    }

    @Locked(name = "account", fenced = true, waitFor = "30s")
    @Transactional(readOnly = true)
    public void readOnly(Consumer<JdbcTemplate> work) {
      work.accept(new JdbcTemplate(source));
    }

    @Locked(name = "account", waitFor = "30s")
    public void withFencedDatabase(Consumer<JdbcTemplate> work) {
      try {
        FencedDatabase.of(source)
            .run(
                Locks.currentLease().orElseThrow(),
                it -> work.accept(new JdbcTemplate(new SingleConnectionDataSource(it, true))));
      } catch (SQLException failure) {
        throw new IllegalStateException(failure);
      }
    }
  }

  private static final long OTHER_BALANCE = 7;
  private static volatile Settings settings;

  @Parameter Setup setup;
  private AccountDatabase database;
  private Deployment deployment;
  private Accounts first;
  private Accounts second;

  static List<Setup> setups() {
    List<Setup> setups = new ArrayList<>();
    for (Selection selection : Selection.values()) {
      for (boolean atLending : List.of(false, true)) {
        for (Store store : Store.values()) {
          setups.add(new Setup(selection, atLending, false, "READ_COMMITTED", store));
          setups.add(new Setup(selection, atLending, false, "REPEATABLE_READ", store));
          setups.add(new Setup(selection, atLending, true, "READ_COMMITTED", store));
        }
      }
    }
    return setups;
  }

  @BeforeParameterizedClassInvocation
  void start(Setup current, SuiteServers servers) {
    database = new AccountDatabase(servers.primary(POSTGRESQL), "account");
    database.migrate(
        current.store == Store.SQL
            ? "dev/holdfast/jdbc/schema/postgresql.sql"
            : "dev/holdfast/guard/flyway/postgresql/R__holdfast_guard.sql");
    database.jdbc.execute(
        """
        DO $$ BEGIN CREATE ROLE tenant LOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
        GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA public TO tenant;
        ALTER TABLE account ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON account USING (id::text = current_setting('app.tenant', true));
        INSERT INTO account VALUES (1, 0), (2, 0)
        """);
    String user = current.selection == Selection.SET_ROLE ? database.user() : "tenant";
    String url = database.url().replace("user=" + database.user(), "user=" + user);
    settings = new Settings(current, url, new ArrayList<>());
    deployment = new Deployment(servers, database, current.store);
    first = deployment.start(Accounts.class, "pool-is-bean=" + current.poolIsBean);
    second = deployment.start(Accounts.class, "pool-is-bean=" + current.poolIsBean);
  }

  @AfterParameterizedClassInvocation
  void stop() {
    deployment.close();
    settings.pools.forEach(HikariDataSource::close);
  }

  @BeforeEach
  void resetBalances() {
    database.jdbc.update("UPDATE account SET balance = (id - 1) * ?", OTHER_BALANCE);
  }

  @AfterEach
  void assertOtherTenantAndPoolsAreUntouched() {
    assertThat(database.balance(2)).isEqualTo(OTHER_BALANCE);
    assertThat(settings.pools)
        .allMatch(pool -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
  }

  @ParameterizedTest
  @EnumSource
  void lockHeld_statementsSeeOnlyTheirTenant(Call call) {
    // The second call takes the path for a known server.
    deposit(first, call, 5, () -> {});
    deposit(first, call, 5, () -> {});

    assertThat(database.balance(1)).isEqualTo(call == Call.READ_ONLY ? 0 : 10);
  }

  @ParameterizedTest
  @EnumSource
  void lockLost_noUpdateIsLost(Call call) throws InterruptedException {
    Failures failures =
        deployment.overtake(
            pause -> deposit(first, call, 100, pause),
            () -> deposit(second, Call.TRANSACTIONAL, 1, () -> {}));

    assertThat(failures.successor()).isNull();
    assertThat(database.balance(1)).isOne();
    if (call != Call.READ_ONLY || failures.holder() != null) {
      // At REPEATABLE READ, the server may refuse the write first.
      assertThat(failures.holder())
          .isInstanceOfAny(
              call == Call.FENCED_DATABASE
                  ? RolledBackException.class
                  : FencedRollbackException.class,
              ConcurrencyFailureException.class);
    }
  }

  private static void deposit(Accounts accounts, Call call, long amount, Runnable afterRead) {
    Consumer<JdbcTemplate> work =
        jdbc -> {
          assertThat(jdbc.queryForList("SELECT id FROM account", Long.class)).containsExactly(1L);
          long balance = jdbc.queryForObject("SELECT balance FROM account", Long.class);
          afterRead.run();
          if (call != Call.READ_ONLY) {
            jdbc.update("UPDATE account SET balance = ?", balance + amount);
          }
        };
    switch (call) {
      case TRANSACTIONAL -> accounts.transactional(work);
      case READ_ONLY -> accounts.readOnly(work);
      case FENCED_DATABASE -> accounts.withFencedDatabase(work);
    }
  }
}
