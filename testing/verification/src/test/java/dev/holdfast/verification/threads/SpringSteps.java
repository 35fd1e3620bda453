package dev.holdfast.verification.threads;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.verification.threads.Caller.Work;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Deposits through Spring's three forms, as one kind of thread makes them. */
final class SpringSteps implements AutoCloseable {

  private static final int DEPOSITS = 40;

  @EnableLocked
  @EnableTransactionManagement
  static class Service {
    @Transactional
    @Locked(value = "account", waitFor = "1m")
    public void locked(Runnable work) {
      work.run();
    }

    @Transactional
    @Locked(value = "account", waitFor = "1m", fenced = true)
    public void fenced(Runnable work) {
      work.run();
    }

    @Transactional
    public void inTransaction(Runnable work) {
      work.run();
    }
  }

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final HikariDataSource pool = new HikariDataSource();
  private final Caller caller;
  private final JdbcTemplate jdbc;
  private final Service service;
  private final HoldfastTemplate holdfast;

  SpringSteps(Caller caller, LockClient client, String databaseUrl) throws SQLException {
    this.caller = caller;
    pool.setJdbcUrl(databaseUrl);
    FencedDatabase.of(pool).createGuardTable();
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", Map.of("holdfast.spring.strict", true)));
    context.getBeanFactory().registerSingleton("client", client);
    context.registerBean(DataSource.class, () -> pool);
    context.registerBean(
        JdbcTransactionManager.class,
        () -> new JdbcTransactionManager(context.getBean(DataSource.class)));
    context.register(Service.class);
    context.refresh();
    jdbc = new JdbcTemplate(context.getBean(DataSource.class));
    service = context.getBean(Service.class);
    holdfast = context.getBean(HoldfastTemplate.class);
    jdbc.execute("CREATE TABLE account AS SELECT 0 AS balance");
  }

  Map<String, Work> steps() {
    Map<String, Consumer<Runnable>> forms = new LinkedHashMap<>();
    forms.put("@Locked", service::locked);
    forms.put("fenced @Locked", service::fenced);
    forms.put("template", this::withTemplate);
    forms.put("getLock", work -> service.inTransaction(() -> withGetLock(work)));
    Map<String, Work> steps = new LinkedHashMap<>();
    forms.forEach((name, form) -> {
      steps.put(name, () -> caller.runWithQueuedTasks(() -> form.accept(() -> deposit(0))));
      steps.put(name + " stores exactly the calls that return", () -> depositInTasks(form));
    });
    return steps;
  }

  private void withTemplate(Runnable work) {
    holdfast.lock("account").waitFor(Duration.ofMinutes(1)).run(() -> service.inTransaction(work));
  }

  private void withGetLock(Runnable work) {
    HoldfastLock lock = holdfast.getLock("account");
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }

  private void depositInTasks(Consumer<Runnable> form) throws Exception {
    int before = balance();

    int failures = caller.countFailures(DEPOSITS, i -> () -> form.accept(() -> deposit(i)));

    assertThat(failures).isEqualTo(DEPOSITS / 10);
    assertThat(balance() - before).isEqualTo(DEPOSITS - failures);
  }

  /** Waits for the store between the read and the write. Every tenth deposit then fails. */
  private void deposit(int number) {
    int read = balance();
    assertThat(holdfast.getLock("frozen").isLocked()).isFalse();
    jdbc.update("UPDATE account SET balance = ?", read + 1);
    if (number % 10 == 9) {
      throw new ArithmeticException("The amount overflows");
    }
  }

  private int balance() {
    return jdbc.queryForObject("SELECT balance FROM account", Integer.class);
  }

  @Override
  public void close() {
    try (pool) {
      context.close();
    }
  }
}
