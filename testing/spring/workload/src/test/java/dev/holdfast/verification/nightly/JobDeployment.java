package dev.holdfast.verification.nightly;

import dev.holdfast.LockClient;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Redis, a database and three processes, with the tables and settings that the manual prints. */
final class JobDeployment implements AutoCloseable {

  static final ManualPage PAGE = ManualPage.read("docs/nightly-jobs.md");

  /** Shorter than the default, because most faults last for a TTL. */
  private static final Duration TTL = Duration.ofSeconds(5);

  /** As far apart as possible, to show that the JVM's zone does not matter. */
  private static final List<String> ZONES =
      List.of("Pacific/Kiritimati", "UTC", "Pacific/Pago_Pago");

  final List<JobInstance> instances = new ArrayList<>();
  final RedisServer redis;
  final JdbcTemplate jdbc;
  private final DatabaseServer database;

  JobDeployment(DatabaseProgram program) {
    Prerequisites.assume(program.isAvailable(), "No " + program + "; dev/test --ci installs it");
    redis = RedisServer.start();
    database = DatabaseServer.start(program);
    jdbc = new JdbcTemplate(new DriverManagerDataSource(database.jdbcUrl()));
  }

  void start(Path folder) throws IOException, InterruptedException {
    jdbc.batchUpdate(PAGE.find("(?s)```text\n(CREATE TABLE.*?);\n```").split(";", -1));
    jdbc.execute("CREATE TABLE report (method VARCHAR(50))");
    String yaml = PAGE.find("(?s)```yaml\n(holdfast:.*?)```");
    Path settings =
        Files.writeString(
            folder.resolve("application.yml"), yaml.replace("redis://localhost:6379", redis.uri()));
    for (String zone : ZONES) {
      ChildJvm jvm =
          ChildJvm.of(
              JobApplication.class,
              "--spring.config.location=" + settings.toUri(),
              "--spring.datasource.url=" + database.jdbcUrl(),
              "--spring.main.web-application-type=none",
              "--spring.autoconfigure.exclude="
                  + "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
              "--spring.data.jpa.repositories.enabled=false",
              "--logging.pattern.console=%level %logger %msg%n",
              "--holdfast.spring.strict=true",
              "--holdfast.session.ttl=" + TTL,
              "--holdfast.redis.longest-ttl=" + TTL,
              "--billing.poll-interval=PT0.05S");
      instances.add(new JobInstance(jvm.options("-Xmx128m", "-Duser.timezone=" + zone)));
    }
    awaitGrants();
    JobInstance.awaitPolls(instances);
  }

  /** Waits for the end of the pause that follows a start of Redis. */
  void awaitGrants() throws InterruptedException {
    try (LockClient client = connect()) {
      client.lock("probe").tryAcquire(JobInstance.TIMEOUT).orElseThrow().close();
    }
  }

  LockClient connect() {
    return LockClient.builder(redis.uri() + "?longestTtl=" + TTL.toSeconds() + "s")
        .sessionTtl(TTL)
        .connect();
  }

  /** The number of completed runs of a method of {@link CronReports}. */
  int reports(String method) {
    return jdbc.queryForList("SELECT * FROM report WHERE method = ?", method).size();
  }

  @Override
  public void close() {
    try (redis;
        database) {
      instances.forEach(JobInstance::close);
    }
  }
}
