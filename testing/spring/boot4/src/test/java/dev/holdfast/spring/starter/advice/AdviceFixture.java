package dev.holdfast.spring.starter.advice;

import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.LogCapture;
import io.github.resilience4j.common.bulkhead.configuration.CommonThreadPoolBulkheadConfigurationProperties;
import io.github.resilience4j.retry.RetryConfig;
import io.github.resilience4j.retry.RetryRegistry;
import io.github.resilience4j.spring6.bulkhead.configure.BulkheadConfiguration;
import io.github.resilience4j.spring6.bulkhead.configure.BulkheadConfigurationProperties;
import io.github.resilience4j.spring6.circuitbreaker.configure.CircuitBreakerConfiguration;
import io.github.resilience4j.spring6.circuitbreaker.configure.CircuitBreakerConfigurationProperties;
import io.github.resilience4j.spring6.ratelimiter.configure.RateLimiterConfiguration;
import io.github.resilience4j.spring6.ratelimiter.configure.RateLimiterConfigurationProperties;
import io.github.resilience4j.spring6.retry.configure.RetryConfiguration;
import io.github.resilience4j.spring6.retry.configure.RetryConfigurationProperties;
import io.github.resilience4j.spring6.timelimiter.configure.TimeLimiterConfiguration;
import io.github.resilience4j.spring6.timelimiter.configure.TimeLimiterConfigurationProperties;
import io.github.resilience4j.timelimiter.TimeLimiterConfig;
import io.github.resilience4j.timelimiter.TimeLimiterRegistry;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** An application with a database, and with Resilience4j's aspects on request. */
abstract class AdviceFixture {

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring.report");

  @EnableAspectJAutoProxy(proxyTargetClass = true)
  @EnableTransactionManagement
  @EnableResilientMethods
  static class Application {
    @Bean
    DataSource dataSource() {
      var source =
          new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
      new JdbcTemplate(source).execute("CREATE TABLE entry (id INT)");
      return source;
    }

    @Bean
    JdbcTransactionManager transactionManager(DataSource dataSource) {
      return new JdbcTransactionManager(dataSource);
    }
  }

  @Import({
    RetryConfiguration.class,
    CircuitBreakerConfiguration.class,
    CircuitBreakerConfigurationProperties.class,
    RateLimiterConfiguration.class,
    RateLimiterConfigurationProperties.class,
    BulkheadConfiguration.class,
    BulkheadConfigurationProperties.class,
    CommonThreadPoolBulkheadConfigurationProperties.class,
    TimeLimiterConfiguration.class,
    TimeLimiterConfigurationProperties.class,
    RetryConfigurationProperties.class
  })
  static class Resilience4j {
    @Autowired
    void configure(RetryRegistry retries, TimeLimiterRegistry limits) {
      retries.retry(
          "busy",
          RetryConfig.custom()
              .retryExceptions(LockNotAcquiredException.class)
              .waitDuration(Duration.ofMillis(1))
              .build());
      limits.timeLimiter(
          "short", TimeLimiterConfig.custom().timeoutDuration(Duration.ofMillis(20)).build());
    }
  }

  static ApplicationContextRunner lenient(Class<?>... beans) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
        .withUserConfiguration(Application.class)
        .withUserConfiguration(beans)
        .withPropertyValues("holdfast.url=memory://" + UUID.randomUUID());
  }

  static ApplicationContextRunner strict(Class<?>... beans) {
    return lenient(beans).withPropertyValues("holdfast.spring.strict=true");
  }

  static void insert(ApplicationContext context) {
    new JdbcTemplate(context.getBean(DataSource.class)).update("INSERT INTO entry VALUES (1)");
  }

  static int rows(ApplicationContext context) {
    return new JdbcTemplate(context.getBean(DataSource.class))
        .queryForList("SELECT id FROM entry")
        .size();
  }

  static Lease occupy(ApplicationContext context) {
    return context.getBean(LockClient.class).lock("a").acquireAsync(Duration.ofMinutes(1)).join();
  }

  static void loseLock(ApplicationContext context) {
    Lease lease = Locks.currentLease().orElseThrow();
    try {
      context
          .getBean(LockClient.class)
          .revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    await().pollDelay(Duration.ZERO).until(() -> !lease.isHeld());
  }
}
