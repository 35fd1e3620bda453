package dev.holdfast.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.CommandStats;
import dev.holdfast.benchmarks.measure.Handoffs;
import dev.holdfast.benchmarks.measure.Histograms;
import dev.holdfast.benchmarks.measure.ProcessUsage;
import dev.holdfast.benchmarks.measure.ProxyUsage;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.benchmarks.measure.SliceResult;
import dev.holdfast.benchmarks.run.ContestantResult;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class CaseReportTest {

  @Test
  void ratio_showsTheMedianOfTheRoundsAndItsTarget() {
    List<String> lines =
        report(
            result(ContestantKind.RAW, round(1_000, 10), round(2_000, 10), round(4_000, 10)),
            result(ContestantKind.HOLDFAST, round(950, 5), round(1_600, 5), round(3_800, 5)));

    assertThat(lines)
        .contains(
            "holdfast / raw, cycles/s: 0.95 (0.80 to 0.95), target 0.9, met",
            "holdfast / redisson, cycles/s: not measured");
  }

  @Test
  void ratio_belowItsTarget_isReportedAsMissed() {
    List<String> lines =
        report(
            result(ContestantKind.RAW, round(1_000, 10)),
            result(ContestantKind.REDISSON, round(1_000, 10)),
            result(ContestantKind.HOLDFAST, round(890, 8)));

    assertThat(lines)
        .contains(
            "holdfast / raw, cycles/s: 0.89 (0.89 to 0.89), target 0.9, missed",
            "holdfast / redisson, cycles/s: 0.89 (0.89 to 0.89)");
  }

  @Test
  void failedContestant_isNamedWithItsReasonAndNotInTheTable() {
    ContestantResult failed =
        new ContestantResult(
            ContestantKind.REDISSON, List.of(round(1, 1)), Map.of(), Optional.of("it broke"));

    List<String> lines = report(failed, result(ContestantKind.RAW, round(1_000, 10)));

    assertThat(lines).contains("redisson failed: it broke");
    assertThat(lines).noneMatch(line -> line.matches("redisson +[0-9].*"));
    assertThat(lines).anyMatch(line -> line.matches("raw +1,000 .*"));
  }

  @Test
  void details_listCommandsAndThreads() {
    List<String> lines =
        new CaseReport(BenchCase.OWN_KEY_1, List.of(result(ContestantKind.RAW, round(1_000, 10))))
            .lines(/* details= */ true);

    assertThat(lines)
        .anyMatch(line -> line.matches(" +evalsha +1\\.00 +2\\.00 +3\\.00 +6\\.00"))
        .anyMatch(line -> line.matches(" +worker +4\\.00"));
  }

  @Test
  void delayedCase_showsTheAddedRoundTripAndTheProxysCpuTime() {
    Round direct = round(1_000, 10);
    ProxyUsage proxy = new ProxyUsage(30_000_000, 4_000, 4_000 * 520_000L);
    Round delayed = new Round(direct.clients(), direct.server(), proxy, direct.handoffs());

    assertThat(report(result(ContestantKind.RAW, delayed, delayed)))
        .anyMatch(line -> line.matches(".* delay +proxy us"))
        .anyMatch(line -> line.matches("raw .* 1,040 +30\\.0"));
  }

  private static List<String> report(ContestantResult... results) {
    return new CaseReport(BenchCase.OWN_KEY_1, List.of(results)).lines(/* details= */ false);
  }

  static ContestantResult result(ContestantKind kind, Round... rounds) {
    return new ContestantResult(kind, List.of(rounds), Map.of("evalsha", 1.0), Optional.empty());
  }

  static Round round(long cyclesPerSecond, long serverMicrosPerCycle) {
    Histogram histogram = Histograms.create();
    histogram.recordValue(1_000_000_000 / cyclesPerSecond);
    ProcessUsage usage =
        new ProcessUsage(
            9_000 * cyclesPerSecond, Map.of("worker", 4_000 * cyclesPerSecond), cyclesPerSecond, 0);
    SliceResult clients =
        new SliceResult(cyclesPerSecond, 1_000_000_000, histogram, histogram, histogram, usage);
    ServerUsage server =
        new ServerUsage(
            serverMicrosPerCycle * cyclesPerSecond,
            Map.of("evalsha", new CommandStats(2 * cyclesPerSecond, 6 * cyclesPerSecond)));
    return new Round(clients, server, ProxyUsage.NONE, new Handoffs());
  }
}
