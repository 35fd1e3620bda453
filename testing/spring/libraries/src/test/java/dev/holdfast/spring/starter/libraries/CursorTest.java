package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.batch.core.configuration.support.MapJobRegistry;
import org.springframework.batch.core.job.JobExecution;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParameters;
import org.springframework.batch.core.launch.support.TaskExecutorJobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.repository.support.JdbcJobRepositoryFactoryBean;
import org.springframework.batch.core.step.Step;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.ItemWriter;
import org.springframework.batch.infrastructure.item.database.builder.JdbcCursorItemReaderBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.PlatformTransactionManager;

/** Queries that stay open for longer than the SQL store's session TTL, or than the fenced call. */
class CursorTest {

  private static final Duration TTL = Duration.ofSeconds(3);
  private static final int ROWS = 10;
  private static final String IDS = "SELECT id FROM account ORDER BY id";

  @Nested
  @Tag("full")
  class Postgresql extends Contract {
    Postgresql() {
      super(POSTGRESQL);
    }
  }

  @Nested
  @Tag("slow")
  class Mariadb extends InnoDbContract {
    Mariadb() {
      super(MARIADB);
    }
  }

  @Nested
  @Tag("full")
  class Mysql extends InnoDbContract {
    Mysql() {
      super(MYSQL);
    }

    @Test
    void stream_returnedFromTheMethod_hasEveryRow() throws Exception {
      JdbcTemplate streaming = new JdbcTemplate(jobs.source());
      // This driver streams only with this fetch size.
      streaming.setFetchSize(Integer.MIN_VALUE);

      try (Stream<Long> rows =
          jobs.fenced(() -> streaming.queryForStream(IDS, (row, index) -> row.getLong(1)))) {
        assertThat(rows.toList()).isEqualTo(ids);
      }
    }
  }

  static class Jobs {
    private final DataSource source;
    private final PlatformTransactionManager transactions;

    Jobs(DataSource source, PlatformTransactionManager transactions) {
      this.source = source;
      this.transactions = transactions;
    }

    public DataSource source() {
      return source;
    }

    @Locked(name = "job", fenced = true)
    public <T> T fenced(Callable<T> work) throws Exception {
      return work.call();
    }

    @Locked(name = "job", fenced = true)
    public JobExecution runBatch(ItemWriter<Long> writer) throws Exception {
      JdbcJobRepositoryFactoryBean factory = new JdbcJobRepositoryFactoryBean();
      factory.setDataSource(source);
      factory.setTransactionManager(transactions);
      factory.afterPropertiesSet();
      JobRepository repository = factory.getObject();
      Step step =
          new StepBuilder("credit", repository)
              .<Long, Long>chunk(1)
              .transactionManager(transactions)
              .reader(
                  new JdbcCursorItemReaderBuilder<Long>()
                      .name("accounts")
                      .dataSource(source)
                      .sql(IDS)
                      .rowMapper((row, index) -> row.getLong(1))
                      .build())
              .writer(writer)
              .build();
      TaskExecutorJobOperator operator = new TaskExecutorJobOperator();
      operator.setJobRepository(repository);
      operator.setJobRegistry(new MapJobRegistry());
      operator.afterPropertiesSet();
      return operator.start(
          new JobBuilder("interest", repository).start(step).build(), new JobParameters());
    }
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @ExtendWith(SuiteServers.Resolver.class)
  abstract static class Contract {
    private final DatabaseProgram program;
    private AccountDatabase database;
    private Deployment deployment;
    Jobs jobs;
    List<Long> ids;

    Contract(DatabaseProgram program) {
      this.program = program;
    }

    @BeforeAll
    void start(SuiteServers servers) {
      database = new AccountDatabase(servers.primary(program), "account");
      ids = Stream.generate(() -> database.openAccount(0)).limit(ROWS).toList();
      deployment = new Deployment(servers, database, Store.SQL);
      jobs =
          deployment.start(
              Jobs.class,
              "spring.datasource.url=" + database.url(),
              "holdfast.session.ttl=" + TTL.toSeconds() + "s");
    }

    @AfterAll
    void stop() {
      if (deployment != null) {
        deployment.close();
      }
    }

    @BeforeEach
    void emptyAccounts() {
      database.jdbc.update("UPDATE account SET balance = 0");
    }

    @Test
    void batchJob_longerThanTheTtl_completes() throws Exception {
      database.migrate("org/springframework/batch/core/schema-{vendor}.sql");

      JobExecution execution = jobs.runBatch(chunk -> chunk.forEach(this::creditSlowly));

      assertThat(execution.getAllFailureExceptions()).isEmpty();
      assertThat(database.jdbc.queryForList("SELECT STATUS FROM BATCH_JOB_EXECUTION", String.class))
          .containsExactly("COMPLETED");
      assertThat(ids).map(database::balance).containsOnly(1L);
    }

    @Test
    void queryWithAFetchSize_longerThanTheTtl_completes() throws Exception {
      JdbcTemplate fetching = new JdbcTemplate(jobs.source());
      fetching.setFetchSize(2);

      List<Long> seen =
          jobs.fenced(() ->
              fetching.query(
                  IDS,
                  (row, index) -> {
                    creditSlowly(row.getLong(1));
                    return row.getLong(1);
                  }));

      assertThat(seen).isEqualTo(ids);
      assertThat(ids).map(database::balance).containsOnly(1L);
    }

    /** One row takes far less than the TTL, and all rows take one and a half times as long. */
    private void creditSlowly(long id) {
      await().pollDelay(TTL.multipliedBy(3).dividedBy(2L * ROWS)).until(() -> true);
      new JdbcTemplate(jobs.source())
          .update("UPDATE account SET balance = balance + 1 WHERE id = ?", id);
    }
  }

  abstract static class InnoDbContract extends Contract {
    InnoDbContract(DatabaseProgram program) {
      super(program);
    }

    @Test
    void foundRows_withoutATransaction_countsThePrecedingQuery() throws Exception {
      long total =
          jobs.fenced(() -> {
            try (Connection connection = jobs.source().getConnection()) {
              JdbcTemplate jdbc =
                  new JdbcTemplate(new SingleConnectionDataSource(connection, true));
              assertThat(jdbc.queryForList("SELECT SQL_CALC_FOUND_ROWS id FROM account LIMIT 2"))
                  .hasSize(2);
              return jdbc.queryForObject("SELECT FOUND_ROWS()", Long.class);
            }
          });

      assertThat(total).isEqualTo(ROWS);
    }
  }
}
