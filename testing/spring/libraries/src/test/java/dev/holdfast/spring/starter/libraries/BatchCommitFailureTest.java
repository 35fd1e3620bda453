package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.PartialCommitException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.batch.core.job.JobExecution;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParameters;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.Step;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.ItemWriter;
import org.springframework.batch.infrastructure.item.support.ListItemReader;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** What each kind of step does if a lost lock fails the commit of its second chunk. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(SuiteServers.Resolver.class)
class BatchCommitFailureTest {

  private static final List<Long> ITEMS = LongStream.rangeClosed(1, 50).boxed().toList();
  private static final long LAST_OF_SECOND_CHUNK = 20;
  private static final Duration LEASE_TIME = Duration.ofSeconds(2);

  enum Builder {
    OLD,
    OLD_FAULT_TOLERANT,
    NEW,
    NEW_FAULT_TOLERANT
  }

  static class Locking {
    @Locked(name = "item", release = Release.AFTER_TRANSACTION)
    public void untilCommit(Runnable work) {
      work.run();
    }

    @Locked(name = "item", release = Release.AFTER_TRANSACTION, fenced = true)
    public void fencedUntilCommit(Runnable work) {
      work.run();
    }

    @Locked(name = "launcher", fenced = true)
    public <T> T fenced(Callable<T> work) throws Exception {
      return work.call();
    }
  }

  @Import(Locking.class)
  static class Jobs {
    @Autowired Locking locking;
    @Autowired HoldfastTemplate holdfast;
    @Autowired LockClient client;
    @Autowired JobOperator operator;
    @Autowired JobRepository repository;
    @Autowired PlatformTransactionManager transactions;
    @Autowired JdbcTemplate jdbc;

    JobExecution run(Builder builder, Consumer<Long> work) throws JobExecutionException {
      Step step = step(builder, chunk -> chunk.forEach(work));
      return operator.start(
          new JobBuilder(UUID.randomUUID().toString(), repository).start(step).build(),
          new JobParameters());
    }

    @SuppressWarnings("removal") // Batch 5's builder is what this test is about.
    private Step step(Builder builder, ItemWriter<Long> writer) {
      StepBuilder step = new StepBuilder("store", repository);
      var reader = new ListItemReader<>(ITEMS);
      if (builder == Builder.OLD || builder == Builder.OLD_FAULT_TOLERANT) {
        var old = step.<Long, Long>chunk(10, transactions).reader(reader).writer(writer);
        return builder == Builder.OLD ? old.build() : old.faultTolerant().build();
      }
      var current =
          step.<Long, Long>chunk(10).transactionManager(transactions).reader(reader).writer(writer);
      return builder == Builder.NEW ? current.build() : current.faultTolerant().build();
    }
  }

  private AccountDatabase database;
  private Deployment deployment;
  private Jobs jobs;

  @BeforeAll
  void start(SuiteServers servers) {
    database = new AccountDatabase(servers.primary(POSTGRESQL), "account");
    database.migrate("org/springframework/batch/core/schema-{vendor}.sql");
    deployment = new Deployment(servers, database, Store.REDIS).autoConfiguring("batch");
    jobs =
        deployment.start(
            Jobs.class,
            "spring.datasource.url=" + database.url(),
            "logging.level.org.springframework=off");
  }

  @AfterAll
  void stop() {
    if (deployment != null) {
      deployment.close();
    }
  }

  @BeforeEach
  void deleteItems() {
    database.jdbc.update("DELETE FROM account");
  }

  @ParameterizedTest
  @CsvSource({
    "OLD, false, FAILED, 10",
    "OLD, true, FAILED, 10",
    "OLD_FAULT_TOLERANT, false, COMPLETED, 40",
    "OLD_FAULT_TOLERANT, true, COMPLETED, 40",
    "NEW, false, FAILED, 10",
    "NEW, true, FAILED, 10",
    "NEW_FAULT_TOLERANT, false, FAILED, 10",
    "NEW_FAULT_TOLERANT, true, FAILED, 10"
  })
  void lossOfAWritersLock_isSwallowedOnlyByTheOldFaultTolerantStep(
      Builder builder, boolean fenced, String status, int stored) throws Exception {
    Consumer<Runnable> lock = fenced ? jobs.locking::fencedUntilCommit : jobs.locking::untilCommit;

    jobs.run(
        builder,
        item ->
            lock.accept(() -> {
              store(item);
              if (item == LAST_OF_SECOND_CHUNK) {
                revokeBeforeCommit(Locks.currentLease().orElseThrow());
              }
            }));

    assertThat(storedStatus() + " " + storedItems()).isEqualTo(status + " " + stored);
  }

  @Test
  void chunkThatOutlastsItsWritersLeaseTimes_storesEveryItem() throws Exception {
    jobs.run(
        Builder.OLD_FAULT_TOLERANT,
        item -> {
          storeUnderLock(item);
          if (item == LAST_OF_SECOND_CHUNK) {
            // A later lease of the same length shows when the chunk's leases would have ended.
            DistributedLock marker = jobs.client.lock("marker").leaseTime(LEASE_TIME);
            Lease lease = marker.acquireAsync(LEASE_TIME).join();
            Deployment.eventually().until(() -> !lease.isHeld());
          }
        });

    assertThat(storedStatus() + " " + storedItems()).isEqualTo("COMPLETED 50");
  }

  private void storeUnderLock(long item) {
    HoldfastLock lock = jobs.holdfast.getLock("item:" + item);
    lock.lock(LEASE_TIME.toSeconds(), SECONDS);
    try {
      store(item);
    } finally {
      lock.unlock();
    }
  }

  @ParameterizedTest
  @EnumSource
  void lossOfTheFencedLaunchersLock_neverCompletesTheJob(Builder builder) {
    Consumer<Long> work =
        item -> {
          store(item);
          if (item == LAST_OF_SECOND_CHUNK) {
            deployment.revokeCurrentLease();
          }
        };

    assertThatThrownBy(() -> jobs.locking.fenced(() -> jobs.run(builder, work)))
        .isInstanceOf(PartialCommitException.class);

    assertThat(storedStatus()).isEqualTo("STARTED");
    assertThat(storedItems()).isEqualTo(10);
  }

  /** After an earlier loss, the fence would already reject Batch's own update of the step. */
  private void revokeBeforeCommit(Lease lease) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            deployment.revoke(lease);
          }
        });
  }

  private void store(long item) {
    jobs.jdbc.update("INSERT INTO account VALUES (?, 0)", item);
  }

  private int storedItems() {
    return database.jdbc.queryForObject("SELECT count(*) FROM account", Integer.class);
  }

  private String storedStatus() {
    return database.jdbc.queryForObject(
        "SELECT STATUS FROM BATCH_JOB_EXECUTION ORDER BY JOB_EXECUTION_ID DESC LIMIT 1",
        String.class);
  }
}
