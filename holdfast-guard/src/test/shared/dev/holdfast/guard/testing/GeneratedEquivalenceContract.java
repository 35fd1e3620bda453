package dev.holdfast.guard.testing;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Oracle.Verdict;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs generated programs through generated wrappers, to show that fencing changes nothing while
 * the lock is held, loses no update when it is lost, and never writes to a replica. It also shows
 * that no program fails that was correct on an {@link EarlierRelease}, apart from the known breaks.
 * Each of an application's {@link AbstractBank#alternatives} repeats the annotation's runs.
 *
 * <p>{@code -Dseed=7 -Dgenerated.case=MYSQL/SQL/2/4} replays program 4 of wrapper 2. A shorter path
 * replays all that is below it, which matters if a failure depends on what Holdfast learned from
 * earlier calls. {@code -Dgenerated.options='&a=1&b=2'} replaces the drawn driver options, and
 * {@code -Dgenerated.scale=3} runs three wrappers of each family.
 */
@Tag("slow")
public abstract class GeneratedEquivalenceContract {

  private final Applications applications;
  private final Sites sites;
  private final List<Result> results = new ArrayList<>();

  protected GeneratedEquivalenceContract(Applications applications) {
    this.applications = applications;
    sites = new Sites(applications);
  }

  @TestFactory
  List<DynamicTest> postgresql() {
    return tests(Database.POSTGRESQL);
  }

  @TestFactory
  List<DynamicTest> mariadb() {
    return tests(Database.MARIADB);
  }

  @TestFactory
  @Tag("full")
  List<DynamicTest> mysql() {
    return tests(Database.MYSQL.assumeAvailable());
  }

  @AfterEach
  void stop() {
    sites.close();
  }

  private List<DynamicTest> tests(Database database) {
    List<DynamicTest> tests = new ArrayList<>();
    for (Case subject : Case.on(database)) {
      if (applications.programs(subject).isEmpty()) {
        continue;
      }
      // JUnit's default timeout does not cover dynamic tests.
      tests.add(
          dynamicTest(
              subject.path() + " " + subject.traits(),
              () ->
                  assertTimeoutPreemptively(
                      Duration.ofMinutes(5), () -> check(subject), Case.replay(subject.path()))));
    }
    if (Case.ONLY.isEmpty()) {
      tests.add(dynamicTest("the run is not vacuous", this::assertNotVacuous));
    }
    if (!tests.isEmpty()) {
      for (EarlierRelease release : EarlierRelease.compared()) {
        tests.add(
            dynamicTest(
                "what was correct on " + release + " still is",
                () -> assertNothingNewFails(release)));
      }
    }
    return tests;
  }

  private void check(Case subject) throws SQLException {
    long start = System.nanoTime();
    int earlier = results.size();
    try (Examiner examiner = sites.open(subject)) {
      for (int program : applications.programs(subject)) {
        results.addAll(examiner.examine(program, true));
      }
    } catch (SQLException | RuntimeException | AssertionError e) {
      sites.discard();
      throw e;
    } finally {
      System.out.printf(
          "Seed %d, %s %s: %s in %d ms%n",
          Case.SEED,
          subject.path(),
          subject.traits(),
          results.stream()
              .skip(earlier)
              .collect(groupingBy(Result::verdict, TreeMap::new, counting())),
          (System.nanoTime() - start) / 1_000_000);
    }
  }

  /**
   * A program that gives another result than unfenced has already failed its case, so only the
   * cases with a refusal or one of the {@link Limits} need the earlier release.
   */
  private void assertNothingNewFails(EarlierRelease release) throws IOException {
    List<Result> failed =
        results.stream()
            .filter(it -> it.verdict() == Verdict.REFUSED || it.verdict() == Verdict.LIMITED)
            .distinct()
            .toList();
    if (failed.isEmpty()) {
      return;
    }
    sites.close();
    List<String> correct =
        release.correctPrograms(
            applications, failed.stream().map(it -> Case.of(it.program())).distinct().toList());
    List<Result> broken = failed.stream().filter(it -> correct.contains(it.program())).toList();
    System.out.printf(
        "Failing: %s; of these, correct on %s: %s%n", byLimit(failed), release, byLimit(broken));
    assertThat(broken.stream().filter(it -> !release.isKnownBreak(it)))
        .as("correct on %s, and failing now; %s", release, Case.replay("PATH"))
        .isEmpty();
  }

  private static Map<String, Long> byLimit(List<Result> failed) {
    return failed.stream()
        .collect(
            groupingBy(it -> Objects.toString(it.limit(), "REFUSED"), TreeMap::new, counting()));
  }

  private void assertNotVacuous() {
    assertThat(results.stream().map(Result::verdict).distinct())
        .as("seed %d", Case.SEED)
        .contains(Verdict.EQUAL, Verdict.LOST_AND_ROLLED_BACK, Verdict.LOST_AND_PARTIAL);
    assertThat(results.stream().filter(Result::deposited).count())
        .as("deposits of successors, seed %d", Case.SEED)
        .isGreaterThan(Case.WRAPPERS);
    // Only the programs of the annotation borrow a second connection.
    if (results.stream().anyMatch(it -> it.number() < Case.FIRST_OF_DATABASE)) {
      assertThat(results.stream().filter(Result::usedReplica).count())
          .as("calls that used the replica, seed %d", Case.SEED)
          .isPositive();
    }
  }
}
