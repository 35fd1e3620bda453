package dev.holdfast.spring.starter.fenced;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.filter.FilterAdapter;
import com.alibaba.druid.filter.FilterChain;
import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.pool.DruidPooledConnection;
import com.alibaba.druid.pool.ValidConnectionCheckerAdapter;
import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.annotation.Propagation;

/** Pools without auto-commit and above READ COMMITTED, whose connections come in a transaction. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class PoolIsolationTest {
  private static final String REMEDY = "declare the pool as a Spring bean";
  private static final String SELECT_TENANT = "SELECT set_config('app.amount', '7', true)";

  private final HikariDataSource hikari = new HikariDataSource();
  private DruidDataSource druid = new DruidDataSource();
  private String url = Database.POSTGRESQL.create();
  private Bank bank;

  /** The ways in which an application can prepare each of Druid's loans. */
  enum Hook {
    FILTER,
    CHECKER,
    VALIDATION_QUERY,
    SUBCLASS,
    ASPECT,
    WRAPPER
  }

  static class TenantFilter extends FilterAdapter {
    @Override
    public DruidPooledConnection dataSource_getConnection(
        FilterChain chain, DruidDataSource pool, long maxWait) throws SQLException {
      return selectTenant(super.dataSource_getConnection(chain, pool, maxWait));
    }
  }

  static class TenantChecker extends ValidConnectionCheckerAdapter {
    @Override
    public boolean isValidConnection(Connection connection, String query, int timeout)
        throws SQLException {
      return !selectTenant(connection).isClosed();
    }
  }

  @SuppressWarnings("serial") // It is never serialized.
  static class TenantPool extends DruidDataSource {
    @Override
    public DruidPooledConnection getConnection() throws SQLException {
      return selectTenant(super.getConnection());
    }
  }

  static class TenantWrapper extends DelegatingDataSource {
    private final String schema;

    TenantWrapper(DataSource pool, String url) {
      super(pool);
      schema = url.substring(url.lastIndexOf('=') + 1);
    }

    @Override
    public Connection getConnection() throws SQLException {
      Connection connection = super.getConnection();
      connection.setSchema(schema);
      return selectTenant(connection);
    }
  }

  @AfterEach
  void stop() {
    try (hikari;
        DruidDataSource _ = druid) {
      if (bank != null) {
        bank.close();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
  void druidBeanWithItsOwnFilters_isFenced(int isolation, CapturedOutput output)
      throws SQLException {
    druid.setFilters("stat,slf4j");
    start(druid(isolation));
    assertFencedWithoutConflicts();
    assertThat(output).doesNotContain(REMEDY);
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  @Tag("full")
  void plainDruidBean_isFenced(Database database) {
    url = database.create();
    start(druid(TRANSACTION_REPEATABLE_READ));
    assertFencedWithoutConflicts();
  }

  @ParameterizedTest
  @EnumSource
  void localSettingOfADruidHook_survives(Hook hook) {
    druid = hook == Hook.SUBCLASS ? new TenantPool() : druid;
    DataSource pool = druid(TRANSACTION_REPEATABLE_READ);
    switch (hook) {
      case FILTER -> druid.setProxyFilters(List.of(new TenantFilter()));
      case CHECKER -> druid.setValidConnectionChecker(new TenantChecker());
      case VALIDATION_QUERY -> druid.setValidationQuery(SELECT_TENANT);
      case ASPECT -> pool = advise(pool);
      case SUBCLASS, WRAPPER -> {}
    }
    if (hook == Hook.WRAPPER) {
      startWithWrappedBean(pool);
    } else {
      start(pool);
    }
    assertTenantSurvives();
  }

  @Test
  void druidWithAnUnknownFilter_needsAutoCommit(CapturedOutput output) {
    druid.setProxyFilters(List.of(new FilterAdapter() {}));
    start(druid(TRANSACTION_REPEATABLE_READ));
    assertOuterWriteFails();
    assertThat(output).containsOnlyOnce("turn its auto-commit on");
    bank.close();

    url = Database.POSTGRESQL.create();
    druid = new DruidDataSource();
    druid.setProxyFilters(List.of(new FilterAdapter() {}));
    druid(TRANSACTION_REPEATABLE_READ).setDefaultAutoCommit(true);
    start(druid);
    assertFencedWithoutConflicts();
  }

  @Test
  void hiddenPool_logsTheRemedyOnce(CapturedOutput output) {
    start(new TenantWrapper(hikari(TRANSACTION_REPEATABLE_READ), url));
    assertTenantSurvives();
    assertOuterWriteFails();
    assertThat(output).containsOnlyOnce(REMEDY);
  }

  @Test
  void hiddenPoolAtReadCommitted_isFenced(CapturedOutput output) {
    start(new TenantWrapper(hikari(TRANSACTION_READ_COMMITTED), url));
    assertFencedWithoutConflicts();
    assertThat(output).doesNotContain(REMEDY);
  }

  @ParameterizedTest
  @ValueSource(ints = {TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
  void wrappedPoolThatIsABean_isFenced(int isolation, CapturedOutput output) {
    startWithWrappedBean(hikari(isolation));
    assertTenantSurvives();
    assertFencedWithoutConflicts();
    assertThat(output).doesNotContain(REMEDY);
  }

  private void assertTenantSurvives() {
    String sql = "INSERT INTO account VALUES ('tenant', current_setting('app.amount')::int)";
    bank.calls.transactional("tenant", () -> bank.jdbc.update(sql));
    assertThat(bank.committedBalance("tenant")).isEqualTo(7);
  }

  private void assertOuterWriteFails() {
    assertThatThrownBy(this::writeInTwoTransactions).hasStackTraceContaining("could not serialize");
    assertThat(rows()).containsExactly("inner");
  }

  private void assertFencedWithoutConflicts() {
    writeInTwoTransactions();
    Runnable overlapping = () -> insertUnderLock("second", () -> {});
    insertUnderLock(
        "first",
        () ->
            CompletableFuture.runAsync(overlapping, task -> new Thread(task).start())
                .orTimeout(1, TimeUnit.MINUTES)
                .join());
    assertThatThrownBy(() -> insertUnderLock("stale", () -> bank.recordHigherToken("stale")))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(rows()).containsExactlyInAnyOrder("outer", "inner", "first", "second");
  }

  private void writeInTwoTransactions() {
    insertUnderLock(
        "outer", () -> bank.transaction(Propagation.REQUIRES_NEW, false, () -> insert("inner")));
  }

  private void insertUnderLock(String id, Runnable beforeCommit) {
    bank.calls.transactional(
        id,
        () -> {
          insert(id);
          beforeCommit.run();
        });
  }

  private void insert(String id) {
    bank.jdbc.update("INSERT INTO account VALUES (?, 1)", id);
  }

  private List<String> rows() {
    return bank.externalJdbc.queryForList("SELECT id FROM account WHERE balance = 1", String.class);
  }

  private DruidDataSource druid(int isolation) {
    druid.setUrl(url);
    druid.setDefaultAutoCommit(false);
    druid.setDefaultTransactionIsolation(isolation);
    druid.setTestOnBorrow(true);
    druid.setValidationQuery("SELECT 1");
    return druid;
  }

  private DataSource hikari(int isolation) {
    hikari.setJdbcUrl(url);
    hikari.setMinimumIdle(0);
    hikari.setAutoCommit(false);
    hikari.setTransactionIsolation(String.valueOf(isolation));
    return hikari;
  }

  private void start(DataSource bean) {
    bank = new Bank.Setup(url, Access.JDBC).wrapped(_ -> bean).start();
  }

  private void startWithWrappedBean(DataSource pool) {
    TenantWrapper wrapper = new TenantWrapper(pool, url);
    bank =
        new Bank.Setup(url, Access.JDBC)
            .initializer(app -> app.registerBean("pool", DataSource.class, () -> pool))
            .wrapped(_ -> wrapper)
            .start();
    wrapper.setTargetDataSource(bank.context.getBean("pool", DataSource.class));
  }

  private static DataSource advise(DataSource pool) {
    MethodInterceptor aspect =
        call -> {
          Object result = call.proceed();
          return result instanceof Connection connection ? selectTenant(connection) : result;
        };
    ProxyFactory factory = new ProxyFactory(pool);
    factory.setProxyTargetClass(true);
    factory.addAdvice(aspect);
    return (DataSource) factory.getProxy();
  }

  private static <C extends Connection> C selectTenant(C connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(SELECT_TENANT);
    }
    return connection;
  }
}
