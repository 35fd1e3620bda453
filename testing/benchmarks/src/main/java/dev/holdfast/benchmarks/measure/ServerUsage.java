package dev.holdfast.benchmarks.measure;

import java.util.Map;
import java.util.TreeMap;

/**
 * What a server process has used.
 *
 * @param cpuMicros user and system time
 * @param commands what it ran, by the lower-case name of the command
 */
public record ServerUsage(long cpuMicros, Map<String, CommandStats> commands) {

  /** Nothing yet. */
  public static final ServerUsage NONE = new ServerUsage(0, Map.of());

  private static final CommandStats NO_CALLS = new CommandStats(0, 0);

  /** Copies the map. */
  public ServerUsage {
    commands = Map.copyOf(commands);
  }

  /**
   * Adds another use.
   *
   * @param other the other one
   * @return the sum
   */
  public ServerUsage plus(ServerUsage other) {
    Map<String, CommandStats> sum = new TreeMap<>(commands);
    other.commands.forEach((name, stats) -> sum.merge(name, stats, CommandStats::plus));
    return new ServerUsage(cpuMicros + other.cpuMicros, sum);
  }

  /**
   * What was used since an earlier look.
   *
   * @param earlier the earlier look at the same server
   * @return the difference, without commands that did not run
   */
  public ServerUsage since(ServerUsage earlier) {
    Map<String, CommandStats> difference = new TreeMap<>();
    commands.forEach(
        (name, stats) -> {
          CommandStats delta = stats.minus(earlier.commands.getOrDefault(name, NO_CALLS));
          if (delta.calls() > 0) {
            difference.put(name, delta);
          }
        });
    return new ServerUsage(cpuMicros - earlier.cpuMicros, difference);
  }
}
