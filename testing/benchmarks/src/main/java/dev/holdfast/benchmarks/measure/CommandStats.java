package dev.holdfast.benchmarks.measure;

/**
 * What a server says of one of its commands.
 *
 * @param calls how often it ran, in scripts or not
 * @param micros how long it ran in all; for a script with all that it called
 */
public record CommandStats(long calls, long micros) {

  /**
   * Adds another use.
   *
   * @param other the other one
   * @return the sum
   */
  public CommandStats plus(CommandStats other) {
    return new CommandStats(calls + other.calls, micros + other.micros);
  }

  CommandStats minus(CommandStats other) {
    return new CommandStats(calls - other.calls, micros - other.micros);
  }
}
