package dev.holdfast.verification.nightly;

import dev.holdfast.spring.Locked;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;

/** Jobs that record no progress: one that waits for its lock, and the tutorial's as a control. */
class CronReports {
  @Autowired JdbcTemplate jdbc;

  @Scheduled(cron = "0 0 3 * * *")
  @Locked(name = "report", waitFor = "1m", atLeast = "5m")
  public void buildReport() {
    write("buildReport");
  }

  @Scheduled(cron = "0 0 3 * * *")
  @Locked(name = "plain-report", atLeast = "5m")
  public void buildPlainReport() {
    write("buildPlainReport");
  }

  private void write(String method) {
    Breakpoints.pass(Breakpoints.Place.BEFORE_REPORT);
    jdbc.update("INSERT INTO report (method) VALUES (?)", method);
  }
}
