package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The SQL store does not follow the application's data source away from locks that are held. */
class RedirectedDataSourceTest {
  @Test
  void clientStaysWithAnotherHolder_orFailsIfItCannotCheck() throws Exception {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        LockClient holder = LockClient.connect(server.jdbcUrl() + "&createTables=true")) {
      JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(server.jdbcUrl()));
      admin.execute("CREATE USER earlier SUPERUSER; CREATE SCHEMA elsewhere");
      String url = server.jdbcUrl().replace("user=holdfast", "user=earlier");
      var source = new DelegatingDataSource(new DriverManagerDataSource(url));
      String disconnect =
          "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE usename = 'earlier'";
      assertThat(holder.lock("a").tryAcquire(LockFixture.TIMEOUT)).isPresent();

      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
          .withPropertyValues("holdfast.store=jdbc")
          .withBean(DataSource.class, () -> source)
          .run(context -> {
            DistributedLock lock = context.getBean(LockClient.class).lock("a");
            source.setTargetDataSource(
                new DriverManagerDataSource(server.jdbcUrl() + "&currentSchema=elsewhere"));

            admin.execute(disconnect);
            assertThat(afterReconnecting(lock)).isEqualTo("locked");

            admin.execute("ALTER USER earlier NOLOGIN");
            admin.execute(disconnect);
            assertThat(afterReconnecting(lock)).isEqualTo("refused");
          });
    }
  }

  private static String afterReconnecting(DistributedLock lock) {
    return await()
        .atMost(LockFixture.TIMEOUT)
        .until(() -> state(lock), it -> !it.equals("disconnected"));
  }

  private static String state(DistributedLock lock) {
    try {
      return lock.isLocked() ? "locked" : "free";
    } catch (StoreUnavailableException failure) {
      return failure.getMessage().contains("cannot check") ? "refused" : "disconnected";
    }
  }
}
