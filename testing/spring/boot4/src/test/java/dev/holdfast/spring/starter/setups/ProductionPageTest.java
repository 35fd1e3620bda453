package dev.holdfast.spring.starter.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.ProductionRedis;
import dev.holdfast.testing.server.RedisVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.PropertyPlaceholderHelper;

/** Runs an application with the YAML, the servers and the grants of the production page. */
@Tag("slow")
@Timeout(300)
class ProductionPageTest {
  private static final ManualPage PAGE = ManualPage.read("docs/production.md");
  private static final ManualPage PRUNING = ManualPage.read("docs/operating/pruning.md");
  private static final String SQL_STORE = "Locks in MySQL instead of Redis";

  private static DatabaseServer mysql;
  private static JdbcTemplate admin;

  @TempDir Path folder;

  @EnableAutoConfiguration
  @Import(Sales.class)
  static class Application {}

  @EnableScheduling
  @Import(GuardPruning.class)
  static class Scheduling {}

  static class Sales {
    private final JdbcTemplate jdbc;

    Sales(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @Locked(name = "sales", fenced = true, waitFor = "2m")
    @Transactional
    public void sell() {
      jdbc.update("INSERT INTO sale VALUES ()");
    }
  }

  @BeforeAll
  static void startMysql() {
    assumeTrue(DatabaseProgram.MYSQL.isAvailable(), "No MySQL; dev/test --ci installs it");
    mysql = DatabaseServer.startDurable(DatabaseProgram.MYSQL);
    admin =
        new JdbcTemplate(new DriverManagerDataSource(mysql.jdbcUrl() + "&allowMultiQueries=true"));
  }

  @AfterAll
  static void stopMysql() {
    if (mysql != null) {
      mysql.close();
    }
  }

  @BeforeEach
  void createDatabaseAndUsers() {
    admin.execute("DROP DATABASE IF EXISTS shop; DROP USER IF EXISTS shop, shop_migration");
    admin.execute(
        new PropertyPlaceholderHelper("${", "}")
            .replacePlaceholders(PAGE.block("MySQL"), ManualPage::password));
  }

  @Test
  void withRedis_fencedWriteCommits_andAStaleOneIsRejected() throws Exception {
    try (var redis = ProductionRedis.start(PAGE, folder, RedisVersion.DISTRIBUTION)) {
      try (var application = start(yamlFor(redis))) {
        Sales sales = application.getBean(Sales.class);
        sales.sell();
        admin.update("UPDATE shop.holdfast_guard SET token = ?", Long.MAX_VALUE);

        assertThatThrownBy(sales::sell).isInstanceOf(FencedRollbackException.class);
        assertThat(salesCount()).isEqualTo(1);
        assertThat(application.getBean(LockClient.class).storeWarnings()).isEmpty();
      }
      assertThat(redis.denials()).isEmpty();
    }
  }

  @Tag("full")
  @Test
  void withRedis_aLockSurvivesAFailover() throws Exception {
    try (var redis = ProductionRedis.start(PAGE, folder, RedisVersion.DISTRIBUTION);
        var application = start(yamlFor(redis))) {
      LockClient locks = application.getBean(LockClient.class);
      Sales sales = application.getBean(Sales.class);
      sales.sell();
      try (Lease lease = locks.lock("held").acquire()) {
        redis.crash(0);
        sales.sell();

        assertThat(lease.isHeld()).isTrue();
        assertThat(locks.lock("held").isLocked()).isTrue();
      }
      redis.startServer(0);

      redis.awaitReplica(0);

      assertThat(salesCount()).isEqualTo(2);
      assertThat(redis.denials()).isEmpty();
    }
  }

  @Test
  void withoutFlyway_thePropertyCreatesTheGuardTable_andPruningItsOwn() throws Exception {
    admin.execute(PAGE.find("`(GRANT CREATE .*?)`"));
    admin.execute(PRUNING.find("`(GRANT CREATE ON \\S+_seen .*?)`"));
    String yaml = yaml("The application", mysql.port());
    try (var application =
        start(
            yaml.substring(0, yaml.indexOf("  flyway:")),
            "--holdfast.url=memory:",
            "--" + PAGE.find("`(holdfast.jdbc.initialize-schema=.*?)`"))) {
      application.getBean(Sales.class).sell();
      new GuardPruning(application.getBean(DataSource.class)).prune();

      assertThat(salesCount()).isEqualTo(1);
      assertThat(admin.queryForList("SELECT token FROM shop.holdfast_guard_seen")).hasSize(1);
    }
  }

  @Test
  void pruning_needsOnlyItsMigration_andThePreviousVersionStillStarts() throws IOException {
    Path migrations = Files.createDirectory(folder.resolve("migrations"));
    Files.writeString(migrations.resolve("V1__shop.sql"), "CREATE TABLE product (id INT)");
    String yaml =
        yaml("The application", mysql.port())
            .replace("classpath:db/migration", "filesystem:" + migrations)
            .replaceFirst("(?s)\nholdfast:.*", "");
    String[] arguments = {
      "--holdfast.url=memory:", "--spring.main.sources=" + Scheduling.class.getName()
    };
    try (var application = start(yaml, arguments)) {
      application.getBean(Sales.class).sell();

      assertThatThrownBy(application.getBean(GuardPruning.class)::prune)
          .hasMessageContaining("CREATE TABLE IF NOT EXISTS holdfast_guard_seen");
    }

    admin.execute("DROP TABLE shop.sale");
    Path added =
        Files.writeString(
            migrations.resolve(PRUNING.find("(V2__\\w+.sql)")), PRUNING.block("The second table"));
    try (var application = start(yaml, arguments)) {
      Runnable job =
          application
              .getBean(ScheduledAnnotationBeanPostProcessor.class)
              .getScheduledTasks()
              .stream()
              .map(it -> it.getTask().getRunnable())
              .findFirst()
              .orElseThrow();
      job.run();
      assertThat(admin.update("UPDATE shop.holdfast_guard_seen SET seen_at = seen_at - 8 * 86400"))
          .isOne();
      job.run();

      assertThat(admin.queryForList("SELECT token FROM shop.holdfast_guard")).isEmpty();
      application.getBean(Sales.class).sell();
      assertThat(salesCount()).isEqualTo(1);
    }

    admin.execute("DROP TABLE shop.sale");
    Files.delete(added);
    try (var application = start(yaml, "--holdfast.url=memory:")) {
      application.getBean(Sales.class).sell();
      assertThat(salesCount()).isEqualTo(1);
    }
  }

  @Test
  void withLocksInMysql_fencedWriteNeedsOnlyTheLockTables() throws IOException {
    try (var application = start(yaml(SQL_STORE, mysql.port()))) {
      application.getBean(Sales.class).sell();

      assertThat(salesCount()).isEqualTo(1);
      assertThat(admin.queryForList("SHOW TABLES FROM shop LIKE 'holdfast%'", String.class))
          .containsExactlyInAnyOrder("holdfast_session", "holdfast_resource");
    }
  }

  @Tag("full")
  @Test
  void withADistantMysql_theDocumentedTimeoutsSuffice() throws IOException {
    try (TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", mysql.port())) {
      proxy.delay(Direction.TO_CLIENT, Duration.ofMillis(150));
      try (var application =
          start(
              yaml(SQL_STORE, proxy.port())
                  + "---\n"
                  + ManualPage.read("docs/stores/sql.md").block("A distant database"),
              "--holdfast.fail-fast=true",
              "--spring.flyway.url=jdbc:mysql://127.0.0.1:" + mysql.port() + "/shop")) {
        application.getBean(Sales.class).sell();

        assertThat(salesCount()).isEqualTo(1);
      }
    }
  }

  private static String yamlFor(ProductionRedis redis) {
    return redis.withLocalAddresses(yaml("The application", mysql.port()));
  }

  private static String yaml(String heading, int mysqlPort) {
    return PAGE.block(heading).replace("10.0.0.4:3306", "127.0.0.1:" + mysqlPort);
  }

  private ConfigurableApplicationContext start(String yaml, String... further) throws IOException {
    assertThat(yaml).doesNotContain("10.0.0.");
    Path file = Files.writeString(folder.resolve("application.yml"), yaml);
    List<String> arguments = new ArrayList<>(List.of(further));
    arguments.add("--spring.config.additional-location=" + file.toUri());
    // The properties of this module's tests turn Flyway off.
    arguments.add("--spring.flyway.enabled=" + yaml.contains("flyway:"));
    ConfigurableApplicationContext application =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .properties(Map.<String, Object>copyOf(PAGE.passwords()))
            .properties("spring.main.banner-mode=off")
            .run(arguments.toArray(String[]::new));
    admin.execute("CREATE TABLE shop.sale (id SERIAL PRIMARY KEY)");
    return application;
  }

  private static Integer salesCount() {
    return admin.queryForObject("SELECT COUNT(*) FROM shop.sale", Integer.class);
  }
}
