package dev.holdfast.guard.testing;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Oracle.Verdict;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs generated programs through generated wrappers, to show that fencing changes nothing while
 * the lock is held, loses no update when it is lost, and never writes to a replica. In CI, only the
 * {@linkplain Applications#refusedInCi known programs} may be refused. Each of an application's
 * {@link AbstractBank#alternatives} repeats the annotation's runs.
 *
 * <p>{@code -Dseed=7 -Dgenerated.case=MYSQL/SQL/2/4} replays program 4 of wrapper 2. A shorter path
 * replays all that is below it, which matters if a failure depends on what Holdfast learned from
 * earlier calls. {@code -Dgenerated.options='&a=1&b=2'} replaces the drawn driver options, and
 * {@code -Dgenerated.scale=3} runs three wrappers of each family. {@code -Dgenerated.size=CI} sets
 * the {@link Size} of a full run.
 */
@Tag("slow")
public abstract class GeneratedEquivalenceContract {

  /**
   * Expected failures, by seed and path. Several transactions have locked the guard row together,
   * and a kept read-only transaction cannot tell that they have ended. {@code KeptTransactionTest}
   * shows why its call must not write then.
   */
  private static final Set<String> NEEDLESS_REFUSALS = Set.of("7 POSTGRESQL/MEMORY/7/0");

  private final Database database;
  private final Applications applications;
  private final List<Result> results = new ArrayList<>();
  private Cluster cluster;
  private Sites sites;

  protected GeneratedEquivalenceContract(Database database, Applications applications) {
    this.database = database;
    this.applications = applications;
  }

  @AfterEach
  void stop() {
    try (Cluster _ = cluster) {
      if (sites != null) {
        sites.close();
      }
    }
  }

  @TestFactory
  List<DynamicTest> programs() {
    database.assumeAvailable();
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
    if (Case.isRunOfCi()) {
      tests.add(dynamicTest("only the known programs are refused", this::assertNothingNewFails));
    }
    return tests;
  }

  private void check(Case subject) throws SQLException {
    if (cluster == null) {
      cluster = new Cluster(DatabaseProgram.valueOf(database.name()));
      sites = new Sites(cluster, applications);
    }
    long start = System.nanoTime();
    int earlier = results.size();
    try (Examiner examiner = sites.open(subject)) {
      for (int program : applications.programs(subject)) {
        if (NEEDLESS_REFUSALS.contains(Case.SEED + " " + subject.path() + "/" + program)) {
          assertThatThrownBy(() -> examiner.examine(program))
              .hasMessageStartingWith("refused on an ordinary pool")
              .hasCauseInstanceOf(LockNotAcquiredException.class);
        } else {
          results.addAll(examiner.examine(program));
        }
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

  /** The oracle accepts any refusal on an unusual wrapper, even of a program that should work. */
  private void assertNothingNewFails() {
    List<String> known = applications.refusedInCi();
    assertThat(results.stream().filter(Result::failed).map(Result::path).distinct())
        .filteredOn(path -> !known.contains(path) && !known.contains(Case.of(path).path()))
        .as(Case.replay("PATH"))
        .isEmpty();
  }

  private void assertNotVacuous() {
    assertThat(results.stream().map(Result::verdict).distinct())
        .as("seed %d", Case.SEED)
        .contains(Verdict.EQUAL, Verdict.LOST_AND_ROLLED_BACK, Verdict.LOST_AND_PARTIAL);
    assertThat(results.stream().filter(Result::deposited).count())
        .as("deposits of successors, seed %d", Case.SEED)
        .isGreaterThan(Case.on(database).size());
    // Only the programs of the annotation borrow a second connection.
    if (results.stream().anyMatch(it -> it.number() < Case.FIRST_OF_DATABASE)) {
      assertThat(results.stream().filter(Result::usedReplica).count())
          .as("calls that used the replica, seed %d", Case.SEED)
          .isPositive();
    }
  }
}
