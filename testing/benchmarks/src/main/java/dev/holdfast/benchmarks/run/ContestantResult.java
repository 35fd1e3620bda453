package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Round;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one contestant did in one case.
 *
 * @param kind who
 * @param rounds its turns, one at least unless it failed
 * @param sentPerCycle commands from clients, by name
 * @param failure why it could not go on
 */
public record ContestantResult(
    ContestantKind kind,
    List<Round> rounds,
    Map<String, Double> sentPerCycle,
    Optional<String> failure) {

  /** Copies the collections. */
  public ContestantResult {
    rounds = List.copyOf(rounds);
    sentPerCycle = Map.copyOf(sentPerCycle);
  }

  /** Whether its figures can be published: it did not fail, and no two holds overlapped. */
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
   * All its turns together.
   *
   * @return the sum
   * @throws IllegalStateException if it failed
   */
  public Round total() {
    return rounds.stream()
        .reduce(Round::plus)
        .orElseThrow(() -> new IllegalStateException(kind + " has no turns"));
  }
}
