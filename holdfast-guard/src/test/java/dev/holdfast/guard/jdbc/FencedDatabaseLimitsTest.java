package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The plain call where it cannot write its guard row. */
@Tag("slow")
class FencedDatabaseLimitsTest {

  private static int count(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true))
        .queryForObject("SELECT COUNT(*) FROM holdfast_guard", Integer.class);
  }

  /** HikariCP 5 closes a connection after a query timeout. */
  @Test
  void busyRow_isReported_althoughThePoolEvictsTheConnection() throws Exception {
    Prerequisites.assume(
        DatabaseProgram.MYSQL.isAvailable(), "No MySQL; dev/test --ci installs it");
    String name = GuardDatabase.uniqueName("busy");
    try (HikariDataSource pool = new HikariDataSource();
        LockClient locks = LockClient.connect("memory:");
        Connection blocker = GuardDatabase.MYSQL.begin()) {
      pool.setJdbcUrl(GuardDatabase.MYSQL.url());
      pool.setMaximumPoolSize(1);
      FencedDatabase database = FencedDatabase.of(pool);
      JdbcGuard.create().check(blocker, name, 1);

      assertThatThrownBy(
              () -> database.call(locks.lock(name), Duration.ZERO, FencedDatabaseLimitsTest::count))
          .isInstanceOf(LockNotAcquiredException.class);

      blocker.commit();
      assertThat(database.call(locks.lock(name), FencedDatabaseLimitsTest::count)).isPositive();
    }
  }

  /** Aurora's readers have innodb_read_only, and not read_only. */
  @Test
  @Tag("full")
  void readOnlyInnoDb_thatShowsTheToken_canBeRead() throws SQLException, InterruptedException {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.MARIADB);
        LockClient locks = LockClient.connect("memory:");
        Lease lease = locks.lock("a").acquire()) {
      FencedDatabase database = FencedDatabase.of(new DriverManagerDataSource(server.jdbcUrl()));
      database.createGuardTable();
      assertThat(database.call(lease, FencedDatabaseLimitsTest::count)).isOne();

      server.shutDown();
      server.restartWith("--innodb-read-only=ON");

      assertThat(database.call(lease, FencedDatabaseLimitsTest::count)).isOne();
    }
  }
}
