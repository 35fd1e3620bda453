package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ListFactoryBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Holdfast proxies data source beans to fence their transactions, that is, to check the lock's
 * fencing token. Each kind of bean must keep its type, and be fenced even when it is used through
 * the unproxied original.
 */
class DataSourceBeansTest {

  private static String url() {
    return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  }

  private static HikariDataSource pool() {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url());
    return pool;
  }

  static Stream<DataSource> sources() {
    JdbcDataSource finalClassSource = new JdbcDataSource();
    finalClassSource.setUrl(url());
    return Stream.of(
        pool(),
        finalClassSource,
        new SingleConnectionDataSource(url(), false),
        new LazyConnectionDataSourceProxy(new DriverManagerDataSource(url())),
        new TransactionAwareDataSourceProxy(new DriverManagerDataSource(url())),
        new EmbeddedDatabaseBuilder()
            .setType(EmbeddedDatabaseType.H2)
            .generateUniqueName(true)
            .build());
  }

  private static ApplicationContextRunner runner(DataSource source) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
        .withUserConfiguration(FencingStartupTest.Transactions.class, Calls.class)
        .withPropertyValues("holdfast.url=memory:")
        .withBean(DataSource.class, () -> source)
        .withBean(
            DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(source));
  }

  @ParameterizedTest
  @MethodSource("sources")
  void bean_keepsItsType_andSharesTransactionsWithTheOriginal(DataSource original) {
    runner(original)
        .run(context -> {
          DataSource bean = context.getBean(DataSource.class);
          if (!Modifier.isPrivate(original.getClass().getModifiers())) {
            assertThat(bean).isInstanceOf(original.getClass());
          }
          Calls calls = context.getBean(Calls.class);
          JdbcTemplate jdbc = new JdbcTemplate(bean);
          jdbc.execute("CREATE TABLE note (id INT)");
          Runnable write =
              () -> {
                jdbc.update("INSERT INTO note VALUES (1)");
                new JdbcTemplate(original).update("INSERT INTO note VALUES (2)");
              };
          calls.transactional("k", write);
          calls.programmatic(
              "k",
              () -> {
                calls.transactional("k", write);
                write.run();
              });
          Runnable writeThenRaiseToken =
              () -> {
                write.run();
                jdbc.update("UPDATE holdfast_guard SET token = ?", Long.MAX_VALUE);
              };
          assertThatThrownBy(() -> calls.transactional("k", writeThenRaiseToken))
              .isInstanceOf(FencedRollbackException.class);
          jdbc.update("UPDATE holdfast_guard SET token = ?", Long.MAX_VALUE);
          for (DataSource source : new DataSource[] {bean, original}) {
            Runnable autoCommitWrite = () -> new JdbcTemplate(source).update("DELETE FROM note");
            assertThatThrownBy(() -> calls.programmatic("k", autoCommitWrite))
                .isInstanceOf(FencedRollbackException.class);
          }
          assertThat(jdbc.queryForList("SELECT id FROM note")).hasSize(6);
        });
  }

  @Test
  void decoratorAroundTheProxy_countsAsProxied() {
    new ApplicationContextRunner()
        .withUserConfiguration(
            HoldfastAutoConfiguration.class,
            Decorated.class,
            FencingStartupTest.Transactions.class,
            Calls.class)
        .withPropertyValues("holdfast.url=memory:")
        .run(context -> {
          assertThat(context.getBean(DataSource.class))
              .isExactlyInstanceOf(DelegatingDataSource.class);
          JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
          TransactionTemplate suspending =
              new TransactionTemplate(context.getBean(DataSourceTransactionManager.class));
          suspending.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
          context
              .getBean(Calls.class)
              .transactional(
                  "k", () -> suspending.executeWithoutResult(it -> jdbc.execute("SELECT 1")));
          assertThat(Bank.acceptedToken(jdbc, "k")).isPositive();
        });
  }

  /** Wraps the data source later than Holdfast does, as a tracing library may. */
  static class Decorated {
    @Bean
    DataSource dataSource() {
      return pool();
    }

    /**
     * Forces early creation of the data source: Spring must create this factory to learn its bean's
     * type, and the factory needs the data source.
     */
    @Bean
    FactoryBean<?> untyped(DataSource source) {
      ListFactoryBean factory = new ListFactoryBean();
      factory.setSourceList(List.of(source));
      return factory;
    }

    @Bean
    DataSourceTransactionManager manager(DataSource source) {
      return new DataSourceTransactionManager(source);
    }

    @Bean
    static BeanPostProcessor decorator() {
      return new BeanPostProcessor() {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
          return bean instanceof HikariDataSource pool ? new DelegatingDataSource(pool) : bean;
        }
      };
    }
  }

  @Test
  void pool_recognizesTheConnectionsOfItsProxy() {
    runner(pool())
        .run(context -> {
          HikariDataSource bean = (HikariDataSource) context.getBean(DataSource.class);
          Connection connection = bean.getConnection();
          Connection physical = connection.unwrap(JdbcConnection.class);
          bean.evictConnection(connection);
          await().until(physical::isClosed);
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "max-wait=0",
        "max-wait=-1s",
        "idle-timeout=-1s",
        "idle-timeout=30",
        "idle-timeout=99d"
      })
  void invalidTimeout_failsStartup(String setting) {
    runner(new DriverManagerDataSource(url()))
        .withPropertyValues("holdfast.fencing." + setting)
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasMessageContaining("holdfast.fencing." + setting.split("=", -1)[0]));
  }
}
