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
        int threads = baseline.threads();
        String title = threads == 1 ? "One thread:" : threads + " threads on one account:";
        lines.addAll(List.of("", title, "", row(HEADER), "|" + " --- |".repeat(HEADER.size())));
        results.stream()
            .filter(result -> result.threads() == threads)
            .forEach(result -> lines.add(row(cells(result, baseline))));
      }
    }
    return lines;
  }

  private static List<String> cells(DepositResult result, DepositResult baseline) {
    List<Slice> slices = result.slices();
    Spread ratio =
        Spread.of(
            IntStream.range(0, slices.size())
                .mapToDouble(
                    round ->
                        slices.get(round).callsPerSecond()
                            / baseline.slices().get(round).callsPerSecond()));
    return List.of(
        result.variant().title(),
        Spread.of(slices.stream().mapToDouble(Slice::callsPerSecond)).text(),
        ratio.text(),
        Numbers.format(median(slices, Slice::roundTrips, Slice::calls)),
        Numbers.micros(median(slices, Slice::cpuNanos, Slice::calls)),
        Numbers.formatInteger(100 * median(slices, Slice::jitNanos, Slice::elapsedNanos)),
        balance(result));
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
