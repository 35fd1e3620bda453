package dev.holdfast.benchmarks.report;

import dev.holdfast.benchmarks.deposit.DepositResult;
import dev.holdfast.benchmarks.deposit.DepositResult.Slice;
import dev.holdfast.benchmarks.deposit.Variant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** Formats the results of the deposit benchmark as Markdown, with a table per number of threads. */
public final class DepositReport {

  private static final List<String> HEADER =
      List.of(
          "deposit",
          "calls/s",
          "ratio to FOR UPDATE",
          "ratio to Redisson",
          "longest call, ms",
          "round trips",
          "client µs",
          "JIT %",
          "balance");

  private DepositReport() {}

  /** Returns the report's lines. */
  public static List<String> lines(List<DepositResult> results) {
    List<String> lines = new ArrayList<>();
    for (DepositResult baseline : results) {
      if (baseline.variant() == Variant.FOR_UPDATE) {
        List<DepositResult> table =
            results.stream().filter(result -> result.threads() == baseline.threads()).toList();
        DepositResult redisson =
            table.stream()
                .filter(result -> result.variant() == Variant.REDISSON)
                .findFirst()
                .orElseThrow();
        lines.addAll(
            List.of("", title(baseline), "", row(HEADER), "|" + " --- |".repeat(HEADER.size())));
        table.forEach(result -> lines.add(row(cells(result, baseline, redisson))));
      }
    }
    return lines;
  }

  private static String title(DepositResult result) {
    String instances = result.instances() == 1 ? "" : " in " + result.instances() + " instances";
    return result.threads() == 1
        ? "One thread:"
        : result.threads() + " threads" + instances + " on one account:";
  }

  private static List<String> cells(
      DepositResult result, DepositResult forUpdate, DepositResult redisson) {
    List<Slice> slices = result.slices();
    return List.of(
        result.variant().title(),
        Spread.of(slices.stream().mapToDouble(Slice::callsPerSecond)).text(),
        ratio(slices, forUpdate.slices()).text(),
        ratio(slices, redisson.slices()).text(),
        Numbers.format(
            slices.stream().mapToLong(Slice::longestCallNanos).max().orElseThrow() / 1e6),
        Numbers.format(median(slices, Slice::roundTrips, Slice::calls)),
        Numbers.micros(median(slices, Slice::cpuNanos, Slice::calls)),
        Numbers.formatInteger(100 * median(slices, Slice::jitNanos, Slice::elapsedNanos)),
        balance(result));
  }

  private static Spread ratio(List<Slice> slices, List<Slice> baseline) {
    return Spread.of(
        IntStream.range(0, slices.size())
            .mapToDouble(round ->
                slices.get(round).callsPerSecond() / baseline.get(round).callsPerSecond()));
  }

  private static double median(
      List<Slice> slices, ToLongFunction<Slice> figure, ToLongFunction<Slice> per) {
    return Spread.of(
            slices.stream()
                .mapToDouble(slice -> (double) figure.applyAsLong(slice) / per.applyAsLong(slice)))
        .median();
  }

  private static String balance(DepositResult result) {
    if (!result.isValid()) {
      return "WRONG by " + -result.lostDeposits() + " deposits";
    }
    return result.lostDeposits() == 0 ? "correct" : "loses updates";
  }

  private static String row(List<String> cells) {
    return "| " + String.join(" | ", cells) + " |";
  }
}
