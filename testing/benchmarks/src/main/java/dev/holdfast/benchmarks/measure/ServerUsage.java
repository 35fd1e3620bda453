package dev.holdfast.benchmarks.measure;

import java.util.Map;
import java.util.TreeMap;

/**
 * The resources that a server process has used.
 *
 * @param cpuMicros user and system time
 * @param commands the statistics by lower-case command name
 */
public record ServerUsage(long cpuMicros, Map<String, CommandStats> commands) {

  /** Zero usage. */
  public static final ServerUsage NONE = new ServerUsage(0, Map.of());

  private static final CommandStats NO_CALLS = new CommandStats(0, 0);

  /** Copies the map. */
  public ServerUsage {
    commands = Map.copyOf(commands);
  }

  /** Returns the sum of both usages. */
  public ServerUsage plus(ServerUsage other) {
    Map<String, CommandStats> sum = new TreeMap<>(commands);
    other.commands.forEach((name, stats) -> sum.merge(name, stats, CommandStats::plus));
    return new ServerUsage(cpuMicros + other.cpuMicros, sum);
  }

  /**
   * Returns the usage since an earlier sample of the same server, omitting commands that did not
   * run.
   */
  public ServerUsage since(ServerUsage earlier) {
    Map<String, CommandStats> difference = new TreeMap<>();
    commands.forEach((name, stats) -> {
      CommandStats delta = stats.minus(earlier.commands.getOrDefault(name, NO_CALLS));
      if (delta.calls() > 0) {
        difference.put(name, delta);
      }
    });
    return new ServerUsage(cpuMicros - earlier.cpuMicros, difference);
  }
}
