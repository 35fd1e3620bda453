package dev.holdfast.verification.nightly;

import dev.holdfast.spring.HoldfastTemplate;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

@Component
@EnableScheduling // once per application
class NightlyBilling implements MeterBinder {
  @Autowired HoldfastTemplate holdfast;
  @Autowired TransactionTemplate transaction;
  @Autowired JdbcTemplate jdbc;

  @Autowired(required = false) // a test can declare a Clock bean
  Clock clock = Clock.systemUTC();

  private volatile Instant due = Instant.EPOCH;

  @Scheduled(fixedDelayString = "${billing.poll-interval:PT1M}")
  void poll() {
    due = dueTime(nextDay());
    if (clock.instant().isAfter(due)) {
      holdfast
          .lock("billing")
          .waitFor(Duration.ZERO)
          .fenced()
          .inTransaction(transaction)
          .tryRun(this::billNextDay);
    }
  }

  private void billNextDay() {
    LocalDate day = nextDay(); // read it again: another instance may have just finished
    if (clock.instant().isAfter(dueTime(day))) {
      jdbc.update("INSERT INTO invoice (billed_day) VALUES (?)", day); // your work
      jdbc.update("UPDATE job_progress SET last_day = ? WHERE job = 'billing'", day);
    }
  }

  private LocalDate nextDay() {
    String sql = "SELECT last_day FROM job_progress WHERE job = 'billing'";
    return jdbc.queryForObject(sql, LocalDate.class).plusDays(1);
  }

  private static Instant dueTime(LocalDate day) {
    return day.plusDays(1).atTime(3, 0).atZone(ZoneId.of("Europe/Berlin")).toInstant();
  }

  @Override
  public void bindTo(MeterRegistry registry) { // only for the alert
    Gauge.builder("billing.due", () -> due.getEpochSecond()).baseUnit("seconds").register(registry);
  }
}
