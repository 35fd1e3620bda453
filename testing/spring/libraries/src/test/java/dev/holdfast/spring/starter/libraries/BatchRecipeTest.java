package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.spring.starter.libraries.InvoiceApplication.inSecondChunk;
import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.libraries.Deployment.Failures;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.batch.core.job.AbstractJob;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.RunIdIncrementer;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.core.step.tasklet.Tasklet;
import org.springframework.batch.infrastructure.repeat.RepeatStatus;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Bean;

/** Runs {@link InvoiceLauncher} and {@link InvoiceJob}, and judges them by the stored rows. */
class BatchRecipeTest {

  private static final List<Long> SALES = LongStream.rangeClosed(1, 25).boxed().toList();

  /** Gives the recipe's job an incrementer. */
  static class IncrementedJob extends InvoiceApplication {
    @Bean
    static BeanPostProcessor incrementer() {
      return new BeanPostProcessor() {
        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
          if (bean instanceof AbstractJob job) {
            job.setJobParametersIncrementer(new RunIdIncrementer());
          }
          return bean;
        }
      };
    }
  }

  /** Has a second job, which the launcher does not start. */
  static class OtherIncrementedJob extends InvoiceApplication {
    @Bean(defaultCandidate = false)
    static Job cleanup(JobRepository repository) {
      Tasklet nothing = (contribution, context) -> RepeatStatus.FINISHED;
      return new JobBuilder("cleanup", repository)
          .incrementer(new RunIdIncrementer())
          .start(new StepBuilder("clean", repository).tasklet(nothing).build())
          .build();
    }
  }

  @Nested
  @Tag("slow")
  class Postgresql extends Contract {
    Postgresql() {
      super(POSTGRESQL, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class Mariadb extends Contract {
    Mariadb() {
      super(MARIADB, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class Mysql extends Contract {
    Mysql() {
      super(MYSQL, Store.REDIS);
    }
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @ExtendWith(SuiteServers.Resolver.class)
  abstract static class Contract {
    private final DatabaseProgram program;
    private final Store store;
    private AccountDatabase database;
    private Deployment deployment;
    private String[] properties;
    private InvoiceApplication first;
    private InvoiceApplication second;
    private LocalDate day = LocalDate.of(2027, 1, 1);
    private long earlierExecutions;

    Contract(DatabaseProgram program, Store store) {
      this.program = program;
      this.store = store;
    }

    @BeforeAll
    void start(SuiteServers servers) {
      database = new AccountDatabase(servers.primary(program));
      database.migrate("org/springframework/batch/core/schema-{vendor}.sql");
      database.jdbc.execute("CREATE TABLE sale (id BIGINT PRIMARY KEY, sold_on DATE, billed BOOL)");
      // No unique key, so that a repeated item shows.
      database.jdbc.execute("CREATE TABLE sale_invoice (sale BIGINT)");
      deployment = new Deployment(servers, database, store).autoConfiguring("batch");
      properties =
          new String[] {
            "spring.datasource.url=" + database.url(),
            "spring.batch.job.enabled=false",
            "logging.level.org.springframework=off"
          };
      first = deployment.start(InvoiceApplication.class, properties);
      second = deployment.start(InvoiceApplication.class, properties);
    }

    @AfterAll
    void stop() {
      if (deployment != null) {
        deployment.close();
      }
    }

    @BeforeEach
    void newDay() {
      day = day.plusDays(1);
      database.jdbc.update("DELETE FROM sale");
      database.jdbc.update("DELETE FROM sale_invoice");
      database.jdbc.update(
          "INSERT INTO sale VALUES "
              + String.join(
                  ", ", SALES.stream().map(id -> "(%d, '%s', FALSE)".formatted(id, day)).toList()));
      earlierExecutions =
          database.jdbc.queryForObject(
              "SELECT COALESCE(MAX(JOB_EXECUTION_ID), 0) FROM BATCH_JOB_EXECUTION", Long.class);
    }

    @Test
    void launch_afterARevocation_finishesTheJob() {
      loseLockInSecondChunk();
      assertThat(invoices()).hasSize(10);
      assertThat(executions()).containsExactly("STARTED");

      second.launch(day);

      assertThat(invoices()).isEqualTo(SALES);
      assertThat(executions()).containsExactly("FAILED", "COMPLETED");
    }

    @Test
    void launch_afterAKill_finishesTheJob() {
      String[] settings = deployment.settings(properties);
      ChildJvm jvm =
          ChildJvm.of(InvoiceApplication.class, settings)
              .options("-Dday=" + day, "-Dholdfast.session.ttl=4s");
      try (LineProcess launcher = jvm.start()) {
        launcher.await("in the second chunk", Duration.ofSeconds(90));
        launcher.kill();
      }
      assertThat(invoices()).hasSize(10);

      eventually()
          .untilAsserted(() -> {
            second.launch(day);
            assertThat(executions()).containsExactly("FAILED", "COMPLETED");
          });
      assertThat(invoices()).isEqualTo(SALES);
    }

    @Test
    void staleLauncher_afterItsSuccessorHasFinished_commitsNothing() throws Exception {
      AtomicReference<List<?>> finished = new AtomicReference<>();

      // Between two chunks, the stale launcher locks no row, so its successor can finish.
      Failures failures =
          deployment.overtake(
              pause -> first.launchAndRunAfterFirstChunk(day, pause),
              () -> {
                second.launch(day);
                finished.set(allRows());
              });

      assertThat(failures.successor()).isNull();
      assertThat(failures.holder()).isInstanceOf(PartialCommitException.class);
      assertThat(allRows()).isEqualTo(finished.get());
      assertThat(invoices()).isEqualTo(SALES);
      assertThat(executions()).containsExactly("FAILED", "COMPLETED");
    }

    @Test
    void launch_whileTheFirstIsHealthy_recoversNothing() {
      AtomicReference<List<String>> meanwhile = new AtomicReference<>();

      first.launch(
          day,
          inSecondChunk(() -> {
            deployment.concurrently(1, _ -> second.launch(day));
            meanwhile.set(executions());
          }));

      assertThat(meanwhile.get()).containsExactly("STARTED");
      assertThat(executions()).containsExactly("COMPLETED");
      assertThat(invoices()).isEqualTo(SALES);
    }

    @Test
    void launch_afterCompletion_changesNothing() {
      first.launch(day);
      List<?> completed = allRows();

      second.launch(day);

      assertThat(allRows()).isEqualTo(completed);
      assertThat(invoices()).isEqualTo(SALES);
    }

    @Test
    void jobWithAnIncrementer_isRefusedAtStartup() {
      assertThatThrownBy(() -> deployment.start(IncrementedJob.class, properties))
          .rootCause()
          .hasMessageContainingAll("Remove the incrementer", "'invoices'", "ignores the parameter");
      assertThat(executions()).isEmpty();
    }

    @Test
    void launch_besideAnotherJobWithAnIncrementer_billsTheDayOnce() {
      InvoiceApplication application = deployment.start(OtherIncrementedJob.class, properties);

      application.launch(day);
      application.launch(day);

      assertThat(invoices()).isEqualTo(SALES);
      assertThat(executions()).containsExactly("COMPLETED");
    }

    @Test
    void launch_afterALossBeforeAnyCommit_finishesTheJob() throws Exception {
      loseLockBeforeEachCommit(() -> {});
    }

    @Test
    @Tag("full")
    void launch_afterASecondLossBeforeAnyCommitOfTheRestart_finishesTheJob() throws Exception {
      loseLockBeforeEachCommit(this::loseLockInSecondChunk);
    }

    /** The launcher is not notified of its loss, so only the database can reject it. */
    private void loseLockBeforeEachCommit(Runnable history) throws InterruptedException {
      AtomicInteger total = new AtomicInteger();
      history.run();
      first.launch(day, total::incrementAndGet);
      assertThat(total).hasValueGreaterThan(10);

      for (int commit = 1; commit <= total.get(); commit++) {
        newDay();
        history.run();
        AtomicInteger left = new AtomicInteger(commit);
        Consumer<Runnable> holder =
            pause ->
                first.launch(
                    day,
                    () -> {
                      if (left.decrementAndGet() == 0) {
                        pause.run();
                      }
                    });

        Failures failures = deployment.overtake(holder, () -> second.launch(day));

        assertThat(failures.successor()).as("commit %d", commit).isNull();
        assertThat(invoices()).as("commit %d", commit).isEqualTo(SALES);
        assertThat(executions())
            .as("commit %d", commit)
            .endsWith("COMPLETED")
            .containsOnlyOnce("COMPLETED")
            .isSubsetOf("FAILED", "COMPLETED");
      }
    }

    private void loseLockInSecondChunk() {
      assertThatThrownBy(() -> first.launch(day, inSecondChunk(deployment::revokeCurrentLease)))
          .isInstanceOf(PartialCommitException.class);
    }

    private List<Long> invoices() {
      return database.jdbc.queryForList("SELECT sale FROM sale_invoice ORDER BY sale", Long.class);
    }

    private List<String> executions() {
      return database.jdbc.queryForList(
          "SELECT STATUS FROM BATCH_JOB_EXECUTION WHERE JOB_EXECUTION_ID > ? ORDER BY JOB_EXECUTION_ID",
          String.class,
          earlierExecutions);
    }

    private List<Map<String, Object>> allRows() {
      return Stream.of(
              "sale",
              "sale_invoice",
              "BATCH_JOB_EXECUTION",
              "BATCH_JOB_EXECUTION_CONTEXT",
              "BATCH_STEP_EXECUTION",
              "BATCH_STEP_EXECUTION_CONTEXT")
          .flatMap(it -> database.jdbc.queryForList("SELECT * FROM " + it + " ORDER BY 1").stream())
          .toList();
    }
  }
}
