package dev.holdfast.benchmarks.report;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Comparison;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Histograms;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.run.ContestantResult;
import dev.holdfast.benchmarks.run.ManyLocksRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Collects the benchmark results into the tables and the chart of docs/performance.md. A peer is
 * another lock library, and a cycle is one acquire and one release.
 */
public final class Summary {

  private static final int BYTES_PER_LOCK_TARGET = 600;
  private static final int RELEASE_SECONDS_TARGET = 1;
  private static final String MISSING = "not measured";

  private enum Column {
    ACQUIRE,
    HANDOFF,
    THROUGHPUT,
    RECOVERY
  }

  private record Figure(String title, String value, String verdict) {
    String line() {
      return title + ": " + value + (verdict.isEmpty() ? "" : ", target " + verdict);
    }
  }

  private final Duration recoveryTtl;
  private final SortedMap<Section, List<Ratio>> ratios = new TreeMap<>();
  private final SortedMap<Section, List<String>> peerRows = new TreeMap<>();
  private final Map<BenchStore, Map<Column, String>> storeCells = new EnumMap<>(BenchStore.class);

  public Summary(Duration recoveryTtl) {
    this.recoveryTtl = recoveryTtl;
  }

  /**
   * Adds the results of a case. A comparison without results is still listed, as "not measured".
   *
   * @param delay the time that was added to each round trip
   */
  public void addCycles(BenchCase benchCase, Duration delay, List<ContestantResult> results) {
    for (Comparison comparison : benchCase.comparisons()) {
      Optional<Ratio> ratio = Ratio.of(benchCase, comparison, results);
      Section section = new Section(comparison.holdfast().option(), delay);
      ratio.ifPresent(
          found -> ratios.computeIfAbsent(section, key -> new ArrayList<>()).add(found));
      rowsOf(section)
          .add(
              ratio
                  .map(Summary::peerRow)
                  .orElse(
                      row(
                          benchCase.title(comparison),
                          "",
                          comparison.peer().title(),
                          "",
                          MISSING,
                          "")));
    }
    if (delay.isZero()) {
      addStoreFigure(benchCase, results);
    }
  }

  private List<String> rowsOf(Section section) {
    return peerRows.computeIfAbsent(section, key -> new ArrayList<>());
  }

  /** Fills a cell of the table that compares stores, if the case's workload has a column there. */
  private void addStoreFigure(BenchCase benchCase, List<ContestantResult> results) {
    Stream<Round> holdfastRounds =
        ContestantResult.validRounds(ContestantKind.HOLDFAST, results).stream();
    if (benchCase.scenario().equals(Scenario.Cycles.keyPerThread(1))) {
      putStoreCell(
          benchCase,
          Column.ACQUIRE,
          medianMicros(holdfastRounds.map(round -> round.clients().acquire())));
    } else if (benchCase.scenario().equals(Scenario.Cycles.LOW_LOAD)) {
      putStoreCell(
          benchCase,
          Column.HANDOFF,
          medianMicros(holdfastRounds.map(round -> round.handoffs().fromReleaseBegin())));
    } else if (benchCase.scenario().equals(Scenario.Cycles.keyPerThread(64))) {
      putStoreCell(
          benchCase,
          Column.THROUGHPUT,
          holdfastRounds.mapToDouble(round -> round.clients().cyclesPerSecond()));
    }
  }

  /** Adds a store's recovery times, and returns them as lines for the text report. */
  public List<String> addRecovery(BenchCase benchCase, List<Duration> times) {
    String cell =
        putStoreCell(benchCase, Column.RECOVERY, times.stream().mapToDouble(Numbers::seconds));
    return List.of(recoveryTitle() + ": " + cell);
  }

  /** Adds the many-locks case, and returns it as lines for the text report. */
  public List<String> addManyLocks(ManyLocksRun.Result result) {
    String close = "`close()` with " + Numbers.formatInteger(result.locks()) + " locks, ";
    double releaseSeconds = Numbers.seconds(result.timeUntilFree());
    List<Figure> figures =
        List.of(
            new Figure(
                "client heap per held lock",
                Numbers.formatInteger(result.bytesPerLock()) + " bytes",
                Numbers.verdict(
                    BYTES_PER_LOCK_TARGET, result.bytesPerLock() <= BYTES_PER_LOCK_TARGET)),
            new Figure(
                close + "free for others",
                seconds(result.timeUntilFree()),
                Numbers.verdict(RELEASE_SECONDS_TARGET, releaseSeconds <= RELEASE_SECONDS_TARGET)),
            new Figure(close + "returns", seconds(result.timeToClose()), ""),
            new Figure(
                close + "keys left",
                Numbers.formatInteger((double) result.keysLeft())
                    + " after "
                    + seconds(result.timeToKeyCount()),
                Numbers.verdict(0, result.keysLeft() == 0)));
    for (Figure figure : figures) {
      rowsOf(new Section("", Duration.ZERO))
          .add(row("Redis: " + figure.title(), figure.value(), "", "", "", figure.verdict()));
    }
    return figures.stream().map(Figure::line).toList();
  }

  /**
   * Returns Markdown tables with headings: a comparison with peers for each option and delay, and
   * the comparison of stores.
   */
  public List<String> markdown() {
    List<String> lines = new ArrayList<>();
    peerRows.forEach((section, rows) -> {
      lines.addAll(List.of("### " + section.title(), ""));
      lines.addAll(header("case", "Holdfast", "peer", "peer's rate", "ratio", "target"));
      lines.addAll(rows);
      lines.add("");
    });
    lines.addAll(List.of("### Stores, with defaults and no network delay", ""));
    lines.addAll(
        header("store", "acquire, µs", "handoff, µs", "cycles/s, 64 threads", recoveryTitle()));
    storeCells.forEach((store, cells) -> {
      Stream<String> figures =
          Stream.of(Column.values()).map(column -> cells.getOrDefault(column, MISSING));
      lines.add(row(Stream.concat(Stream.of(store.title()), figures).toArray(String[]::new)));
    });
    return lines;
  }

  /** The ratios to peers as an SVG document. */
  public String chart() {
    return new RatioChart(ratios).svg();
  }

  private String putStoreCell(BenchCase benchCase, Column column, DoubleStream rounds) {
    double[] figures = rounds.toArray();
    String cell = figures.length == 0 ? MISSING : Spread.of(Arrays.stream(figures)).text();
    storeCells
        .computeIfAbsent(benchCase.store(), store -> new EnumMap<>(Column.class))
        .put(column, cell);
    return cell;
  }

  private String recoveryTitle() {
    return "recovery at a " + Numbers.formatExact(Numbers.seconds(recoveryTtl)) + " s TTL, s";
  }

  private static DoubleStream medianMicros(Stream<Histogram> rounds) {
    return rounds
        .filter(times -> times.getTotalCount() > 0)
        .mapToDouble(times -> Histograms.percentileNanos(times, 50) / 1_000);
  }

  private static String seconds(Duration time) {
    return Numbers.format(Numbers.seconds(time)) + " s";
  }

  private static String peerRow(Ratio ratio) {
    return row(
        ratio.title(),
        Numbers.formatInteger(ratio.holdfast()) + "/s",
        ratio.comparison().peer().title(),
        Numbers.formatInteger(ratio.peer()),
        ratio.spread().text(),
        ratio.verdict().orElse(""));
  }

  private static List<String> header(String... titles) {
    return List.of(row(titles), "|" + " --- |".repeat(titles.length));
  }

  private static String row(String... cells) {
    return "| " + String.join(" | ", cells) + " |";
  }
}
