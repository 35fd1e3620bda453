package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.Statement;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** The plain call on every database and isolation level. */
class FencedDatabaseLevelsTest {

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  void holderCommits_untilAHigherTokenIsRecorded(GuardDatabase.Level level) throws Exception {
    String name = "t" + UUID.randomUUID().toString().replace("-", "");
    level.database().execute("CREATE TABLE " + name + " (id INT)");
    try (HikariDataSource pool = new HikariDataSource();
        LockClient locks = LockClient.connect("memory:");
        Lease lease = locks.lock(name).acquire();
        Connection other = level.database().begin()) {
      pool.setJdbcUrl(level.database().url());
      pool.setMaximumPoolSize(1);
      FencedDatabase database = FencedDatabase.of(pool);
      FencedDatabase.Action<RuntimeException> insert =
          connection -> {
            connection.setTransactionIsolation(level.isolation());
            try (Statement statement = connection.createStatement()) {
              statement.executeUpdate("INSERT INTO " + name + " VALUES (1)");
            }
          };
      database.run(lease, insert);
      database.run(lease, insert);
      JdbcGuard.create().check(other, name, lease.fencingToken() + 1);
      other.commit();

      assertThatThrownBy(() -> database.run(lease, insert))
          .isInstanceOf(RolledBackException.class)
          .hasCauseInstanceOf(StaleTokenException.class);
      assertThat(new JdbcTemplate(pool).queryForList("SELECT id FROM " + name)).hasSize(2);
    }
  }
}
