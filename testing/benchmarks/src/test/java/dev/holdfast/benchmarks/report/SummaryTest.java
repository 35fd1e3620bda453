package dev.holdfast.benchmarks.report;

import static dev.holdfast.benchmarks.report.CaseReportTest.result;
import static dev.holdfast.benchmarks.report.CaseReportTest.round;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.HoldLog;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.run.ContestantResult;
import dev.holdfast.benchmarks.run.ManyLocksRun;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SummaryTest {

  private final Summary summary = new Summary(Duration.ofSeconds(5));

  @Test
  void tables_showMediansRangesAndMissingMeasurements() {
    summary.addCycles(
        BenchCase.OWN_KEY_64,
        Duration.ZERO,
        List.of(
            result(ContestantKind.RAW, round(1_000, 1), round(2_000, 1)),
            result(ContestantKind.HOLDFAST, round(500, 1), round(1_400, 1))));
    summary.addRecovery(BenchCase.RECOVERY, Stream.of(5, 3, 4).map(Duration::ofSeconds).toList());

    assertThat(summary.markdown())
        .contains(
            "| Redis: own lock, 64 threads | 950/s | raw commands | 1,500 | 0.60 (0.50 to 0.70)"
                + " | 1.2, missed |",
            "| Redis: own lock, 64 threads |  | Redisson |  | not measured |  |",
            "| Redis | not measured | not measured | 950 (500 to 1,400) | 4.00 (3.00 to 5.00) |");
  }

  @Test
  void optionsAndDelays_haveTablesAndChartSectionsOfTheirOwn() {
    List<ContestantResult> results =
        List.of(
            result(ContestantKind.CURATOR, round(100, 1)),
            result(ContestantKind.HOLDFAST, round(200, 1)),
            result(ContestantKind.HOLDFAST_CACHED, round(900, 1)));

    summary.addCycles(BenchCase.ZOOKEEPER_OWN_KEY_64, Duration.ZERO, results);
    summary.addCycles(BenchCase.ZOOKEEPER_DELAYED_OWN_KEY_1, Duration.ofMillis(1), results);

    assertThat(summary.markdown())
        .filteredOn(line -> line.startsWith("###") || line.contains("Curator"))
        .map(line -> line.replaceFirst("/s .*", ""))
        .containsExactly(
            "### Defaults, 1 ms added per round trip",
            "| ZooKeeper: own lock, 1 thread | 200",
            "### Defaults, no network delay",
            "| ZooKeeper: own lock, 64 threads | 200",
            "### With lockCache=500ms, 1 ms added per round trip",
            "| ZooKeeper: own lock, 1 thread | 900",
            "### Stores, with defaults and no network delay");
    assertThat(summary.chart())
        .containsSubsequence(
            "Defaults, 1 ms", "2.00×", "Defaults, no", "2.00×", "With lockCache", "9.00×");
  }

  @Test
  void caseRunWithADelay_isLeftOutOfTheStoreTable() {
    summary.addCycles(
        BenchCase.OWN_KEY_64,
        Duration.ofMillis(1),
        List.of(result(ContestantKind.HOLDFAST, round(500, 1))));

    assertThat(summary.markdown()).noneMatch(line -> line.startsWith("| Redis |"));
  }

  @Test
  void resultThatViolatesMutualExclusion_isNotPublished() {
    HoldLog holds = new HoldLog();
    holds.add(1, 5, 6);
    Round overlapping = round(1_000, 1);
    overlapping.handoffs().add(List.of(List.of(holds), List.of(holds)));

    summary.addCycles(
        BenchCase.ETCD_HANDOFF,
        Duration.ZERO,
        List.of(
            result(ContestantKind.JETCD, round(100, 1)),
            result(ContestantKind.HOLDFAST, overlapping)));

    assertThat(summary.markdown())
        .contains("| etcd: one lock, 8 JVMs |  | jetcd |  | not measured |  |");
    assertThat(summary.chart()).doesNotContain("jetcd");
  }

  @Test
  void handoffRatio_countsOnlyChangesOfTheOwningProcess() {
    summary.addCycles(
        BenchCase.POSTGRESQL_HANDOFF,
        Duration.ZERO,
        List.of(
            result(ContestantKind.SHEDLOCK, roundWithOwners(0, 0, 0, 1, 1, 1, 0, 0)),
            result(ContestantKind.HOLDFAST, roundWithOwners(0, 1, 0, 1))));

    assertThat(summary.markdown())
        .contains(
            "| PostgreSQL: one lock, 2 JVMs, handoffs | 3/s | ShedLock | 2 | 1.50 (1.50 to 1.50)"
                + " | 2, missed |",
            "| PostgreSQL: one lock, 2 JVMs | 4/s | ShedLock | 8 | 0.50 (0.50 to 0.50)"
                + " | 0.6, missed |");
    assertThat(summary.chart()).contains("2 JVMs, handoffs<", "2 JVMs<");
  }

  /** A round of one second in which two processes held the lock in the given order. */
  private static Round roundWithOwners(int... owners) {
    List<HoldLog> processes = List.of(new HoldLog(), new HoldLog());
    for (int hold = 0; hold < owners.length; hold++) {
      processes.get(owners[hold]).add(10L * hold, 10L * hold + 1, 10L * hold + 2);
    }
    Round round = round(owners.length, 1);
    round.handoffs().add(processes.stream().map(List::of).toList());
    return round;
  }

  @Test
  void manyLocks_targetsAreUpperBounds() {
    ManyLocksRun.Result result =
        new ManyLocksRun.Result(
            1_000, 601, Duration.ofMillis(200), Duration.ofSeconds(2), 7, Duration.ofSeconds(45));

    assertThat(summary.addManyLocks(result))
        .containsExactly(
            "client heap per held lock: 601 bytes, target 600, missed",
            "`close()` with 1,000 locks, free for others: 0.20 s, target 1, met",
            "`close()` with 1,000 locks, returns: 2.00 s",
            "`close()` with 1,000 locks, keys left: 7 after 45.0 s, target 0, missed");
  }
}
