package dev.holdfast.benchmarks.report;

import dev.holdfast.benchmarks.partitions.PartitionsResult;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Formats the results of the benchmark of partitions, with a column per store. */
public final class PartitionsReport {

  private final List<PartitionsResult> results;
  private final Table table = new Table();

  private PartitionsReport(List<PartitionsResult> results) {
    this.results = results;
  }

  /** Returns the report's lines. */
  public static List<String> lines(List<PartitionsResult> results) {
    return new PartitionsReport(results).lines();
  }

  private List<String> lines() {
    row("", it -> it.store().title());
    row("gap when a member leaves, s", it -> spread(it.leaveGaps()).text());
    row("gap when a member is killed, s", it -> spread(it.killGaps()).text());
    row("calls/s with 16 partitions", it -> Numbers.format(it.callsWithFew()));
    row("calls/s with 1,024 partitions", it -> Numbers.format(it.callsWithMany()));
    row("50 members start, s", it -> Numbers.format(it.crowd().started()));
    row("49 of them leave, s", it -> Numbers.format(it.crowd().shrunk()));
    row("49 join again, s", it -> Numbers.format(it.crowd().grown()));
    row("leases lost", it -> Long.toString(it.crowd().lostLeases()));
    row("steps/s of 1 process", it -> spread(it.oneProcess()).text());
    row("steps/s of 3 processes", it -> spread(it.threeProcesses()).text());
    row(
        "3 processes to 1",
        it ->
            Numbers.format(
                spread(it.threeProcesses()).median() / spread(it.oneProcess()).median()));
    return Stream.concat(Stream.of(""), table.lines().stream()).toList();
  }

  private void row(String title, Function<PartitionsResult, String> cell) {
    table.add(Stream.concat(Stream.of(title), results.stream().map(cell)).toList());
  }

  private static Spread spread(List<Double> figures) {
    return Spread.of(figures.stream().mapToDouble(Double::doubleValue));
  }
}
