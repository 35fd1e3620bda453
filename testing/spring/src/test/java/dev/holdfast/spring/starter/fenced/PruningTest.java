package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/** Pruning through the proxy of a data source bean. */
@Tag("slow")
class PruningTest {

  @EnableAutoConfiguration
  @Import(Calls.class)
  static class Application {}

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, true", "POSTGRESQL, false", "MARIADB, false"})
  void pruning_runsUnderALock_butNotInAFencedMethodOrItsCallersTransaction(
      Database database, boolean autoCommit) {
    String url = database.create();
    JdbcTemplate admin = Database.jdbc(url);
    try (var context =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .properties(
                "holdfast.url=memory:",
                "holdfast.jdbc.initialize-schema=always",
                "spring.main.banner-mode=off",
                "spring.datasource.url=" + url,
                "spring.datasource.hikari.auto-commit=" + autoCommit)
            .run()) {
      Calls calls = context.getBean(Calls.class);
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      DataSource bean = context.getBean(DataSource.class);
      DataSource joining = new TransactionAwareDataSourceProxy(bean);
      calls.transactional("order:1", () -> jdbc.execute("SELECT 1"));

      calls.unfenced("job", () -> assertThat(prune(bean)).isZero());
      admin.update("UPDATE holdfast_guard_seen SET seen_at = 0");
      calls.programmatic("job", () -> assertRefused(bean));
      context
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(transaction -> {
            assertRefused(joining);
            jdbc.update("DELETE FROM holdfast_guard");
            assertRefused(joining);
            transaction.setRollbackOnly();
          });

      calls.unfenced("job", () -> assertThat(prune(bean)).isOne());
      assertThat(admin.queryForList("SELECT token FROM holdfast_guard")).isEmpty();
    }
  }

  private static void assertRefused(DataSource source) {
    assertThatThrownBy(() -> prune(source))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("Call prune outside");
  }

  private static long prune(DataSource source) {
    try {
      return JdbcGuard.create().prune(source, Duration.ofDays(7));
    } catch (SQLException error) {
      throw new AssertionError(error);
    }
  }
}
