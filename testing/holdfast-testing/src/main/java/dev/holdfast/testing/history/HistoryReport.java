package dev.holdfast.testing.history;

import dev.holdfast.testing.history.HistoryEvent.Outcome;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of a {@link HistoryChecker} run. The counts let a test verify that the check was not
 * vacuous.
 *
 * @param violations the violated rules; empty if the history is correct
 * @param requests the number of requests
 * @param outcomes the number of requests per outcome; outcomes of killed processes may be missing
 * @param checked the number of confirmed leases, by primitive. A lease is confirmed if a validity
 *     check or its release succeeded
 * @param shared the number of legal overlaps: read leases and permits that began while others were
 *     valid
 * @param exempt the number of leases that were wholly or partly exempt from checking because of a
 *     {@link ClockStepWindow} or {@link ForcedSessionEnd}
 * @param workIntervals the number of checked periods in which a holder worked under its lease
 * @param workOverlaps the number of work intervals that began during conflicting work. This
 *     includes work that continued after its lease had expired, which is safe only if the protected
 *     resource checks fencing tokens
 */
public record HistoryReport(
    List<Violation> violations,
    long requests,
    Map<Outcome, Long> outcomes,
    Map<Primitive, Long> checked,
    Map<Primitive, Long> shared,
    long exempt,
    long workIntervals,
    long workOverlaps) {

  private static final int SHOWN_MAX = 50;

  /** Copies the collections. */
  public HistoryReport {
    violations = List.copyOf(violations);
    outcomes = Map.copyOf(outcomes);
    checked = Map.copyOf(checked);
    shared = Map.copyOf(shared);
  }

  /** Returns the number of checked leases of all primitives. */
  public long confirmedLeases() {
    return checked.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * Fails if any rule is violated, citing the log lines.
   *
   * @return this
   * @throws AssertionError if there are violations
   */
  public HistoryReport assertClean() {
    if (!violations.isEmpty()) {
      throw new AssertionError(toString());
    }
    return this;
  }

  @Override
  public String toString() {
    String counts =
        "%d requests %s, %d confirmed leases, %d violations"
            .formatted(requests, outcomes, confirmedLeases(), violations.size());
    return violations.stream()
        .limit(SHOWN_MAX)
        .map(violation -> "\n  " + violation)
        .collect(Collectors.joining("", counts, ""));
  }
}
