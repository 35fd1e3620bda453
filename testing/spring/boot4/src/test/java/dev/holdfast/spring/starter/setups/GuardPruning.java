package dev.holdfast.spring.starter.setups;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.Locked;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@Component
class GuardPruning {
  private final DataSource dataSource;

  GuardPruning(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  @Scheduled(cron = "0 30 4 * * *")
  @Locked(name = "prune-guard-table")
  public void prune() throws SQLException {
    JdbcGuard.create().prune(dataSource, Duration.ofDays(7));
  }
}
