package dev.holdfast.benchmarks.report;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.Comparison;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.measure.Handoffs;
import dev.holdfast.benchmarks.measure.Histograms;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.run.ContestantResult;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Formats the results of one benchmark case as text, with a row per contestant (lock
 * implementation). A cycle is one acquire and one release. Handoff latency is measured from both
 * the start and the end of a release to the next holder's acquisition.
 */
public final class CaseReport {

  private static final List<String> HEADER =
      List.of(
          "",
          "cycles/s",
          "min-max",
          "acquire p50",
          "p99",
          "release p50",
          "p99",
          "cycle p50",
          "p99",
          "server us",
          "commands",
          "client us",
          "JIT %");
  private static final List<String> HANDOFF_HEADER =
      List.of(
          "",
          "handoffs/s",
          "from release start p50",
          "p99",
          "mean",
          "from release end p50",
          "p99",
          "overlaps");

  private final BenchCase benchCase;
  private final List<ContestantResult> results;

  /** Creates a report from one result per contestant. */
  public CaseReport(BenchCase benchCase, List<ContestantResult> results) {
    this.benchCase = benchCase;
    this.results = List.copyOf(results);
  }

  /**
   * Returns the report's lines.
   *
   * @param details whether to include a breakdown of CPU time
   */
  public List<String> lines(boolean details) {
    List<String> lines = new ArrayList<>();

    lines.addAll(cycleTable().lines());
    if (benchCase.scenario() instanceof Scenario.Cycles load && load.hasHandoffs()) {
      lines.add("");
      lines.addAll(handoffTable().lines());
    }
    lines.add("");
    results.stream()
        .filter(result -> result.failure().isPresent())
        .forEach(result -> lines.add(result.kind() + " failed: " + result.failure().orElseThrow()));
    benchCase.comparisons().forEach(comparison -> lines.add(line(comparison)));
    if (details) {
      succeeded().forEach(result -> lines.addAll(CpuBreakdown.lines(result)));
    }
    return lines;
  }

  private String line(Comparison comparison) {
    String figure =
        Ratio.of(benchCase, comparison, results)
            .map(ratio ->
                ratio.spread().text() + ratio.verdict().map(text -> ", target " + text).orElse(""))
            .orElse("not measured");
    return "%s / %s, %s/s: %s"
        .formatted(comparison.holdfast(), comparison.peer(), comparison.metric(), figure);
  }

  private List<ContestantResult> succeeded() {
    return results.stream().filter(result -> result.failure().isEmpty()).toList();
  }

  private Table cycleTable() {
    Table table = new Table();
    boolean delayed = succeeded().stream().anyMatch(result -> result.total().proxy().chunks() > 0);
    List<String> header = new ArrayList<>(HEADER);
    if (delayed) {
      header.addAll(List.of("delay", "proxy us"));
    }
    table.add(header);
    for (ContestantResult result : succeeded()) {
      Round total = result.total();
      double sent =
          result.commandsPerCycle().values().stream().mapToDouble(Double::doubleValue).sum();
      List<String> row = new ArrayList<>();
      row.add(result.kind().id());
      row.add(Numbers.format(total.clients().cyclesPerSecond()));
      row.add(formatThroughputRange(result.rounds()));
      addPercentiles(row, total.clients().acquire());
      addPercentiles(row, total.clients().release());
      addPercentiles(row, total.clients().cycle());
      row.add(Numbers.format(total.serverMicrosPerCycle()));
      row.add(Numbers.format(sent));
      row.add(Numbers.format(total.clientMicrosPerCycle()));
      row.add(Numbers.formatInteger(total.clients().jitShare() * 100));
      if (delayed) {
        row.add(Numbers.micros(total.proxy().roundTripNanos()));
        row.add(Numbers.micros((double) total.proxy().cpuNanos() / total.clients().cycles()));
      }
      table.add(row);
    }
    return table;
  }

  private Table handoffTable() {
    Table table = new Table();
    table.add(HANDOFF_HEADER);
    for (ContestantResult result : succeeded()) {
      Round total = result.total();
      Handoffs handoffs = total.handoffs();
      Histogram begin = handoffs.fromReleaseBegin();
      List<String> row = new ArrayList<>();
      row.add(result.kind().id());
      row.add(Numbers.format(total.handoffsPerSecond()));
      addPercentiles(row, begin);
      row.add(Numbers.micros(begin.getMean()));
      addPercentiles(row, handoffs.fromReleaseEnd());
      row.add(Long.toString(handoffs.overlaps()));
      table.add(row);
    }
    return table;
  }

  private static String formatThroughputRange(List<Round> rounds) {
    DoubleSummaryStatistics rates =
        rounds.stream().mapToDouble(round -> round.clients().cyclesPerSecond()).summaryStatistics();
    return Numbers.format(rates.getMin()) + "-" + Numbers.format(rates.getMax());
  }

  private static void addPercentiles(List<String> row, Histogram histogram) {
    row.add(Numbers.micros(Histograms.percentileNanos(histogram, 50)));
    row.add(Numbers.micros(Histograms.percentileNanos(histogram, 99)));
  }
}
