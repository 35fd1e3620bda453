package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.HistoryReport;
import dev.holdfast.testing.history.Primitive;
import dev.holdfast.verification.chaos.worker.WorkerStats;
import dev.holdfast.verification.chaos.worker.WorkerStats.Snapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The result of a chaos run. A guarded write is a counter update that is protected by a fencing
 * token.
 *
 * @param options the configuration
 * @param elapsed the time from the first fault to the recovery from the last
 * @param history the result of checking the workers' event logs
 * @param workerStats the workers' counters; for killed workers, as last reported
 * @param injected how often each applicable fault was completed
 * @param writes the guarded writes of all locks
 * @param leftovers keys that should have been removed from the store
 * @param problems all other errors
 */
record ChaosReport(
    ChaosOptions options,
    Duration elapsed,
    HistoryReport history,
    Snapshot workerStats,
    Map<FaultKind, Long> injected,
    Writes writes,
    List<String> leftovers,
    List<String> problems) {

  /**
   * The counts of guarded writes.
   *
   * @param accepted the writes that the guard accepted; each should have incremented a counter
   * @param rejected the writes that the guard rejected as stale
   * @param lost the accepted writes that are missing from the counters
   */
  record Writes(long accepted, long rejected, long lost) {}

  /**
   * All failed checks; empty if the run passed. A run also fails, as "vacuous", if it did not
   * exercise a required primitive or fault.
   */
  List<String> failures() {
    List<String> failures = new ArrayList<>();
    history.violations().forEach(violation -> failures.add(violation.toString()));
    if (writes.lost() != 0) {
      failures.add(
          "LOST_UPDATE: %d of %d guarded writes are lost"
              .formatted(writes.lost(), writes.accepted()));
    }
    leftovers.forEach(key -> failures.add("LEFT_OVER: " + key));
    problems.forEach(problem -> failures.add("PROBLEM: " + problem));
    missingEvidence().forEach(missing -> failures.add("VACUOUS: " + missing));
    return failures;
  }

  private List<String> missingEvidence() {
    List<String> missing = new ArrayList<>();
    for (Primitive primitive : options.primitives()) {
      if (!history.checked().containsKey(primitive)) {
        missing.add("no " + label(primitive) + " lease was checked");
      }
    }
    injected.forEach((kind, count) -> {
      if (count < kind.requiredCount()) {
        missing.add((count == 0 ? "no " : "only one ") + label(kind) + " fault was completed");
      }
    });
    if (injected.containsKey(FaultKind.PAUSE_BEFORE_WRITE) && writes.rejected() == 0) {
      missing.add("no stale write was rejected");
    }
    if (options.usesLockCache() && workerStats.get(WorkerStats.CACHE_HITS) == 0) {
      missing.add("no cached grant was reused; try more --names or a longer --pace");
    }
    if (options.usesLongestTtl()
        && injected.keySet().stream().anyMatch(FaultKind::losesLeases)
        && workerStats.get(WorkerStats.RECLAIMED) == 0) {
      missing.add("no lease was reclaimed");
    }
    return missing;
  }

  /**
   * The run's statistics. "Held through" counts the leases that stayed valid throughout a fault.
   * "Exempt" counts the leases that the mutual exclusion check skipped because a session was
   * revoked or a clock jumped. The last three lines are a Markdown table.
   */
  List<String> lines() {
    Map<FaultKind, Long> leasesHeldThroughFault = new EnumMap<>(FaultKind.class);
    injected.keySet().stream()
        .filter(kind -> kind == FaultKind.TERM || kind.movesLockState())
        .forEach(kind -> leasesHeldThroughFault.put(kind, workerStats.get(kind.name())));
    return List.of(
        "duration        %d s".formatted(elapsed.toSeconds()),
        "requests        " + counts(history.outcomes()),
        "leases checked  " + counts(history.checked()),
        "  shared        " + counts(history.shared()),
        "  held through  " + counts(leasesHeldThroughFault),
        "  handed off    " + workerStats.get(WorkerStats.HANDED_OFF),
        "  from a cache  " + workerStats.get(WorkerStats.CACHE_HITS),
        "  reclaimed     " + workerStats.get(WorkerStats.RECLAIMED),
        "leases lost     " + workerStats.get(WorkerStats.LOST),
        "leases exempt   " + history.exempt(),
        "work intervals  %d checked; %d overlaps, including work after lease expiry"
            .formatted(history.workIntervals(), history.workOverlaps()),
        "guarded writes  %d accepted, %d rejected as stale, %d lost"
            .formatted(writes.accepted(), writes.rejected(), writes.lost()),
        "faults          " + counts(injected),
        "| store | seed | lock | write | read | multi | semaphore | exempt | faults | KILL | TERM"
            + " | failovers | slot moves | writes | stale, rejected | violations |",
        "| --- ".repeat(cells().size()) + "|",
        cells().stream().map(String::valueOf).collect(Collectors.joining(" | ", "| ", " |")));
  }

  private List<Object> cells() {
    List<Object> cells = new ArrayList<>(List.of(options.store(), options.seed()));
    for (Primitive primitive : Primitive.values()) {
      cells.add(history.checked().getOrDefault(primitive, 0L));
    }
    Collections.addAll(
        cells,
        history.exempt(),
        sum(injected, any -> true),
        sum(injected, FaultKind.KILL::equals),
        sum(injected, FaultKind.TERM::equals),
        sum(injected, FaultKind::isFailover),
        sum(injected, FaultKind.SLOT_MOVE::equals),
        writes.accepted(),
        writes.rejected(),
        failures().size());
    return cells;
  }

  private static <K> long sum(Map<K, Long> counts, Predicate<K> filter) {
    return counts.entrySet().stream()
        .filter(count -> filter.test(count.getKey()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  private static <K extends Enum<K>> String counts(Map<K, Long> counts) {
    List<String> parts = new ArrayList<>();
    new TreeMap<>(counts).forEach((key, count) -> parts.add(label(key) + " " + count));
    return sum(counts, any -> true) + (parts.isEmpty() ? "" : ": " + String.join(", ", parts));
  }

  /** Formats a constant for the command line and the report. */
  static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
