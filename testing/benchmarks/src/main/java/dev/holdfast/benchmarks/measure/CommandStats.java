package dev.holdfast.benchmarks.measure;

/**
 * A server's statistics for one command.
 *
 * @param calls the number of executions, including those inside scripts
 * @param micros the total execution time; for a script, including the commands that it called
 */
public record CommandStats(long calls, long micros) {

  /** Returns the sum of both statistics. */
  public CommandStats plus(CommandStats other) {
    return new CommandStats(calls + other.calls, micros + other.micros);
  }

  CommandStats minus(CommandStats other) {
    return new CommandStats(calls - other.calls, micros - other.micros);
  }
}
