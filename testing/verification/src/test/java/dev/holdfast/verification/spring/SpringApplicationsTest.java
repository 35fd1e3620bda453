package dev.holdfast.verification.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Runs Spring applications with services, jobs and listeners, and checks the rows that they store.
 */
@Tag("slow")
class SpringApplicationsTest {

  /** An application, and the invoices that it should store. */
  enum Program {
    TRANSACTIONAL_SERVICE(SpringApplications.FailingService.class, 1, 2, 4, 5),
    FENCED_SERVICE(SpringApplications.FencedService.class, 1, 2, 4, 5),
    TEMPLATE_SERVICE(SpringApplications.TemplateService.class, 1, 2, 4, 5),
    EXEMPT_SERVICE(SpringApplications.ExemptService.class, 1, 2, 3, 4, 5),
    READ_ONLY_JOB(SpringApplications.ReadOnlyJob.class, 1, 2, 3, 4, 5),
    JOB_WITH_FAILING_ITEM(SpringApplications.FailingJob.class, 1, 2, 4, 5),
    LOCKED_JOB(SpringApplications.LockedJob.class, 1),
    LOCKED_AND_UNLOCKED_JOBS(SpringApplications.MixedJobs.class, 1, 2, 3, 4, 5, 6),
    HANDLER_BY_CLASS(SpringApplications.HandlerByClass.class, 1, 2, 3, 4, 5),
    HANDLER_BY_TARGET_CLASS(SpringApplications.HandlerByTargetClass.class, 1, 2, 3, 4, 5),
    NULL_BEAN_NAME(SpringApplications.JobFactory.class, 1),
    UNLOCKED_JOB_BESIDE_ASYNC(SpringApplications.JobWithAsyncMethod.class, 1),
    UNLOCKED_EVENT_LISTENER(SpringApplications.EventListener.class, 1);

    private final Class<?> bean;

    @SuppressWarnings("ImmutableEnumChecker") // Never changed.
    private final int[] ids;

    Program(Class<?> bean, int... ids) {
      this.bean = bean;
      this.ids = ids;
    }

    List<Row> correctRows() {
      boolean locked = this != UNLOCKED_JOB_BESIDE_ASYNC && this != UNLOCKED_EVENT_LISTENER;
      return Arrays.stream(ids).mapToObj(id -> new Row(id, locked, true)).toList();
    }
  }

  record Row(int id, boolean locked, boolean transactional) {}

  /** The programs are correct, so strict mode must accept them. */
  private static Map<String, Object> properties(boolean strict) {
    return Map.of(
        "holdfast.spring.strict",
        strict,
        "holdfast.spring.strict-exempt",
        "ExemptService.billFirst");
  }

  private static DatabaseServer server;

  @BeforeAll
  static void start() {
    server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /** Boot proxies classes by default, and plain Spring proxies interfaces. */
  static Stream<Arguments> programs() {
    return (Depth.isFull() ? Stream.of(true, false) : Stream.of(true))
        .flatMap(classes ->
            Stream.of(Program.values())
                .flatMap(it ->
                    Stream.of(Arguments.of(it, classes, false), Arguments.of(it, classes, true))));
  }

  @ParameterizedTest(name = "{0}, class proxies: {1}, strict: {2}")
  @MethodSource("programs")
  void application_storesItsRowsUnderTheLock(Program program, boolean proxyClasses, boolean strict)
      throws SQLException {
    String schema = "s" + UUID.randomUUID().toString().replace("-", "");
    String url = server.jdbcUrl() + "&currentSchema=" + schema;
    String store =
        program == Program.FENCED_SERVICE
            ? url + "&createTables=true&ttl=10m&timeout=30s&connectTimeout=1m"
            : "memory://" + schema;
    try (var database = new SingleConnectionDataSource(url, /* suppressClose= */ true)) {
      JdbcTemplate jdbc = new JdbcTemplate(database);
      jdbc.execute("CREATE SCHEMA " + schema);
      jdbc.execute("CREATE TABLE invoice (id INT, locked BOOLEAN, transactional BOOLEAN)");

      SpringApplications.run(program.bean, proxyClasses, url, store, properties(strict));

      List<Row> rows =
          jdbc.query(
              "SELECT * FROM invoice ORDER BY id",
              (row, index) -> new Row(row.getInt(1), row.getBoolean(2), row.getBoolean(3)));
      assertThat(rows).isEqualTo(program.correctRows());
    }
  }
}
