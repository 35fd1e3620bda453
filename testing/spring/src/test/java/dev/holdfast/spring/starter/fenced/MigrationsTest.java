package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import java.sql.SQLException;
import java.time.Duration;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Spring Boot runs Holdfast's Flyway and Liquibase migrations, which create the fencing token
 * table. Fenced methods then work with Boot's auto-configured transaction managers.
 */
@Tag("slow")
class MigrationsTest {

  @EnableAutoConfiguration
  @Import(Calls.class)
  static class Application {}

  @ParameterizedTest
  @EnumSource(names = "PGBOUNCER", mode = EnumSource.Mode.EXCLUDE)
  void flyway_withJdbc(Database database) {
    String url = database.create();
    // Creating the baseline first skips Flyway's search for stored procedures, which needs system
    // tables that the MariaDB test server lacks.
    Flyway.configure().dataSource(new DriverManagerDataSource(url)).load().baseline();
    assertFenced(
        url,
        DataSourceTransactionManager.class,
        "--spring.flyway.enabled=true",
        "--spring.flyway.locations=classpath:db/migration,classpath:dev/holdfast/guard/flyway/{vendor}");
  }

  @ParameterizedTest
  @EnumSource(names = "PGBOUNCER", mode = EnumSource.Mode.EXCLUDE)
  void liquibase_withJpa_andTheTableForPruning(Database database) throws SQLException {
    String url = database.create();
    assertFenced(
        url,
        JpaTransactionManager.class,
        "--spring.liquibase.enabled=true",
        "--spring.liquibase.change-log=classpath:db/changelog/with-pruning.yaml",
        "--spring.autoconfigure.exclude=");

    JdbcTemplate jdbc = Database.jdbc(url);
    jdbc.update("INSERT INTO holdfast_guard_seen SELECT g.*, 0 FROM holdfast_guard g");
    assertThat(JdbcGuard.create().prune(jdbc.getDataSource(), Duration.ofDays(7))).isEqualTo(2);
  }

  private static void assertFenced(String url, Class<?> manager, String... arguments) {
    try (var context =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .properties(
                "holdfast.url=memory:",
                "holdfast.jdbc.initialize-schema=never",
                "spring.main.banner-mode=off",
                "spring.main.lazy-initialization=true",
                "spring.datasource.url=" + url)
            .run(arguments)) {
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      Calls calls = context.getBean(Calls.class);
      Runnable query = () -> jdbc.execute("SELECT 1");
      assertThat(context.getBean(PlatformTransactionManager.class)).isInstanceOf(manager);
      calls.transactional("k", query);
      calls.transactional("K", query);
      assertThat(jdbc.update("UPDATE holdfast_guard SET token = ?", Long.MAX_VALUE)).isEqualTo(2);
      assertThatThrownBy(() -> calls.transactional("k", query))
          .isInstanceOf(FencedRollbackException.class);
    }
  }
}
