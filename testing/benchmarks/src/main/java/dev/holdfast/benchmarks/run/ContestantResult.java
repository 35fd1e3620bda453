package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Round;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The result of one contestant (lock implementation) in one benchmark case.
 *
 * @param kind the contestant
 * @param rounds its measurements; at least one unless it failed
 * @param commandsPerCycle the number of client commands per acquire-release cycle, by name
 * @param failure the error message, if it failed
 */
public record ContestantResult(
    ContestantKind kind,
    List<Round> rounds,
    Map<String, Double> commandsPerCycle,
    Optional<String> failure) {

  /** Copies the collections. */
  public ContestantResult {
    rounds = List.copyOf(rounds);
    commandsPerCycle = Map.copyOf(commandsPerCycle);
  }

  /**
   * Whether the figures can be published: the contestant did not fail, and two threads never held
   * the lock at once.
   */
  public boolean isValid() {
    return failure.isEmpty() && total().handoffs().overlaps() == 0;
  }

  /** Returns a contestant's rounds, or none if it has no valid result. */
  public static List<Round> validRounds(ContestantKind kind, List<ContestantResult> results) {
    return results.stream()
        .filter(result -> result.kind == kind && result.isValid())
        .flatMap(result -> result.rounds.stream())
        .toList();
  }

  /**
   * Returns the sum of all its rounds.
   *
   * @throws IllegalStateException if it has none
   */
  public Round total() {
    return rounds.stream()
        .reduce(Round::plus)
        .orElseThrow(() -> new IllegalStateException(kind + " has no rounds"));
  }
}
