package dev.holdfast.spring.starter.jdbc;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.DatabaseProgram;
import jakarta.annotation.PreDestroy;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.DependsOn;
import org.springframework.core.task.TaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Work that Spring waits for at shutdown gets its locks, and all of its rows are written. */
@Tag("slow")
class LateWorkTest {

  private static final int CALLS = 5;

  private final UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);

  static class Ledger {
    private final JdbcTemplate jdbc;

    Ledger(DataSource source) {
      jdbc = new JdbcTemplate(source);
      jdbc.execute("CREATE TABLE entry (id int)");
    }

    @Locked("ledger")
    public void add(int id) {
      jdbc.update("INSERT INTO entry VALUES (?)", id);
    }
  }

  private static void addAll(Ledger ledger) {
    for (int id = 0; id < CALLS; id++) {
      ledger.add(id);
    }
  }

  @EnableScheduling
  static class Scheduling {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void schedulerThatAwaitsTermination(boolean virtualThreads) {
    assertJobCompletes(
        awaitingTermination("scheduling", virtualThreads).withBean(Scheduling.class),
        (context, job) -> {
          var _ = context.getBean(TaskScheduler.class).schedule(job, Instant.now());
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void executorThatAwaitsTermination(boolean virtualThreads) {
    assertJobCompletes(
        awaitingTermination("execution", virtualThreads),
        (context, job) ->
            context.getBean("applicationTaskExecutor", TaskExecutor.class).execute(job));
  }

  private ApplicationContextRunner awaitingTermination(String kind, boolean virtualThreads) {
    return runner()
        .withConfiguration(
            AutoConfigurations.of(
                TaskExecutionAutoConfiguration.class, TaskSchedulingAutoConfiguration.class))
        .withPropertyValues(
            "spring.threads.virtual.enabled=" + virtualThreads,
            "spring.task." + kind + ".shutdown.await-termination=true",
            "spring.task." + kind + ".shutdown.await-termination-period=1m");
  }

  /** Has no dependency on the locked bean, and is older than the client. */
  @DependsOn("dataSource")
  static class OwnPool {
    final ExecutorService threads = Executors.newSingleThreadExecutor();

    @PreDestroy
    void drain() throws InterruptedException {
      threads.shutdown();
      threads.awaitTermination(60, SECONDS);
    }
  }

  @Test
  void poolThatAPreDestroyMethodAwaits() {
    assertJobCompletes(
        runner().withBean(OwnPool.class),
        (context, job) -> context.getBean(OwnPool.class).threads.execute(job));
  }

  record Flusher(Ledger ledger) implements DisposableBean {
    @Override
    public void destroy() {
      addAll(ledger);
    }
  }

  @Test
  void destroyMethod_thatMakesTheFirstCall() {
    runner().withBean(Flusher.class).run(context -> assertThat(context).hasNotFailed());
    assertAllRowsWritten();
  }

  record Stopper(Ledger ledger) implements Lifecycle {
    @Override
    public void start() {}

    @Override
    public void stop() {
      addAll(ledger);
    }

    @Override
    public boolean isRunning() {
      return true;
    }
  }

  @Test
  void lifecycleBean_thatStopsLate() {
    runner().withBean(Stopper.class).run(context -> assertThat(context).hasNotFailed());
    assertAllRowsWritten();
  }

  private ApplicationContextRunner runner() {
    return SqlContexts.runner(database).withBean(Ledger.class);
  }

  /** The job makes its calls once the closing thread waits for it in a destroy method. */
  private void assertJobCompletes(
      ApplicationContextRunner runner, BiConsumer<ApplicationContext, Runnable> submit) {
    Thread closer = Thread.currentThread();
    runner.run(context -> {
      Ledger ledger = context.getBean(Ledger.class);
      var started = new CountDownLatch(1);
      submit.accept(
          context,
          () -> {
            started.countDown();
            await().atMost(60, SECONDS).until(() -> isAwaitingTasks(closer));
            addAll(ledger);
          });
      started.await();
    });
    assertAllRowsWritten();
  }

  private static boolean isAwaitingTasks(Thread closer) {
    return closer.getState() == Thread.State.TIMED_WAITING
        && Stream.of(closer.getStackTrace())
            .map(frame -> frame.getClassName() + "." + frame.getMethodName())
            .anyMatch(it -> it.matches(".*(OwnPool.drain|Support.destroy|TaskExecutor.close)"));
  }

  private void assertAllRowsWritten() {
    JdbcTemplate admin = database.admin();
    assertThat(admin.queryForList("SELECT id FROM " + database.name() + ".entry")).hasSize(CALLS);
    assertThat(
            admin.queryForList(
                "SELECT id FROM " + database.name() + ".holdfast_session WHERE id < 'p'"))
        .isEmpty();
  }
}
