package com.example.shop;

import dev.holdfast.spring.Locked;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@Component
public class Reports {

  private final JdbcTemplate database;

  Reports(JdbcTemplate database) {
    this.database = database;
  }

  /**
   * Every instance wakes up for it, and one makes it. It keeps the lock for a minute, since the
   * clocks of the others may be late.
   */
  @Scheduled(cron = "${shop.report.cron:0 0 3 * * *}")
  @Locked(name = "report", atLeast = "1m", atMost = "1h")
  public void generate() {
    database.update("INSERT INTO report SELECT now(), count(*) FROM purchase");
  }
}
