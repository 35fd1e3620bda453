package dev.holdfast.benchmarks.report;

import dev.holdfast.benchmarks.measure.CommandStats;
import dev.holdfast.benchmarks.measure.ProcessUsage;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.run.ContestantResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Formats the CPU time of one contestant (lock implementation) by server command and by client
 * thread, per acquire-release cycle.
 */
final class CpuBreakdown {

  private CpuBreakdown() {}

  static List<String> lines(ContestantResult result) {
    Round total = result.total();
    List<String> lines = new ArrayList<>();
    lines.add("");
    lines.add(result.kind().id() + ", on the server:");
    lines.addAll(commands(result, total).lines());
    lines.add("");
    lines.add(result.kind().id() + ", in its processes:");
    lines.addAll(threads(total).lines());
    return lines;
  }

  /** A script's time includes the commands that it calls, so the rows do not sum to the total. */
  private static Table commands(ContestantResult result, Round total) {
    double cycles = total.clients().cycles();
    Table table = new Table();
    table.add(List.of("", "sent/cycle", "run/cycle", "us/call", "us/cycle"));
    Map<String, CommandStats> commands = total.server().commands();
    for (String name : new TreeSet<>(commands.keySet())) {
      CommandStats usage = commands.getOrDefault(name, new CommandStats(0, 0));
      table.add(
          List.of(
              "  " + name,
              Numbers.format(result.commandsPerCycle().getOrDefault(name, 0.0)),
              Numbers.format(usage.calls() / cycles),
              Numbers.format((double) usage.micros() / usage.calls()),
              Numbers.format(usage.micros() / cycles)));
    }
    table.add(List.of("  CPU", "", "", "", Numbers.format(total.serverMicrosPerCycle())));
    return table;
  }

  private static Table threads(Round total) {
    double cycles = total.clients().cycles();
    ProcessUsage usage = total.clients().usage();
    Table table = new Table();
    table.add(List.of("", "CPU us/cycle"));
    long javaThreadNanos = 0;
    for (String name : new TreeSet<>(usage.cpuNanosByGroup().keySet())) {
      long nanos = usage.cpuNanosByGroup().getOrDefault(name, 0L);
      javaThreadNanos += nanos;
      table.add(List.of("  " + name, Numbers.micros(nanos / cycles)));
    }
    table.add(
        List.of(
            "  compiler, collector",
            Numbers.micros((usage.cpuNanos() - javaThreadNanos) / cycles)));
    table.add(List.of("  all", Numbers.micros(usage.cpuNanos() / cycles)));
    table.add(List.of("  allocated bytes/cycle", Numbers.format(usage.allocatedBytes() / cycles)));
    return table;
  }
}
