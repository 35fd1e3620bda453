package dev.holdfast.spring.starter.jdbc;

import static dev.holdfast.spring.starter.jdbc.SqlContexts.analysis;
import static dev.holdfast.spring.starter.jdbc.SqlContexts.lockOnce;
import static dev.holdfast.spring.starter.jdbc.SqlContexts.runner;
import static dev.holdfast.spring.starter.jdbc.UserSchema.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.boot.HoldfastDataSource;
import dev.holdfast.spring.fence.FencedDataSource;
import dev.holdfast.testing.server.DatabaseProgram;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.UserCredentialsDataSourceAdapter;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Transactional;

/** The client reaches the tables that the application's data source would, without its pool. */
@Tag("slow")
class DataSourcesTest {

  private final UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);

  static class FencedService {
    @Locked(name = "a", fenced = true)
    @Transactional
    public void write() {}
  }

  /** A data source with unknown settings, like a cloud connector. */
  static class Connector extends AbstractDataSource {
    private final DataSource target;

    Connector(UserSchema database) {
      target = new DriverManagerDataSource(database.url(), database.name(), PASSWORD);
    }

    @Override
    public Connection getConnection() throws SQLException {
      return target.getConnection();
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
      return target.getConnection(user, password);
    }
  }

  static class Marked {
    @Bean(defaultCandidate = false)
    @HoldfastDataSource
    DataSource lockDataSource(Supplier<DataSource> source) {
      return source.get();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "com.zaxxer.hikari.HikariDataSource, hikari.schema=%s",
    "com.zaxxer.hikari.HikariDataSource, hikari.data-source-properties.currentSchema=%s",
    "com.zaxxer.hikari.HikariDataSource, hikari.connection-init-sql=SET search_path = %s",
    "org.apache.tomcat.jdbc.pool.DataSource, tomcat.connection-properties=currentSchema=%s",
    "org.apache.tomcat.jdbc.pool.DataSource, tomcat.init-s-q-l=SET search_path = %s",
    "org.apache.commons.dbcp2.BasicDataSource, dbcp2.default-schema=%s",
    "org.apache.commons.dbcp2.BasicDataSource, dbcp2.connection-properties=currentSchema=%s"
  })
  void poolSettings_selectTheSchema(String pool, String setting) {
    String schema = database.name() + "_other";
    database.admin().execute("CREATE SCHEMA " + schema + " AUTHORIZATION " + database.name());
    runner(database)
        .withPropertyValues(
            "spring.datasource.type=" + pool, "spring.datasource." + setting.formatted(schema))
        .withBean(FencedService.class)
        .run(context -> {
          assertThat(context.getBean(DataSource.class)).isInstanceOf(FencedDataSource.class);
          assertThat(lockOnce(context))
              .matches(token -> database.hasRecorded(token, schema + ".holdfast_resource"));
          assertThat(database.tables()).isEmpty();
        });
  }

  @Test
  void tlsSettingOfThePool_isKept() {
    runner(database)
        .withPropertyValues("spring.datasource.hikari.data-source-properties.sslmode=require")
        .run(context -> assertThat(analysis(context)).contains("does not support SSL"));
  }

  @Test
  void connectionDetails_overrideTheProperties() {
    @SuppressWarnings("unchecked")
    Class<Object> type = (Class<Object>) SqlContexts.bootClass("JdbcConnectionDetails");
    Map<String, String> getters =
        Map.of(
            "getJdbcUrl",
            database.url(),
            "getUsername",
            database.name(),
            "getPassword",
            PASSWORD,
            "getDriverClassName",
            "org.postgresql.Driver");
    Object details =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                method.getDeclaringClass() == Object.class
                    ? method.invoke(getters, arguments)
                    : getters.get(method.getName()));
    assertLocks(
        runner()
            .withPropertyValues("spring.datasource.url=jdbc:h2:mem:unused")
            .withBean(type, () -> details));
  }

  @Test
  void handMadePool_behindALazyProxy_isNeverStarted() {
    try (HikariDataSource pool = pool()) {
      assertLocks(withDataSource(new LazyConnectionDataSourceProxy(pool)));
      assertThat(pool.getHikariPoolMXBean()).isNull();
    }
  }

  @Test
  void poolsOnAnotherDataSource_areBypassed() {
    HikariDataSource onInstance = new HikariDataSource();
    onInstance.setDataSource(new Connector(database));
    HikariDataSource onClass = pool();
    onClass.setDataSourceClassName(PGSimpleDataSource.class.getName());
    onClass.addDataSourceProperty("url", database.url());
    onClass.setJdbcUrl(null);
    for (HikariDataSource pool : List.of(onInstance, onClass)) {
      assertLocks(withDataSource(pool));
      assertThat(pool.getHikariPoolMXBean()).isNull();
    }
  }

  @Test
  void dataSourcesWithoutAPool_work() {
    PGSimpleDataSource ofDriver = new PGSimpleDataSource();
    ofDriver.setUrl(database.url());
    ofDriver.setUser(database.name());
    ofDriver.setPassword(PASSWORD);
    assertLocks(withDataSource(ofDriver));
    assertLocks(
        withDataSource(new DriverManagerDataSource(database.url(), database.name(), PASSWORD)));
    assertLocks(
        withDataSource(
            new SingleConnectionDataSource(database.url(), database.name(), PASSWORD, true)));
  }

  @Test
  void credentialsAdapter_suppliesTheLoginAndTheSchema() {
    PGSimpleDataSource ofDriver = new PGSimpleDataSource();
    ofDriver.setUrl(database.url());
    UserCredentialsDataSourceAdapter adapter = new UserCredentialsDataSourceAdapter();
    adapter.setUsername(database.name());
    adapter.setPassword(PASSWORD);
    for (DataSource target : List.of(ofDriver, new DriverManagerDataSource(database.url()))) {
      adapter.setTargetDataSource(target);
      assertLocks(withDataSource(adapter));
      assertLocks(withDataSource(new TransactionAwareDataSourceProxy(adapter)));
    }

    String schema = database.name() + "_other";
    database.admin().execute("CREATE SCHEMA " + schema + " AUTHORIZATION " + database.name());
    adapter.setTargetDataSource(pool());
    adapter.setUsername("");
    adapter.setSchema(schema);
    withDataSource(adapter)
        .run(context ->
            assertThat(lockOnce(context))
                .matches(token -> database.hasRecorded(token, schema + ".holdfast_resource")));
  }

  @Test
  void awsWrapper_getsItsTimeoutsInMilliseconds() {
    List<String> seconds = new CopyOnWriteArrayList<>();
    // Converts the timeouts as the wrapper's PgTargetDriverDialect does. Zero means no limit.
    Driver wrapper =
        new org.postgresql.Driver() {
          @Override
          public Connection connect(String url, Properties properties) throws SQLException {
            for (String name : List.of("connectTimeout", "socketTimeout")) {
              String converted = Long.toString(Long.parseLong(properties.getProperty(name)) / 1000);
              properties.setProperty(name, converted);
              seconds.add(converted);
            }
            return super.connect(url.replace("aws-wrapper:", ""), properties);
          }
        };
    String url = database.url().replace("jdbc:", "jdbc:aws-wrapper:");
    assertLocks(
        withDataSource(new SimpleDriverDataSource(wrapper, url, database.name(), PASSWORD))
            .withPropertyValues("holdfast.jdbc.connect-timeout=9500ms"));
    assertThat(seconds).containsOnly("10");
  }

  @Test
  void client_reconnectsWithARotatedPassword_whileThePoolIsEmpty() {
    runner(database)
        .withPropertyValues("spring.datasource.hikari.maximum-pool-size=1")
        .run(context -> {
          HikariDataSource pool = context.getBean(HikariDataSource.class);
          try (Connection only = pool.getConnection()) {
            database.admin().execute("ALTER USER " + database.name() + " PASSWORD 'rotated'");
            pool.getHikariConfigMXBean().setPassword("rotated");
            String terminate =
                "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity"
                    + " WHERE usename = ? AND application_name = 'Holdfast holdfast'";
            assertThat(database.admin().queryForList(terminate, database.name())).hasSize(3);
            await()
                .atMost(Duration.ofSeconds(30))
                .ignoreExceptions()
                .until(() -> database.hasRecorded(lockOnce(context)));
            assertThat(only.isValid(10)).isTrue();
          }
        });
  }

  @Test
  void unknownDataSource_mustBeMarked() {
    withDataSource(new Connector(database))
        .run(context ->
            assertThat(analysis(context))
                .contains(Connector.class.getName(), "@HoldfastDataSource"));
    withMarked(runner(), new Connector(database))
        .withBean(FencedService.class)
        .run(context -> {
          assertThat(context.getBean(HikariDataSource.class).getJdbcUrl()).contains(":h2:");
          assertThat(lockOnce(context)).matches(token -> database.hasRecorded(token));
        });
  }

  @Test
  void severalDataSources_needAPrimaryOrAMarkedOne() {
    ApplicationContextRunner two =
        runner()
            .withBean("orders", DataSource.class, HikariDataSource::new)
            .withBean("reports", DataSource.class, HikariDataSource::new);
    two.run(context ->
        assertThat(analysis(context)).contains("orders", "reports", "@HoldfastDataSource"));
    assertLocks(two.withBean("main", DataSource.class, this::pool, it -> it.setPrimary(true)));
    HikariDataSource marked = pool();
    assertLocks(withMarked(two, marked));
    assertThat(marked.getHikariPoolMXBean()).isNull();
  }

  @Test
  void router_isRefused_becauseInstancesCouldChooseDifferentTargets() {
    AbstractRoutingDataSource router =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return "a";
          }
        };
    router.setTargetDataSources(Map.of("a", pool()));
    router.afterPropertiesSet();
    withDataSource(new LazyConnectionDataSourceProxy(router))
        .run(context -> assertThat(analysis(context)).contains("router", "@HoldfastDataSource"));
  }

  private HikariDataSource pool() {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(database.url());
    pool.setUsername(database.name());
    pool.setPassword(PASSWORD);
    return pool;
  }

  private static ApplicationContextRunner withDataSource(DataSource source) {
    return runner().withBean(DataSource.class, () -> source);
  }

  private static ApplicationContextRunner withMarked(
      ApplicationContextRunner runner, DataSource source) {
    return runner.withBean(Supplier.class, () -> () -> source).withUserConfiguration(Marked.class);
  }

  private void assertLocks(ApplicationContextRunner runner) {
    runner.run(
        context -> assertThat(lockOnce(context)).matches(token -> database.hasRecorded(token)));
  }
}
