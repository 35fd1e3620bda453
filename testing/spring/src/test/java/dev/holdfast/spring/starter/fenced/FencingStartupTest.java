package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.boot.BootClasses.AutoConfigured;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/**
 * Tests how the starter sets up {@code @Locked(fenced = true)} methods, and which declarations it
 * rejects. Such methods check their fencing token against a database table, the guard table.
 */
class FencingStartupTest {

  private final JdbcTemplate jdbc =
      Database.jdbc("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");

  @EnableTransactionManagement
  static class Transactions {}

  static class Unfenced {
    @Locked("k")
    @Transactional
    public void run() {}
  }

  static class Stage {
    @Locked(name = "k", fenced = true)
    public CompletableFuture<String> run() {
      return new CompletableFuture<>();
    }
  }

  static class Reactive {
    @Locked(name = "k", fenced = true)
    public Mono<String> run() {
      return Mono.empty();
    }
  }

  static class Final {
    @Locked(name = "k", fenced = true)
    public final void run() {}
  }

  static class SelfCall {
    @Locked(name = "k", fenced = true)
    public void run() {}

    public void other() {
      run();
    }
  }

  interface Handler<T> {
    void run(T item);

    default void other(T item) {
      run(item);
    }
  }

  static class GenericCall implements Handler<String> {
    @Override
    @Locked(name = "k", fenced = true)
    public void run(String item) {}
  }

  static class Base {
    @Locked(name = "k", fenced = true)
    public void run() {}
  }

  static class SuperCall extends Base {
    public void other() {
      super.run();
    }
  }

  static class InnerCall extends Base {
    class Task {
      void other() {
        run();
      }
    }
  }

  @EnableTransactionManagement(order = 0)
  @Import(Calls.class)
  static class TransactionFirst {}

  /** Represents the transaction managers of message brokers and other non-SQL resources. */
  static class OtherManager extends AbstractPlatformTransactionManager {
    @Override
    protected Object doGetTransaction() {
      return this;
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {}

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  private static ApplicationContextRunner runner(Class<?>... beans) {
    return new ApplicationContextRunner()
        .withUserConfiguration(AutoConfigured.class)
        .withUserConfiguration(beans)
        .withPropertyValues("holdfast.url=memory:");
  }

  private static ApplicationContextRunner runner(JdbcTemplate database, Class<?>... beans) {
    return runner(beans)
        .withBean(
            DataSourceTransactionManager.class,
            () -> new DataSourceTransactionManager(database.getDataSource()));
  }

  private static List<String> tables(JdbcTemplate database) {
    return database.query("SHOW TABLES", (row, index) -> row.getString(1));
  }

  private static void assertFails(ApplicationContextRunner runner, String reason) {
    runner.run(context ->
        assertThat(context).getFailure().hasMessageContainingAll("cannot be fenced", reason));
  }

  @ParameterizedTest
  @CsvSource({"true, , true", "true, never, false", "false, , false", "false, always, true"})
  void guardTable_isCreatedAccordingToInitializeSchema(
      boolean embedded, @Nullable String mode, boolean created) {
    JdbcTemplate database = embedded ? jdbc : Database.jdbc(Database.H2.create());
    ApplicationContextRunner runner = runner(database, Transactions.class, Calls.class);
    (mode == null ? runner : runner.withPropertyValues("holdfast.jdbc.initialize-schema=" + mode))
        .run(context -> {
          assertThat(tables(database)).hasSize(created ? 1 : 0);
          if (!created) {
            assertThatThrownBy(() ->
                    context
                        .getBean(Calls.class)
                        .transactional("k", () -> database.execute("CREATE TABLE t (id INT)")))
                .isInstanceOf(LockedDeclarationException.class)
                .hasMessageContaining("initialize-schema=always");
          }
        });
  }

  @Test
  void customJdbcGuardBean_setsTheGuardTableName() {
    runner(jdbc, Transactions.class, Calls.class)
        .withBean(JdbcGuard.class, () -> JdbcGuard.inTable("fences"))
        .run(context -> context.getBean(Calls.class).transactional("k", () -> tables(jdbc)));
    assertThat(tables(jdbc)).containsExactly("FENCES");
  }

  @Test
  void applicationWithoutFencedMethods_getsNoFencing() {
    runner(jdbc, Transactions.class, Unfenced.class)
        .withBean(DataSource.class, jdbc::getDataSource)
        .run(context -> {
          context.getBean(Unfenced.class).run();
          assertThat(context).doesNotHaveBean(JdbcGuard.class);
          assertThat(
                  context
                      .getBean(DataSourceTransactionManager.class)
                      .getTransactionExecutionListeners())
              .as("only the listener for kept locks")
              .extracting(it -> it.getClass().getNestHost().getSimpleName())
              .containsExactly("TransactionListener");
        });
    assertThat(tables(jdbc)).isEmpty();
    runner(Unfenced.class)
        .withPropertyValues("holdfast.enabled=false")
        .run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void unfenceableMethod_failsStartup() {
    assertFails(runner(jdbc, Stage.class), "other threads");
    assertFails(runner(jdbc, Reactive.class), "other threads");
    assertFails(runner(jdbc, Final.class), "final");
    assertFails(runner(jdbc, TransactionFirst.class), "begin before their locks");
    assertFails(runner(Calls.class, OtherManager.class), "no JDBC or JPA transaction manager");
    assertFails(runner(Calls.class).withPropertyValues("holdfast.enabled=false"), "disabled");
    assertFails(
        runner()
            .withBean(Calls.class, Calls::new, bean -> bean.setLazyInit(true))
            .withClassLoader(new FilteredClassLoader(JdbcTemplate.class)),
        "spring-jdbc");
  }

  @ParameterizedTest
  @ValueSource(classes = {SelfCall.class, GenericCall.class, SuperCall.class, InnerCall.class})
  void selfInvocation_failsStartup(Class<?> bean) {
    assertFails(runner(jdbc, bean), "other calls run");
  }

  static class OwnProxy {
    @Lazy @Autowired OwnProxy self;
    @Autowired DataSourceTransactionManager manager;

    @Locked(name = "k", fenced = true)
    public void run() {
      new JdbcTemplate(manager.getDataSource()).update("INSERT INTO note VALUES (1)");
    }

    public void other() {
      self.run();
    }
  }

  @Test
  void callThroughTheOwnProxy_starts_andIsFenced() {
    jdbc.execute("CREATE TABLE note (id INT)");
    runner(jdbc, OwnProxy.class).run(context -> context.getBean(OwnProxy.class).other());
    assertThat(jdbc.queryForList("SELECT * FROM note")).hasSize(1);
    assertThat(jdbc.queryForList("SELECT * FROM holdfast_guard")).hasSize(1);
  }

  @Test
  void nonSqlTransactionManager_isRejectedOnlyInsideFencedMethods() {
    runner(jdbc, Calls.class, OtherManager.class)
        .run(context -> {
          Runnable transaction =
              () ->
                  new TransactionTemplate(context.getBean(OtherManager.class))
                      .executeWithoutResult(status -> {});
          assertThatThrownBy(() -> context.getBean(Calls.class).programmatic("k", transaction))
              .hasMessageContaining("OtherManager is not a JDBC or JPA");
          transaction.run();
        });
  }
}
