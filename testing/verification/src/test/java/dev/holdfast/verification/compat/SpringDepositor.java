package dev.holdfast.verification.compat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A Spring application with a fenced method. */
public class SpringDepositor implements Depositor {

  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

  public SpringDepositor(String databaseUrl, String storeUri) throws SQLException {
    this(databaseUrl, storeUri, Map.of());
  }

  private SpringDepositor(String databaseUrl, String storeUri, Map<String, Object> properties)
      throws SQLException {
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    DataSource database =
        new SimpleDriverDataSource(DriverManager.getDriver(databaseUrl), databaseUrl);
    context.registerBean(DataSource.class, () -> database);
    context.registerBean(LockClient.class, () -> LockClient.connect(storeUri));
    context.register(Application.class, Accounts.class);
    context.refresh();
  }

  @Override
  public void deposit(String account, Consumer<String> onStep) {
    context.getBean(Accounts.class).deposit(account, onStep);
  }

  @Override
  public void close() {
    context.close();
  }

  /** Fences the same work with the template, in strict mode. Both exist since 0.7. */
  public static final class WithTemplate extends SpringDepositor {

    public WithTemplate(String databaseUrl, String storeUri) throws SQLException {
      super(
          databaseUrl,
          storeUri,
          Map.of("holdfast.fencing.template", true, "holdfast.spring.strict", true));
    }

    @Override
    public void deposit(String account, Consumer<String> onStep) {
      context
          .getBean(HoldfastTemplate.class)
          .lock(account)
          .waitFor(Duration.ofSeconds(30))
          .fenced()
          .run(() -> context.getBean(Accounts.class).increment(onStep));
    }
  }

  @EnableLocked
  @Configuration(proxyBeanMethods = false)
  static class Application {

    @Bean
    JdbcTransactionManager transactionManager(DataSource database) {
      return new JdbcTransactionManager(database);
    }
  }

  public static class Accounts {

    private final JdbcTemplate jdbc;
    private final TransactionTemplate transactions;

    public Accounts(DataSource database, PlatformTransactionManager manager) {
      jdbc = new JdbcTemplate(database);
      transactions = new TransactionTemplate(manager);
    }

    @Locked(name = "#{#p0}", waitFor = "30s", fenced = true)
    public void deposit(String account, Consumer<String> onStep) {
      increment(onStep);
    }

    public void increment(Consumer<String> onStep) {
      Lease lease = Locks.currentLease().orElseThrow();
      Depositor.reach(LOCKED, onStep, lease);
      transactions.executeWithoutResult(status ->
          jdbc.execute((Connection connection) -> {
            Depositor.increment(connection, lease, onStep);
            return true;
          }));
    }
  }
}
