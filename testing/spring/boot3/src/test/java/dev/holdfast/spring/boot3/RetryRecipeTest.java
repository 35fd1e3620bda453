package dev.holdfast.spring.boot3;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs the manual's recipe for Spring Retry. */
@Tag("slow")
class RetryRecipeTest {

  @EnableAutoConfiguration
  @Import({Boot3Charges.class, InterceptedJdbc.class})
  static class Application {}

  static class InterceptedJdbc extends JdbcTemplate {
    final AtomicReference<Runnable> beforeNextUpdate = new AtomicReference<>(() -> {});

    InterceptedJdbc(DataSource dataSource) {
      super(dataSource);
    }

    @Override
    public int update(String sql, Object... arguments) {
      beforeNextUpdate.getAndSet(() -> {}).run();
      return super.update(sql, arguments);
    }
  }

  @Test
  void retryAfterALoss_chargesOnce_andKeepsTheOtherHoldersUpdate() {
    try (RedisServer redis = RedisServer.start();
        DatabaseServer database = DatabaseServer.start(DatabaseProgram.MARIADB);
        LockClient operator = LockClient.connect(redis.uri());
        var app = start(redis, database)) {
      Boot3Charges charges = app.getBean(Boot3Charges.class);
      InterceptedJdbc jdbc = app.getBean(InterceptedJdbc.class);
      jdbc.execute("CREATE TABLE account AS SELECT 1 id, 1000 balance");
      jdbc.beforeNextUpdate.set(() -> {
        assertThat(operator.lock("account:1").forceUnlock()).isTrue();
        CompletableFuture.runAsync(() -> charges.charge(1, 100), task -> new Thread(task).start())
            .join();
      });

      charges.charge(1, 1);

      assertThat(jdbc.queryForObject("SELECT balance FROM account", Long.class)).isEqualTo(899);
    }
  }

  private static ConfigurableApplicationContext start(RedisServer redis, DatabaseServer database) {
    return new SpringApplicationBuilder(Application.class)
        .web(WebApplicationType.NONE)
        .properties(
            "holdfast.url=" + redis.uri(),
            "holdfast.jdbc.initialize-schema=always",
            "holdfast.spring.strict=true",
            "spring.datasource.url=" + database.jdbcUrl())
        .run();
  }
}
