package dev.holdfast.verification.nightly;

import static dev.holdfast.verification.nightly.Breakpoints.Place.AFTER_READ;
import static dev.holdfast.verification.nightly.Breakpoints.Place.AFTER_RECORD;
import static dev.holdfast.verification.nightly.Breakpoints.Place.AFTER_WORK;
import static dev.holdfast.verification.nightly.JobInstance.awaitPolls;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.DatabaseProgram;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the job of docs/nightly-jobs.md in three processes, and counts its rows after faults. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NightlyBillingTest {

  private static final LocalDate DAY = LocalDate.of(2030, 1, 10);

  /** One second after 03:00 in Berlin. */
  private static final Instant DUE = Instant.parse("2030-01-11T02:00:01Z");

  @AutoClose private JobDeployment deployment;
  private List<JobInstance> all;
  private JobInstance first;
  private List<JobInstance> others;
  private LocalDate migratedDay;
  private List<String> startupLog;

  DatabaseProgram program() {
    return DatabaseProgram.MYSQL;
  }

  @BeforeAll
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void start(@TempDir Path folder) throws Exception {
    deployment = new JobDeployment(program());
    deployment.start(folder);
    all = deployment.instances;
    first = all.get(0);
    others = all.subList(1, 3);
    migratedDay = lastDay();
    startupLog = output();
  }

  @BeforeEach
  void reset() {
    all.forEach(JobInstance::restartIfKilled);
    setTime(all, Instant.EPOCH);
    awaitPolls(all);
    deployment.jdbc.update("DELETE FROM invoice");
    setLastDay(DAY.minusDays(1));
    all.forEach(JobInstance::forgetOutput);
  }

  @Test
  @Order(1) // before faults cause warnings
  void firstDeployment_billsTheNextDayOnceWithoutAWarning() {
    setLastDay(migratedDay);
    LocalDate today = migratedDay.plusDays(1);
    setTime(all, today.atTime(12, 0).toInstant(ZoneOffset.UTC));
    awaitPolls(all);
    assertThat(invoices()).isEmpty();

    setTime(all, today.plusDays(1).atTime(12, 0).toInstant(ZoneOffset.UTC));

    assertBilledOnce(all, today);
    assertThat(startupLog).noneMatch(line -> line.matches("(WARN|ERROR) .*"));
    assertThat(output()).noneMatch(line -> line.matches("(WARN|ERROR) .*"));
  }

  @Test
  void instanceThatLocksAfterAnotherHasFinished_billsNothing() {
    first.runUntil(AFTER_READ, DUE);
    setTime(others, DUE);
    assertBilledOnce(others, DAY);
    setTime(others, Instant.EPOCH);

    first.ask("proceed");

    assertBilledOnce(all, DAY);
  }

  @Test
  void missedNights_areEachBilledOnce() {
    setTime(all, Instant.parse("2030-01-13T23:30:00Z"));

    assertBilledOnce(all, DAY, DAY.plusDays(1), DAY.plusDays(2));
  }

  @Test
  void skewedClocksAtTheEndOfSummerTime_billTheDayOnce() {
    LocalDate saturday = LocalDate.of(2030, 10, 26);
    setLastDay(saturday.minusDays(1));
    setTime(all, Instant.parse("2030-10-27T01:59:59Z")); // the second 02:59:59
    awaitPolls(all);
    assertThat(invoices()).isEmpty();

    first.setTime(Instant.parse("2030-10-27T02:00:01Z"));
    assertBilledOnce(all, saturday);
    setTime(others, Instant.parse("2030-10-27T23:30:00Z")); // after Berlin's midnight

    assertBilledOnce(all, saturday);
  }

  @Test
  void workThatThrows_isRolledBackAndRepeated() {
    first.runUntil(AFTER_WORK, DUE);

    first.ask("fail");

    first.awaitOutput("The work has failed");
    assertBilledOnce(all, DAY);
  }

  @Test
  void gauge_showsTheNextDueTimeOnEveryInstance() {
    assertGauge(all, "2030-01-11T02:00:00Z");

    first.setTime(DUE);

    assertBilledOnce(all, DAY);
    assertGauge(all, "2030-01-12T02:00:00Z");
  }

  @Test
  void redisDownWhenDue_billsOnceWhereThePlainJobIsMissed() {
    deployment.redis.kill();
    setTime(all, DUE);
    all.forEach(instance -> instance.trigger("buildReport"));
    all.forEach(instance -> instance.trigger("buildPlainReport"));
    for (JobInstance instance : all) {
      instance.awaitOutput("ended buildPlainReport");
      instance.awaitOutput("NightlyBilling.poll"); // in the stack trace of a failed attempt
    }
    assertThat(invoices()).isEmpty();

    deployment.redis.restartWithoutData();

    assertBilledOnce(all, DAY);
    Polling.until(
        JobInstance.TIMEOUT, () -> deployment.reports("buildReport") > 0, () -> "the report");
    assertThat(deployment.reports("buildPlainReport")).isZero();
    // The control works when Redis does.
    first.forgetOutput();
    first.trigger("buildPlainReport");
    first.awaitOutput("ended buildPlainReport");
    assertThat(deployment.reports("buildPlainReport")).isOne();
    assertThat(deployment.reports("buildReport")).isOne();
  }

  @Test
  @Order(2) // before other tests leave waiters, which could run after this loss of data
  void redisRestartInMidRun_billsOnce() throws Exception {
    startRunOnFirst(AFTER_WORK);

    deployment.redis.restartWithoutData();
    deployment.awaitGrants();
    awaitPolls(others);
    first.ask("proceed");

    assertBilledOnce(all, DAY);
  }

  @Test
  @Order(3)
  @Tag("full")
  void redisDownInMidRunBeyondTheTtl_rollsBackAndBillsOnce() {
    startRunOnFirst(AFTER_RECORD);

    deployment.redis.kill();
    first.awaitOutput("dev.holdfast.lease.lost");
    first.ask("proceed");
    first.awaitOutput("FencedRollbackException");
    assertThat(invoices()).isEmpty();
    deployment.redis.restartWithoutData();

    assertBilledOnce(all, DAY);
  }

  @Test
  void pauseBeyondTheTtl_letsAnotherInstanceBillAndRollsBack() {
    startRunOnFirst(AFTER_WORK);

    first.process().pause();
    assertBilledOnce(others, DAY);
    first.process().resume();
    first.ask("proceed");

    assertBilledOnce(all, DAY);
    first.awaitOutput("FencedRollbackException");
  }

  @Test
  @Tag("full") // waits for the printed idle timeout
  void pauseWithTheProgressRowLocked_delaysTheNextHolderUntilTheIdleTimeout() {
    startRunOnFirst(AFTER_RECORD);

    first.process().pause();
    assertBilledOnce(others, DAY);
    first.process().resume();
    first.ask("proceed");

    first.awaitOutput("NightlyBilling.poll");
    assertBilledOnce(all, DAY);
  }

  @Test
  @Order(Integer.MAX_VALUE - 1) // saves a restart
  void killInMidRun_letsAnotherInstanceBill() {
    startRunOnFirst(AFTER_RECORD);

    first.process().kill();

    assertBilledOnce(others, DAY);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  @Tag("full")
  void allInstancesDownWhenDue_billsAfterARestart() {
    setTime(all, DUE);
    assertBilledOnce(all, DAY);
    all.forEach(instance -> instance.process().kill());

    first.restartIfKilled();
    assertGauge(List.of(first), "2030-01-12T02:00:00Z");
    first.setTime(Instant.parse("2030-01-12T15:00:00Z"));

    assertBilledOnce(List.of(first), DAY, DAY.plusDays(1));
  }

  private void startRunOnFirst(Breakpoints.Place place) {
    first.runUntil(place, DUE);
    setTime(others, DUE);
    awaitPolls(others);
    assertThat(invoices()).isEmpty();
  }

  /** Waits for the last day, and then gives the instances the chance to bill too much. */
  private void assertBilledOnce(List<JobInstance> running, LocalDate... days) {
    LocalDate last = days[days.length - 1];
    Polling.until(
        JobInstance.TIMEOUT,
        () -> !lastDay().isBefore(last),
        () -> last + " to be billed:\n" + String.join("\n", output()));
    awaitPolls(running);
    assertThat(invoices()).containsExactly(days);
    assertThat(lastDay()).isEqualTo(last);
  }

  private static void assertGauge(List<JobInstance> instances, String time) {
    awaitPolls(instances);
    for (JobInstance instance : instances) {
      String[] sample = instance.scrape().split(" ", -1);
      assertThat(sample[0]).isEqualTo(BillingAlertTest.SERIES);
      assertThat((long) Double.parseDouble(sample[1]))
          .isEqualTo(Instant.parse(time).getEpochSecond());
    }
  }

  private static void setTime(List<JobInstance> instances, Instant time) {
    instances.forEach(instance -> instance.setTime(time));
  }

  private List<String> output() {
    return all.stream().flatMap(instance -> instance.output().stream()).toList();
  }

  private List<LocalDate> invoices() {
    return deployment.jdbc.queryForList(
        "SELECT billed_day FROM invoice ORDER BY billed_day", LocalDate.class);
  }

  private LocalDate lastDay() {
    return deployment.jdbc.queryForObject("SELECT last_day FROM job_progress", LocalDate.class);
  }

  private void setLastDay(LocalDate day) {
    deployment.jdbc.update("UPDATE job_progress SET last_day = ?", day);
  }
}
