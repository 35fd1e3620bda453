package dev.holdfast.testing.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.Violation.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Writes client logs that contain one kind of violation, and checks that exactly that violation is
 * reported.
 *
 * <p>A log line has the fields: time, event, thread, lock name, request number, fencing token,
 * event-specific detail, and a final dot that marks the line as complete. In a report, {@code a:3}
 * means line 3 of client a's log.
 */
class HistoryCheckerTest {

  private static final String LEASE_OF_A =
      """
      100 REQUEST main lock 1 0 - .
      110 OUTCOME main lock 1 50 GRANTED .
      110 ENTER main lock 1 50 - .
      150 HELD main lock 1 50 - .
      """;

  private static final String END = "999 END main - 0 0 - .\n";

  @TempDir Path folder;

  private void writeLog(String client, String... parts) throws IOException {
    Files.writeString(folder.resolve(client + ".log"), String.join("", parts));
  }

  private HistoryReport check(String... killedClients) {
    return HistoryChecker.check(folder, Set.of(killedClients));
  }

  private static String leaseEvents(
      int request, long requested, long entered, long lastHeld, long token) {
    return """
    %2$d REQUEST t lock %1$d 0 - .
    %3$d OUTCOME t lock %1$d %5$d GRANTED .
    %3$d ENTER t lock %1$d %5$d - .
    %4$d HELD t lock %1$d %5$d - .
    """
        .formatted(request, requested, entered, lastHeld, token);
  }

  private void assertViolates(Rule rule, String... expectedFragments) {
    HistoryReport report = check();
    assertThat(report.violations()).extracting(Violation::rule).containsOnly(rule);
    assertThat(report.violations().toString()).contains(expectedFragments);
    assertThatThrownBy(report::assertClean)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(rule.name());
  }

  @Test
  void sequentialLeases_areClean() throws IOException {
    writeLog("a", LEASE_OF_A, "160 LEAVE main lock 1 50 RELEASED .\n", END);
    writeLog("b", leaseEvents(1, 90, 161, 170, 51), "175 LOST t lock 1 51 - .\n", END);

    HistoryReport report = check().assertClean();

    assertThat(report.requests()).isEqualTo(2);
    assertThat(report.confirmedLeases()).isEqualTo(2);
    assertThat(report.outcomes()).containsEntry(Outcome.GRANTED, 2L);
  }

  @Test
  void unknownTokens_areCheckedForExclusionOnly() throws IOException {
    writeLog("a", LEASE_OF_A, "160 LEAVE main lock 1 50 RELEASED .\n", END);
    writeLog("b", leaseEvents(1, 90, 161, 170, -1), leaseEvents(2, 180, 190, 200, -1), END);
    check().assertClean();

    writeLog("c", leaseEvents(1, 90, 165, 166, -1), END);

    assertViolates(Rule.EXCLUSION, "b:3 to b:4", "c:3 to c:4");
  }

  private static String withSpec(String spec, String lease) {
    return lease.replace(" 0 - .", " 0 " + spec + " .");
  }

  @Test
  void readers_mayOverlap_withTokensInAnyOrder() throws IOException {
    writeLog("a", withSpec("READ_LOCK", leaseEvents(1, 0, 100, 200, 51)), END);
    writeLog("b", withSpec("READ_LOCK", leaseEvents(1, 110, 120, 130, 50)), END);

    assertThat(check().assertClean().shared()).containsEntry(Primitive.READ_LOCK, 1L);
  }

  @ParameterizedTest
  @CsvSource({
    "READ_LOCK, WRITE_LOCK, 150, 51, READ_WRITE",
    "MULTI_LOCK, READ_LOCK, 150, 51, READ_WRITE",
    "MULTI_LOCK, WRITE_LOCK, 150, 51, EXCLUSION",
    "READ_LOCK, LOCK, 250, 49, TOKEN_INCREASING",
    "LOCK, READ_LOCK, 250, 49, TOKEN_INCREASING"
  })
  void conflictsBetweenPrimitives_areFound(
      String first, String second, long entered, long token, Rule rule) throws IOException {
    writeLog("a", withSpec(first, leaseEvents(1, 0, 100, 200, 50)), END);
    writeLog("b", withSpec(second, leaseEvents(1, 0, entered, 300, token)), END);

    assertViolates(rule, first, second);
  }

  @Test
  void permits_mayReachTheCapacity_butNotExceedIt() throws IOException {
    writeLog("a", withSpec("SEMAPHORE.2.3", leaseEvents(1, 0, 100, 200, -1)), END);
    writeLog("b", withSpec("SEMAPHORE.1.3", leaseEvents(1, 0, 110, 300, -1)), END);
    writeLog("c", withSpec("SEMAPHORE.2.3", leaseEvents(1, 0, 200, 300, -1)), END);
    check().assertClean();

    writeLog("d", withSpec("SEMAPHORE.1.3", leaseEvents(1, 0, 120, 130, -1)), END);

    assertViolates(Rule.PERMITS, "a:3", "b:3", "d:3");
  }

  @Test
  void work_mayOverlapOnlyAfterItsDeadline_evenIfTheLeaseIsReportedLost() throws IOException {
    String lost = "310 LEAVE main lock 1 50 LOST .\n";
    writeLog("a", LEASE_OF_A, "300 WORKED main lock 1 50 200 .\n", lost, END);
    writeLog("b", leaseEvents(1, 90, 200, 210, 51), "220 WORKED t lock 1 51 900 .\n", END);
    assertThat(check().assertClean().workOverlaps()).isEqualTo(1);

    writeLog("a", LEASE_OF_A, "300 WORKED main lock 1 50 201 .\n", lost, END);

    assertViolates(Rule.WORK_OVERLAP, "a:3 to a:5", "b:3 to b:5");
  }

  @Test
  void overlap_isReportedWithLogLineNumbers() throws IOException {
    writeLog("a", LEASE_OF_A, END);
    writeLog("b", leaseEvents(1, 90, 149, 200, 51), END);

    assertViolates(Rule.EXCLUSION, "a:3 to a:4", "b:3 to b:4");
  }

  @Test
  void overlap_withNonAdjacentLease_isFound() throws IOException {
    writeLog("a", leaseEvents(1, 0, 100, 1000, 50), END);
    writeLog("b", leaseEvents(1, 0, 2000, 2100, 52), END);
    writeLog("c", leaseEvents(1, 0, 1500, 1600, 51), leaseEvents(2, 0, 999, 1001, 53), END);

    HistoryReport report = check();

    assertThat(report.violations()).extracting(Violation::rule).contains(Rule.EXCLUSION);
    assertThat(report.violations().toString()).contains("a:3 to a:4", "c:7 to c:8");
  }

  @Test
  void overlap_betweenLastCheckAndSuccessfulRelease_isFound() throws IOException {
    writeLog("a", LEASE_OF_A, "160 LEAVE main lock 1 50 RELEASED .\n", END);
    writeLog("b", leaseEvents(1, 90, 155, 200, 51), END);

    assertViolates(Rule.EXCLUSION, "a:3 to a:5");
  }

  @Test
  void forcedSessionEnd_exemptsLeases_untilTheDetectionDeadline() throws IOException {
    writeLog("a", LEASE_OF_A, leaseEvents(2, 140, 141, 145, 51), END);
    writeLog("b", leaseEvents(1, 90, 131, 149, 60), END);
    assertThat(check().violations()).isNotEmpty();
    HistoryChecker.check(folder, Set.of(), List.of(new ForcedSessionEnd("a", 130, 150)), List.of())
        .assertClean();

    assertThat(
            HistoryChecker.check(
                    folder, Set.of(), List.of(new ForcedSessionEnd("a", 130, 149)), List.of())
                .violations())
        .extracting(Violation::rule)
        .containsExactly(Rule.FORCED_END_DETECTED);
  }

  @Test
  void clockStep_allowsOverlaps_butTokensMustIncrease() throws IOException {
    writeLog("a", LEASE_OF_A, END);
    writeLog("b", leaseEvents(1, 131, 132, 140, 1_024_000), END);
    assertThat(check().violations()).isNotEmpty();
    ClockStepWindow clockStep = new ClockStepWindow(130, 200);
    HistoryChecker.check(folder, Set.of(), List.of(), List.of(clockStep)).assertClean();

    writeLog(
        "c",
        leaseEvents(1, 150, 151, 152, 1_023_000 * 1_024L),
        leaseEvents(2, 153, 154, 155, 1_024),
        END);
    assertThat(HistoryChecker.check(folder, Set.of(), List.of(), List.of(clockStep)).violations())
        .extracting(Violation::rule)
        .contains(Rule.TOKEN_INCREASING);
  }

  @ParameterizedTest
  @ValueSource(strings = {"LOST", "UNKNOWN"})
  void grantOfAnotherLock_orAfterTheLastHeldCheck_isNoOverlap(String releaseOutcome)
      throws IOException {
    writeLog("a", LEASE_OF_A, "300 LEAVE main lock 1 50 " + releaseOutcome + " .\n", END);
    writeLog("b", leaseEvents(1, 90, 155, 200, 51), END);
    writeLog("c", leaseEvents(1, 90, 120, 140, 7).replace("lock", "other"), END);

    check().assertClean();
  }

  @Test
  void leaseWithoutHeldEvent_isNotCheckedForExclusion() throws IOException {
    writeLog("a", LEASE_OF_A, END);
    writeLog("b", leaseEvents(1, 90, 120, 130, 49).replace("HELD", "LOST"), END);

    assertThat(check().assertClean().confirmedLeases()).isEqualTo(1);
  }

  @Test
  void decreasingToken_isFound() throws IOException {
    writeLog("a", LEASE_OF_A, END);
    writeLog("b", leaseEvents(1, 90, 200, 210, 49), END);

    assertViolates(Rule.TOKEN_INCREASING, "entered later with a lower token", "a:3", "b:3");
  }

  @Test
  void laterRequestWithLowerToken_isFound_evenWithoutHeldEvent() throws IOException {
    writeLog("a", leaseEvents(1, 0, 10, 20, 50).replace("HELD", "LOST"), END);
    writeLog("b", leaseEvents(1, 30, 40, 50, 49).replace("HELD", "LOST"), END);

    assertViolates(Rule.TOKEN_INCREASING, "requested later but has a lower token", "a:3", "b:3");
  }

  @Test
  void duplicateToken_isFound() throws IOException {
    writeLog("a", LEASE_OF_A, END);
    writeLog("b", leaseEvents(1, 90, 200, 210, 50), END);

    assertViolates(Rule.TOKEN_UNIQUE, "a:3", "b:3");
  }

  @Test
  void tokenBelowOne_isFound() throws IOException {
    writeLog("a", leaseEvents(1, 90, 200, 210, 0), END);

    assertViolates(Rule.TOKEN_UNIQUE, "a:3");
  }

  @Test
  void noOutcome_isFound() throws IOException {
    writeLog("a", "100 REQUEST main lock 1 0 - .\n", END);

    assertViolates(Rule.ONE_OUTCOME, "a:1", "no outcome");
  }

  @Test
  void twoOutcomes_areFound() throws IOException {
    writeLog("a", LEASE_OF_A, "160 OUTCOME main lock 1 50 TIMED_OUT .\n", END);

    assertViolates(Rule.ONE_OUTCOME, "a:5", "second outcome");
  }

  @Test
  void heldAfterLoss_isFound() throws IOException {
    writeLog(
        "a", LEASE_OF_A, "160 LOST main lock 1 50 - .\n", "170 HELD main lock 1 50 - .\n", END);

    assertViolates(Rule.LOSS_IS_FINAL, "a:5", "a:6");
  }

  @Test
  void releasedAfterLoss_isFound() throws IOException {
    writeLog(
        "a",
        LEASE_OF_A,
        "160 LOST main lock 1 50 - .\n",
        "170 LEAVE main lock 1 50 RELEASED .\n",
        END);

    assertViolates(Rule.LOSS_IS_FINAL, "a:5", "a:6");
  }

  @Test
  void eventsOutOfOrder_areFound() throws IOException {
    writeLog("a", "100 HELD main lock 1 50 - .\n", END);
    writeLog("b", "100 REQUEST main lock 1 0 - .\n", "110 OUTCOME main lock 1 50 GRANTED .\n", END);

    HistoryReport report = check();

    assertThat(report.violations()).extracting(Violation::rule).contains(Rule.ORDER);
    assertThat(report.toString()).contains("without a request").contains("never entered");
  }

  @Test
  void tokenChangeWithinARequest_isFound() throws IOException {
    writeLog("a", LEASE_OF_A, "160 HELD main lock 1 51 - .\n", END);

    assertViolates(Rule.ORDER, "a:5", "token differs");
  }

  @Test
  void logWithoutEnd_isFound_unlessKilled() throws IOException {
    writeLog("a", LEASE_OF_A, "160 REQUEST main lock 2 0 - .\n");
    writeLog("empty");

    HistoryReport report = check();
    assertThat(report.violations())
        .extracting(Violation::rule)
        .contains(Rule.LOG_COMPLETE, Rule.ONE_OUTCOME);
    check("a", "empty").assertClean();
  }

  @Test
  void truncatedLine_isIgnoredOnlyAtTheEnd() throws IOException {
    writeLog("a", LEASE_OF_A, "160 LEAVE main lo");
    check("a").assertClean();

    writeLog("a", LEASE_OF_A, "160 LEAVE main lo\n", END);
    assertViolates(Rule.READABLE, "a:5");
  }

  @Test
  void unknownOutcome_isReportedAsUnreadable() throws IOException {
    writeLog("a", "100 REQUEST main lock 1 0 - .\n", "110 OUTCOME main lock 1 0 MAYBE .\n", END);

    assertThat(check().violations()).extracting(Violation::rule).contains(Rule.READABLE);
  }

  @Test
  void historyLog_roundTrips_andATruncatedLineIsIgnored() throws IOException {
    String name = "a lock, with ünïcode - and\nlines";
    try (HistoryLog log = HistoryLog.create(folder, "a")) {
      long request = log.request(name);
      log.granted(name, request, 5);
      assertThat(log.isHeld(name, request, 5, () -> true)).isTrue();
      long release = log.now();
      log.released(name, request, 5, release, HistoryEvent.ReleaseStatus.RELEASED);
      long timedOutRequest = log.request(name);
      log.outcome(name, timedOutRequest, Outcome.TIMED_OUT);
    }

    HistoryReport report = check().assertClean();
    assertThat(report.requests()).isEqualTo(2);
    assertThat(report.confirmedLeases()).isEqualTo(1);
    assertThat(report.outcomes())
        .containsEntry(Outcome.GRANTED, 1L)
        .containsEntry(Outcome.TIMED_OUT, 1L);

    Files.writeString(folder.resolve("a.log"), "12 HEL", StandardOpenOption.APPEND);
    assertThat(check("a").assertClean().requests()).isEqualTo(2);
  }
}
