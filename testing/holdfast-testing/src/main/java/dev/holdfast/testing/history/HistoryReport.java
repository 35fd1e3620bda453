package dev.holdfast.testing.history;

import dev.holdfast.testing.history.HistoryEvent.Outcome;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What the checker found. The numbers are there so that a test can see that something was checked
 * at all.
 *
 * @param violations broken rules, empty if all is well
 * @param requests how many requests there were
 * @param outcomes how they ended; those of killed processes may be missing
 * @param checked leases that were seen held, or released with success, after they were got
 * @param shared read leases and permits that legally began while others were valid
 * @param exempt leases that a {@link ClockStepWindow} or {@link ForcedSessionEnd} exempts, wholly
 *     or in part
 * @param workIntervals how many intervals of work were checked
 * @param workOverlaps how often work began during conflicting work, including work that had outrun
 *     its lease, which only a guard can make harmless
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
   * Fails if any rule is broken, naming the lines of the logs.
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
