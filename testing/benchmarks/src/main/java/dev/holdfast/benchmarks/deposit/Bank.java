package dev.holdfast.benchmarks.deposit;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.benchmarks.network.DelayProxy;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * The instances of an application, each with its own pool and lock clients, which connect through
 * the proxy. Each bank has a database of its own, because a guard table that another one created
 * would add work to fenced calls with the SQL store.
 */
final class Bank implements AutoCloseable {

  @EnableAutoConfiguration
  static class Application {
    /** Lazy, because only one variant needs its threads and connections. */
    @Bean
    @Lazy
    RedissonLocks redissonLocks(Environment environment) {
      Config config = new Config();
      config.useSingleServer().setAddress(environment.getRequiredProperty("holdfast.url"));
      return new RedissonLocks(Redisson.create(config));
    }
  }

  /** Wraps the client, because Holdfast warns about a bean of that type. */
  record RedissonLocks(RedissonClient client) implements AutoCloseable {
    @Override
    public void close() {
      client.shutdown();
    }
  }

  private final JdbcTemplate database;
  private final Supplier<ConfigurableApplicationContext> application;
  private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
  private long accounts;

  Bank(DelayProxy proxy, Database kind, DatabaseServer server, String name, String... properties) {
    connect(server.jdbcUrl()).execute("CREATE DATABASE " + name);
    String url = kind.url(server.port(), name);
    database = connect(url);
    database.execute("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
    application =
        () ->
            new SpringApplicationBuilder(Application.class, Accounts.class)
                .web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties(properties)
                .properties("spring.datasource.url=" + proxy.route(url), "logging.level.root=warn")
                .run();
  }

  private static JdbcTemplate connect(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }

  String serverVersion() {
    return Objects.requireNonNull(
        database.execute((Connection connection) -> {
          DatabaseMetaData server = connection.getMetaData();
          return server.getDatabaseProductName() + " " + server.getDatabaseProductVersion();
        }));
  }

  long openAccount() {
    database.update("INSERT INTO account VALUES (?, 0)", ++accounts);
    return accounts;
  }

  long balance(long account) {
    return Objects.requireNonNull(database.queryForObject(Accounts.READ, Long.class, account));
  }

  /** Returns the method that deposits to an account in an instance, which starts if necessary. */
  LongConsumer deposit(Variant variant, int instance) {
    while (instances.size() <= instance) {
      instances.add(application.get());
    }
    BeanFactory context = instances.get(instance);
    Accounts bean = context.getBean(Accounts.class);
    return switch (variant) {
      case NO_LOCK -> bean::depositWithoutLock;
      case FOR_UPDATE -> bean::depositForUpdate;
      case REDISSON -> depositUnder(context.getBean(RedissonLocks.class).client()::getLock, bean);
      case FENCED_LOCK_REDIS -> {
        HoldfastTemplate locks = context.getBean(HoldfastTemplate.class);
        yield depositUnder(name -> locks.getLock(name).fenced(), bean);
      }
      case LOCKED_REDIS, LOCKED_SQL -> bean::depositLocked;
      case GUARD_REDIS -> depositWithGuard(context, bean);
      case FENCED_REDIS, FENCED_REDIS_NO_AUTO_COMMIT, FENCED_SQL -> bean::depositFenced;
      case DATABASE_REDIS, DATABASE_SQL -> depositWithoutSpring(context);
    };
  }

  private static LongConsumer depositUnder(Function<String, Lock> locks, Accounts bean) {
    return id -> {
      Lock lock = locks.apply("account:" + id);
      lock.lock();
      try {
        bean.depositWithoutLock(id);
      } finally {
        lock.unlock();
      }
    };
  }

  private static LongConsumer depositWithGuard(BeanFactory context, Accounts bean) {
    JdbcTemplateGuard guard = new JdbcTemplateGuard(context.getBean(JdbcTemplate.class));
    LockClient locks = context.getBean(LockClient.class);
    return id -> {
      try (Lease lease = locks.lock("account:" + id).acquire()) {
        bean.depositGuarded(id, guard, lease);
      } catch (InterruptedException failure) {
        throw new IllegalStateException(failure);
      }
    };
  }

  /** Uses the same pool, beneath Spring's proxy. */
  private static LongConsumer depositWithoutSpring(BeanFactory context) {
    FencedDatabase fenced =
        FencedDatabase.of(
            (DataSource)
                TransactionSynchronizationUtils.unwrapResourceIfNecessary(
                    context.getBean(DataSource.class)));
    LockClient locks = context.getBean(LockClient.class);
    return id -> {
      try {
        fenced.run(
            locks.lock("account:" + id),
            connection ->
                new Accounts(new JdbcTemplate(new SingleConnectionDataSource(connection, true)))
                    .depositWithoutLock(id));
      } catch (SQLException | InterruptedException failure) {
        throw new IllegalStateException(failure);
      }
    };
  }

  @Override
  public void close() {
    instances.forEach(ConfigurableApplicationContext::close);
  }
}
