package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.starter.libraries.Deployment.Failures;
import dev.holdfast.testing.LogCapture;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobDataMap;
import org.quartz.JobDetail;
import org.quartz.JobExecutionContext;
import org.quartz.JobExecutionException;
import org.quartz.Scheduler;
import org.quartz.SchedulerException;
import org.quartz.TriggerBuilder;
import org.quartz.impl.matchers.KeyMatcher;
import org.quartz.listeners.JobListenerSupport;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.scheduling.quartz.QuartzJobBean;
import org.springframework.transaction.annotation.Transactional;

/** Boot creates a Quartz job for each run, so no bean definition shows its locked methods. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
class QuartzTest {

  public static class PlainJob implements Job {
    @Override
    @Locked(name = "job", fenced = true)
    @Transactional
    public void execute(JobExecutionContext context) {
      work(context);
    }
  }

  public static class SpringJob extends QuartzJobBean {
    @Override
    @Locked(name = "job", fenced = true)
    protected void executeInternal(JobExecutionContext context) {
      work(context);
    }
  }

  @Locked(name = "job", fenced = true)
  public static class AnnotatedSpringJob extends QuartzJobBean {
    @Override
    protected void executeInternal(JobExecutionContext context) {
      work(context);
    }
  }

  public static class SelfCallingJob implements Job {
    @Override
    public void execute(JobExecutionContext context) {
      bill(context);
    }

    @Locked(name = "job", fenced = true)
    public void bill(JobExecutionContext context) {
      work(context);
    }
  }

  private static void work(JobExecutionContext context) {
    ((Runnable) context.getMergedJobDataMap().get("work")).run();
  }

  static class Instance {
    @Autowired Scheduler scheduler;
    @Autowired DataSource source;
    @Autowired JdbcTemplate jdbc;

    /** Has Quartz run the job, and throws what that has thrown. */
    void fire(Class<? extends Job> type, Runnable work) {
      JobDetail job =
          JobBuilder.newJob(type).setJobData(new JobDataMap(Map.of("work", work))).build();
      CompletableFuture<Throwable> failure = new CompletableFuture<>();
      JobListenerSupport listener =
          new JobListenerSupport() {
            @Override
            public String getName() {
              return job.getKey().toString();
            }

            @Override
            public void jobWasExecuted(JobExecutionContext context, JobExecutionException thrown) {
              // Quartz wraps it twice.
              failure.complete(thrown == null ? null : thrown.getCause().getCause());
            }
          };
      try {
        scheduler.getListenerManager().addJobListener(listener, KeyMatcher.keyEquals(job.getKey()));
        scheduler.scheduleJob(job, TriggerBuilder.newTrigger().build());
      } catch (SchedulerException refused) {
        throw new IllegalStateException(refused);
      }
      eventually().until(failure::isDone);
      if (failure.join() != null) {
        throw (RuntimeException) failure.join();
      }
    }

    void insert(long id) {
      jdbc.update("INSERT INTO account VALUES (?, 0)", id);
    }

    void insertDirectly(long id) {
      try (Connection connection = source.getConnection()) {
        new JdbcTemplate(new SingleConnectionDataSource(connection, true))
            .update("INSERT INTO account VALUES (?, 0)", id);
      } catch (SQLException failure) {
        throw new IllegalStateException(failure);
      }
    }
  }

  @RegisterExtension
  final LogCapture warnings = LogCapture.warningsInEachTest("dev.holdfast.spring");

  private AccountDatabase database;
  private Deployment deployment;

  @BeforeEach
  void createDatabase(SuiteServers servers) {
    database = new AccountDatabase(servers.primary(POSTGRESQL), "account");
    deployment = new Deployment(servers, database, Store.REDIS).autoConfiguring("quartz");
  }

  @AfterEach
  void stop() {
    if (deployment != null) {
      deployment.close();
    }
  }

  @Test
  void fencedJob_isFencedOnAnyConnection() throws Exception {
    Instance first = start("holdfast.spring.strict=true");
    Instance second = start("holdfast.spring.strict=true");

    assertRejectsStaleHolder(PlainJob.class, first, second, Instance::insertDirectly);
    // The final execute runs on the class-based proxy, which therefore sees executeInternal.
    assertRejectsStaleHolder(SpringJob.class, first, second, Instance::insertDirectly);

    assertThat(warnings.messages()).noneMatch(it -> it.contains("proxy") || it.contains("no lock"));
  }

  @Test
  void jobThatTakesNoLock_isReportedOnce() {
    Instance instance = start();

    for (int run = 0; run < 2; run++) {
      assertThat(holdsLock(instance, AnnotatedSpringJob.class)).isFalse();
      assertThat(holdsLock(instance, SelfCallingJob.class)).isFalse();
    }

    assertThat(warnings.messages())
        .satisfiesExactly(
            it -> assertThat(it).contains("AnnotatedSpringJob.execute(", "final", "no lock"),
            it -> assertThat(it).contains("SelfCallingJob, execute calls bill", "no lock"));
  }

  @Test
  void executeInternal_behindAnInterfaceProxy_isReported() {
    Instance instance = start("spring.aop.proxy-target-class=false");

    assertThat(holdsLock(instance, SpringJob.class)).isFalse();
    assertThat(holdsLock(instance, AnnotatedSpringJob.class)).isTrue();
    assertThat(holdsLock(instance, PlainJob.class)).isTrue();

    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .contains("$SpringJob, execute calls executeInternal", "no lock");
  }

  private boolean holdsLock(Instance instance, Class<? extends Job> type) {
    AtomicBoolean held = new AtomicBoolean();
    instance.fire(
        type,
        () -> {
          held.set(Locks.currentLease().isPresent());
          instance.jdbc.update("DELETE FROM account");
        });
    return held.get();
  }

  private void assertRejectsStaleHolder(
      Class<? extends Job> type, Instance first, Instance second, ObjLongConsumer<Instance> insert)
      throws InterruptedException {
    database.jdbc.update("DELETE FROM account");
    first.fire(type, () -> insert.accept(first, 1));

    Failures failures =
        deployment.overtake(
            pause ->
                first.fire(
                    type,
                    () -> {
                      pause.run();
                      insert.accept(first, 2);
                    }),
            () -> second.fire(type, () -> insert.accept(second, 3)));

    assertThat(failures.successor()).isNull();
    assertThat(failures.holder()).isInstanceOf(FencedRollbackException.class);
    assertThat(database.jdbc.queryForList("SELECT id FROM account ORDER BY id", Long.class))
        .containsExactly(1L, 3L);
  }

  private Instance start(String... properties) {
    Stream<String> common =
        Stream.of(
            "spring.datasource.url=" + database.url(),
            "spring.quartz.scheduler-name=" + UUID.randomUUID(),
            "logging.level.org.quartz=off",
            "logging.level.dev.holdfast.spring=warn");
    return deployment.start(
        Instance.class, Stream.concat(common, Stream.of(properties)).toArray(String[]::new));
  }
}
