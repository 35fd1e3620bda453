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
   * Triggered on every instance, but runs on only one. The lock is kept for a minute because the
   * other instances' clocks may lag.
   */
  @Scheduled(cron = "${shop.report.cron:0 0 3 * * *}")
  @Locked(name = "report", atLeast = "1m", atMost = "1h")
  public void generate() {
    database.update("INSERT INTO report SELECT now(), count(*) FROM purchase");
  }
}
