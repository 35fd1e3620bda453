package dev.holdfast.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.JdbcLocks;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Applications with Spring Boot's defaults that keep their locks in their database. */
abstract class SqlStoreContract {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring");

  private final DatabaseProgram program;
  private UserSchema database;

  SqlStoreContract(DatabaseProgram program) {
    this.program = program;
  }

  @EnableAutoConfiguration
  @Import(Orders.class)
  static class Application {}

  static class Orders {
    @Locked("order")
    public long token() {
      return Locks.currentLease().orElseThrow().fencingToken();
    }
  }

  @BeforeEach
  void createDatabase() {
    database = UserSchema.create(program);
  }

  @Test
  void waitersInTransactions_emptyThePool_andAllFinish() throws Exception {
    int threads = 30;
    ExecutorService executor = Executors.newFixedThreadPool(threads);
    try (var context = start();
        LockClient other = LockClient.connect(addressWithLogin())) {
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      jdbc.execute("CREATE TABLE counter AS SELECT 0 AS total");
      List<Future<?>> increments = new ArrayList<>();
      try (Lease blocker = other.lock("counter").acquire(TIMEOUT)) {
        for (int i = 0; i < threads; i++) {
          increments.add(executor.submit(() -> increment(context)));
        }
        HikariPoolMXBean pool = context.getBean(HikariDataSource.class).getHikariPoolMXBean();
        await().atMost(TIMEOUT).until(pool::getThreadsAwaitingConnection, it -> it == threads - 10);
        await().atMost(TIMEOUT).until(() -> !other.lock("counter").inspect().queue().isEmpty());
        assertThat(context.getBean(Orders.class).token()).isPositive();
      }
      for (Future<?> increment : increments) {
        increment.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
      assertThat(jdbc.queryForObject("SELECT total FROM counter", Long.class)).isEqualTo(threads);
    } finally {
      executor.shutdownNow();
    }
  }

  /** Waits for the lock inside a transaction, and releases it after the commit. */
  private static void increment(ConfigurableApplicationContext context) {
    JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
    LockClient locks = context.getBean(LockClient.class);
    context
        .getBean(TransactionTemplate.class)
        .execute(transaction -> {
          CompletableFuture<Lease> lease = locks.lock("counter").acquireAsync(TIMEOUT);
          lease.join();
          long total = jdbc.queryForObject("SELECT total FROM counter", Long.class);
          jdbc.update("UPDATE counter SET total = ?", total + 1);
          return lease.join();
        })
        .close();
  }

  @Test
  @Tag("slow")
  void flyway_createsTheTables_beforeTheClientConnects() {
    assertLocks(
        "holdfast.jdbc.initialize-schema=never",
        "spring.flyway.enabled=true",
        "spring.flyway.locations=classpath:db/migration,classpath:dev/holdfast/jdbc/flyway/{vendor},"
            + "classpath:dev/holdfast/guard/flyway/{vendor}");
    assertThat(database.tables()).contains("flyway_schema_history", "holdfast_guard");
  }

  @Test
  @Tag("slow")
  void liquibase_createsTheTables_beforeALazyClientConnects() {
    assertLocks(
        "holdfast.jdbc.initialize-schema=never",
        "spring.main.lazy-initialization=true",
        "spring.liquibase.enabled=true",
        "spring.liquibase.change-log=classpath:dev/holdfast/jdbc/liquibase/changelog.yaml");
  }

  @Test
  @Tag("slow")
  void jdbcUrl_takesItsLoginFromTheProperties() {
    assertLocks(
        "holdfast.store=",
        "holdfast.url=" + database.url(),
        "holdfast.username=" + database.name(),
        "holdfast.password=" + UserSchema.PASSWORD);
  }

  @Test
  @Tag("slow")
  void tablePrefixThatOverridesTheAddress_isReported() {
    String address = addressWithLogin();
    SqlContexts.runner(database)
        .withPropertyValues(
            "holdfast.store=",
            "holdfast.url=" + address + (address.contains("?") ? "&" : "?") + "prefix=one",
            "holdfast.jdbc.table-prefix=two")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.lines())
        .filteredOn(line -> line.startsWith("WARNING"))
        .singleElement()
        .asString()
        .contains("holdfast.jdbc.table-prefix=two overrides the option prefix=one", "not exclude");
  }

  @Test
  @Tag("slow")
  void address_waitsForTheSqlScripts() {
    assertLocks(
        "holdfast.store=",
        "holdfast.url=" + addressWithLogin(),
        "holdfast.jdbc.initialize-schema=never",
        "spring.sql.init.mode=always",
        "spring.sql.init.schema-locations=classpath:dev/holdfast/jdbc/schema/%s.sql"
            .formatted(database.isPostgres() ? "postgresql" : "mysql"));
  }

  @Test
  @Tag("slow")
  void userWithoutDdlPrivilege_isToldWhatToDo_andNeedsOnlyTablePrivileges() throws Exception {
    database.revokeDdl();
    SqlContexts.runner(database)
        .run(context ->
            assertThat(SqlContexts.analysis(context))
                .contains("denied", "initialize-schema", "Flyway", "Liquibase"));
    try (Connection connection = DriverManager.getConnection(database.server().jdbcUrl())) {
      if (database.isPostgres()) {
        connection.setSchema(database.name());
      } else {
        connection.setCatalog(database.name());
      }
      JdbcLocks.createTables(connection);
    }
    database.revokeDdl();
    assertLocks();
  }

  @Test
  void loggedAddress_leadsAnotherUserToTheSameLock() {
    SqlContexts.runner(database)
        .run(context -> {
          String address =
              log.lines().get(0).replaceFirst(".* keeps locks in (\\S+), layout .*", "$1");
          // The administrator's default schema is not that of the application.
          String user = database.isPostgres() ? "holdfast" : "root";
          try (Lease lease = context.getBean(LockClient.class).lock("report").acquire(TIMEOUT);
              LockClient other = LockClient.connect(address.replace("//", "//" + user + "@"))) {
            assertThat(other.lock("report").tryLock()).isFalse();
            lease.close();
            assertThat(other.lock("report").acquire(TIMEOUT).fencingToken())
                .matches(token -> database.hasRecorded(token));
          }
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void droppedTables_areReportedWithTheProperty(boolean byAddress) {
    SqlContexts.runner(database).run(context -> assertThat(context).hasNotFailed());
    SqlContexts.runner(database)
        .withPropertyValues(
            "holdfast.jdbc.initialize-schema=never",
            "holdfast.store=" + (byAddress ? "" : "jdbc"),
            "holdfast.url=" + (byAddress ? addressWithLogin() : ""))
        .run(context -> {
          String drop = "DROP TABLE %1$s.holdfast_session, %1$s.holdfast_resource";
          database.admin().execute(drop.formatted(database.name()));
          assertThatThrownBy(() -> SqlContexts.lockOnce(context))
              .hasMessageContainingAll("does not exist", "holdfast.jdbc.initialize-schema")
              .hasMessageNotContaining("createTables");
        });
  }

  private String addressWithLogin() {
    String password = URLEncoder.encode(UserSchema.PASSWORD, StandardCharsets.UTF_8);
    return database
        .url()
        .substring("jdbc:".length())
        .replace("//", "//" + database.name() + ":" + password + "@");
  }

  private void assertLocks(String... properties) {
    try (var context = start(properties)) {
      assertThat(context.getBean(Orders.class).token())
          .matches(token -> database.hasRecorded(token));
    }
  }

  /** Passes the properties as arguments, which override the tests' application.properties. */
  private ConfigurableApplicationContext start(String... properties) {
    return new SpringApplicationBuilder(Application.class)
        .web(WebApplicationType.NONE)
        .bannerMode(Banner.Mode.OFF)
        .properties(database.properties().toArray(String[]::new))
        .run(Stream.of(properties).map(it -> "--" + it).toArray(String[]::new));
  }
}
