package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.jdbc.JdbcFence;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.starter.libraries.Deployment.Failures;
import dev.holdfast.spring.starter.libraries.SeataCoordinator.Branch;
import dev.holdfast.spring.starter.libraries.SeataCoordinator.Global;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.rm.datasource.DataSourceProxy;
import org.apache.seata.rm.datasource.xa.DataSourceProxyXA;
import org.apache.seata.spring.annotation.datasource.SeataAutoDataSourceProxyCreator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Transactional;

/** Seata parses each statement of a global transaction, and logs how to undo its writes. */
@Tag("full")
@ExtendWith(SuiteServers.Resolver.class)
class SeataTest {

  /** How the application gets Seata's proxy. */
  enum Layout {
    /** As with Seata's starter. Our proxy is above Seata's. */
    AUTOMATIC,
    /** It wraps a pool bean, so our proxy is beneath it. */
    OVER_A_BEAN,
    DYNAMIC_DATASOURCE,
    /** A wrapper hides its connections. */
    UNDER_LAZY,
    /** A wrapper hides its statements too. */
    HIDDEN,
    XA
  }

  enum Call {
    TRANSACTIONAL,
    AUTO_COMMIT,
    FENCED_DATABASE,
    BY_HAND
  }

  static class Sources {
    @Value("${spring.datasource.url}")
    String url;

    @Bean
    @ConditionalOnProperty(name = "layout", havingValue = "AUTOMATIC")
    static SeataAutoDataSourceProxyCreator automatic() {
      return new SeataAutoDataSourceProxyCreator(false, new String[0], "AT");
    }

    @Bean
    @ConditionalOnProperty(name = "layout", havingValue = "OVER_A_BEAN")
    HikariDataSource pool() {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(url);
      pool.setMinimumIdle(0);
      POOLS.add(pool);
      return pool;
    }

    @Bean
    @Primary
    @ConditionalOnProperty(name = "layout", havingValue = "OVER_A_BEAN")
    DataSource overBean(HikariDataSource pool) {
      return new DataSourceProxy(pool);
    }

    @Bean
    @ConditionalOnProperty(name = "layout", havingValue = "UNDER_LAZY")
    DataSource underLazy() {
      return new LazyConnectionDataSourceProxy(new DataSourceProxy(pool()));
    }

    @Bean
    @ConditionalOnProperty(name = "layout", havingValue = "HIDDEN")
    DataSource hidden() {
      return (DataSource) hide(new DataSourceProxy(pool()), DataSource.class);
    }

    @Bean
    @ConditionalOnProperty(name = "layout", havingValue = "XA")
    DataSource xa() {
      return new DataSourceProxyXA(pool());
    }

    private static Object hide(Object target, Class<?> type) {
      return Proxy.newProxyInstance(
          SeataTest.class.getClassLoader(),
          new Class<?>[] {type},
          (proxy, method, arguments) -> {
            Class<?> returned = method.getReturnType();
            try {
              Object result = method.invoke(target, arguments);
              return returned == Connection.class || Statement.class.isAssignableFrom(returned)
                  ? hide(result, returned)
                  : result;
            } catch (InvocationTargetException failure) {
              throw failure.getCause();
            }
          });
    }
  }

  static class Fenced {
    @Locked(name = "account", fenced = true, waitFor = "30s")
    @Transactional
    public void transactional(Runnable work) {
      work.run();
    }

    @Locked(name = "account", fenced = true, waitFor = "30s")
    public void withAutoCommit(Runnable work) {
      work.run();
    }
  }

  @Import({Sources.class, Fenced.class})
  record Accounts(Fenced fenced, DataSource source, LockClient locks) {
    void deposit(Call call, long amount, Runnable afterRead) {
      Runnable work = () -> add(source, amount, afterRead);
      Duration wait = Duration.ofSeconds(30);
      try {
        switch (call) {
          case TRANSACTIONAL -> fenced.transactional(work);
          case AUTO_COMMIT -> fenced.withAutoCommit(work);
          case FENCED_DATABASE ->
              FencedDatabase.of(source)
                  .run(locks.lock("account"), wait, it -> add(it, amount, afterRead));
          case BY_HAND -> locks.lock("account").run(wait, lease -> checkByHand(lease, amount));
        }
      } catch (SQLException | InterruptedException failure) {
        throw new IllegalStateException(failure);
      }
    }

    private void checkByHand(Lease lease, long amount) throws SQLException {
      try (Connection connection = source.getConnection()) {
        connection.setAutoCommit(false);
        if (((StoreLease) lease).storeKind().contains("jdbc")) {
          try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
            add(connection, amount, () -> {});
            fence.commit();
          }
        } else {
          JdbcGuard.create().check(connection, lease);
          add(connection, amount, () -> {});
          connection.commit();
        }
      }
    }

    private static void add(Connection connection, long amount, Runnable afterRead) {
      add(new SingleConnectionDataSource(connection, true), amount, afterRead);
    }

    private static void add(DataSource source, long amount, Runnable afterRead) {
      JdbcTemplate jdbc = new JdbcTemplate(source);
      long balance = jdbc.queryForObject("SELECT balance FROM account", Long.class);
      afterRead.run();
      jdbc.update("UPDATE account SET balance = ?", balance + amount);
    }
  }

  private static final List<HikariDataSource> POOLS = new ArrayList<>();

  private AccountDatabase database;
  private Deployment deployment;
  private DatabaseServer xaServer;
  private long account;

  @BeforeAll
  static void installCoordinator() {
    SeataCoordinator.install();
  }

  @AfterEach
  void stop() {
    try (DatabaseServer server = xaServer;
        Deployment instances = deployment) {
      POOLS.forEach(HikariDataSource::close);
      POOLS.clear();
    }
  }

  /** The usual layout everywhere, and each other one once. */
  static Stream<Arguments> setups() {
    return Stream.concat(
        databases().map(it -> arguments(it.get()[0], it.get()[1], Layout.AUTOMATIC)),
        Stream.of(
            arguments(MYSQL, Store.REDIS, Layout.OVER_A_BEAN),
            arguments(MARIADB, Store.REDIS, Layout.DYNAMIC_DATASOURCE),
            arguments(POSTGRESQL, Store.REDIS, Layout.UNDER_LAZY),
            arguments(MYSQL, Store.SQL, Layout.HIDDEN)));
  }

  static Stream<Arguments> databases() {
    return Stream.of(DatabaseProgram.values())
        .flatMap(program -> Stream.of(Store.values()).map(store -> arguments(program, store)));
  }

  @ParameterizedTest
  @MethodSource("setups")
  void globalRollback_undoesOnlyTheDeposit(
      DatabaseProgram program, Store store, Layout layout, SuiteServers servers) throws Exception {
    open(servers, program, store);
    Accounts accounts = start(layout);

    for (Call call : List.of(Call.TRANSACTIONAL, Call.AUTO_COMMIT, Call.FENCED_DATABASE)) {
      assertUndone(() -> accounts.deposit(call, 5, () -> {}));
    }
  }

  @ParameterizedTest
  @MethodSource("databases")
  void globalRollback_afterJdbcGuardOrJdbcFence_undoesOnlyTheDeposit(
      DatabaseProgram program, Store store, SuiteServers servers) throws Exception {
    open(servers, program, store);
    for (Layout layout : List.of(Layout.OVER_A_BEAN, Layout.AUTOMATIC)) {
      Accounts accounts = start(layout);

      assertUndone(() -> accounts.deposit(Call.BY_HAND, 5, () -> {}));
    }
  }

  private void assertUndone(Runnable deposit) throws TransactionException {
    Global global = SeataCoordinator.begin();
    global.run(deposit);

    assertThat(database.balance(account)).isEqualTo(5);
    assertThat(global.branches()).extracting(Branch::rows).containsExactly("account:" + account);
    assertThat(database.jdbc.queryForList("SELECT rollback_info FROM undo_log", byte[].class))
        .map(log -> new String(log, UTF_8))
        .singleElement(STRING)
        .contains("account")
        .doesNotContain("holdfast");
    global.rollBack();
    assertThat(database.balance(account)).isZero();
  }

  @ParameterizedTest
  @MethodSource("setups")
  void staleHolder_isRejected(
      DatabaseProgram program, Store store, Layout layout, SuiteServers servers) throws Exception {
    open(servers, program, store);
    Accounts first = start(layout);
    Accounts second = start(layout);
    Global stale = SeataCoordinator.begin();

    Failures failures =
        deployment.overtake(
            pause -> stale.run(() -> first.deposit(Call.TRANSACTIONAL, 100, pause)),
            () ->
                SeataCoordinator.begin()
                    .run(() -> second.deposit(Call.TRANSACTIONAL, 1, () -> {})));

    assertThat(failures.successor()).isNull();
    assertThat(failures.holder()).isInstanceOf(FencedRollbackException.class);
    assertThat(stale.branches()).isEmpty();
    assertThat(database.balance(account)).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void hiddenProxy_isRefusedOnlyInAGlobalTransaction(
      DatabaseProgram program, SuiteServers servers) {
    open(servers, program, Store.REDIS);
    Accounts accounts = start(Layout.HIDDEN);

    for (Call call : Call.values()) {
      // Seata can undo a JdbcGuard's check on PostgreSQL.
      if (call != Call.BY_HAND || program != POSTGRESQL) {
        assertThatThrownBy(
                () -> SeataCoordinator.begin().run(() -> accounts.deposit(call, 100, () -> {})))
            .hasMessageMatching("(?is).*seata.*");
      }
      accounts.deposit(call, 1, () -> {});
    }

    assertThat(database.balance(account)).isEqualTo(Call.values().length);
  }

  /** Seata's XA mode cannot use the current drivers of MariaDB and MySQL. */
  @ParameterizedTest
  @EnumSource
  void xaBranch_isFenced(Store store, SuiteServers servers) throws Exception {
    xaServer = DatabaseServer.startWith(POSTGRESQL, "--max_prepared_transactions=10");
    open(servers, xaServer, store);
    Accounts first = start(Layout.XA);
    Accounts second = start(Layout.XA);
    Global stale = SeataCoordinator.begin();
    Global next = SeataCoordinator.begin();

    Failures failures =
        deployment.overtake(
            pause -> stale.run(() -> first.deposit(Call.TRANSACTIONAL, 100, pause)),
            () -> {
              next.run(() -> second.deposit(Call.TRANSACTIONAL, 1, () -> {}));
              assertThat(database.balance(account)).isZero();
              assertThatNoException().isThrownBy(next::commit);
            });

    assertThat(failures.successor()).isNull();
    assertThat(failures.holder()).isInstanceOf(FencedRollbackException.class);
    assertThat(stale.branches()).isEmpty();
    assertThat(database.balance(account)).isOne();
  }

  private void open(SuiteServers servers, DatabaseProgram program, Store store) {
    open(servers, servers.primary(program), store);
  }

  private void open(SuiteServers servers, DatabaseServer server, Store store) {
    database = new AccountDatabase(server, "account");
    account = database.openAccount(0);
    database.jdbc.execute(
        """
        CREATE TABLE undo_log (id SERIAL PRIMARY KEY, branch_id BIGINT, xid VARCHAR(128),
          context VARCHAR(128), rollback_info %s, log_status INT, log_created TIMESTAMP,
          log_modified TIMESTAMP)
        """
            .formatted(server.program() == POSTGRESQL ? "BYTEA" : "LONGBLOB"));
    if (store == Store.REDIS) {
      database.migrate("dev/holdfast/guard/flyway/{vendor}/R__holdfast_guard.sql");
    }
    deployment = new Deployment(servers, database, store);
  }

  private Accounts start(Layout layout) {
    String dynamic = "spring.datasource.dynamic.";
    return deployment.start(
        Accounts.class,
        "layout=" + layout,
        "spring.datasource.url=" + database.url(),
        dynamic + "enabled=" + (layout == Layout.DYNAMIC_DATASOURCE),
        dynamic + "seata=true",
        dynamic + "hikari.min-idle=1",
        dynamic + "datasource.master.url=" + database.url(),
        dynamic + "datasource.master.type=" + HikariDataSource.class.getName());
  }
}
