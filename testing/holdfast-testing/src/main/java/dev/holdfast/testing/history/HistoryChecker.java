package dev.holdfast.testing.history;

import dev.holdfast.testing.history.HistoryEvent.Kind;
import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.Violation.Rule;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Judges the logs of all processes of a run. It knows nothing of the library or a store, only what
 * the processes have seen, and reports nothing that a correct lock can bring about: see {@link
 * ObservedLease} for what counts as a valid lease and {@link Violation.Rule} for the rules.
 */
public final class HistoryChecker {

  private final Set<String> killed;
  private final List<ForcedEnd> forced;
  private final List<Doubt> doubts;
  private final List<Violation> violations = new ArrayList<>();
  private final Map<Outcome, Long> outcomes = new EnumMap<>(Outcome.class);
  private final List<ObservedLease> leases = new ArrayList<>();
  private final List<ObservedLease> work = new ArrayList<>();
  private final List<ObservedLease> coveredWork = new ArrayList<>();
  private long requests;
  private long exempt;

  private HistoryChecker(Set<String> killed, List<ForcedEnd> forced, List<Doubt> doubts) {
    this.killed = killed;
    this.forced = forced;
    this.doubts = doubts;
  }

  /**
   * Checks a run.
   *
   * @param folder the folder with the logs of all processes
   * @param killed names of the processes that the run has killed; they may stop anywhere
   * @return what was found
   */
  public static HistoryReport check(Path folder, Set<String> killed) {
    return check(folder, killed, List.of(), List.of());
  }

  /**
   * Checks a run in which more was done to the store than a lock can live with.
   *
   * @param folder the folder with the logs of all processes
   * @param killed names of the processes that the run has killed; they may stop anywhere
   * @param forced the sessions that were ended by force
   * @param doubts when locks may have been given to others under their holders
   * @return what was found
   */
  public static HistoryReport check(
      Path folder, Set<String> killed, List<ForcedEnd> forced, List<Doubt> doubts) {
    HistoryChecker checker = new HistoryChecker(killed, forced, doubts);
    logs(folder).forEach(checker::read);
    return checker.judge();
  }

  private HistoryReport judge() {
    Map<Primitive, Long> checked = new EnumMap<>(Primitive.class);
    leases.stream()
        .filter(ObservedLease::confirmed)
        .forEach(lease -> checked.merge(lease.claim().primitive(), 1L, Long::sum));
    Map<Primitive, Long> shared = new EnumMap<>(Primitive.class);
    for (Overlap overlap : overlaps(leases).toList()) {
      overlap
          .conflict()
          .ifPresentOrElse(
              rule -> report(rule, overlap.toString()),
              () -> shared.merge(overlap.entering().claim().primitive(), 1L, Long::sum));
    }
    conflicts(coveredWork).forEach(overlap -> report(Rule.WORK_OVERLAP, overlap.toString()));
    byName(leases).forEach((lock, ofLock) -> new TokenRules(lock, ofLock, violations::add).check());
    long worked = coveredWork.stream().filter(ObservedLease::confirmed).count();
    return new HistoryReport(
        violations, requests, outcomes, checked, shared, exempt, worked, conflicts(work).count());
  }

  private static Map<String, List<ObservedLease>> byName(List<ObservedLease> intervals) {
    return intervals.stream().collect(Collectors.groupingBy(ObservedLease::lock));
  }

  private static Stream<Overlap> overlaps(List<ObservedLease> intervals) {
    return byName(intervals).values().stream().map(Overlap::among).flatMap(List::stream);
  }

  private static Stream<Overlap> conflicts(List<ObservedLease> intervals) {
    return overlaps(intervals).filter(overlap -> overlap.conflict().isPresent());
  }

  private static List<Path> logs(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> file.getFileName().toString().endsWith(HistoryLog.SUFFIX))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void read(Path log) {
    String name = log.getFileName().toString();
    String client = name.substring(0, name.length() - HistoryLog.SUFFIX.length());
    Map<Long, RequestTrace> traces = new HashMap<>();
    @Nullable HistoryEvent last = null;
    try (BufferedReader reader = Files.newBufferedReader(log, StandardCharsets.UTF_8)) {
      @Nullable String line = reader.readLine();
      for (int number = 1; line != null; number++) {
        String source = client + ":" + number;
        Optional<HistoryEvent> event = HistoryLine.parse(source, line);
        @Nullable String next = reader.readLine();
        if (event.isPresent()) {
          last = event.get();
          trace(last, traces);
        } else if (next != null) {
          report(Rule.READABLE, source + ": no event: " + line);
        }
        line = next;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    endOfLog(client, last, traces);
  }

  private void trace(HistoryEvent event, Map<Long, RequestTrace> traces) {
    if (event.kind() == Kind.END) {
      return;
    }
    @Nullable RequestTrace trace = traces.get(event.request());
    if (trace == null) {
      traces.put(event.request(), new RequestTrace(event, violations::add));
    } else {
      trace.add(event);
    }
  }

  private void endOfLog(
      String client, @Nullable HistoryEvent last, Map<Long, RequestTrace> traces) {
    boolean wasKilled = killed.contains(client);
    if (!wasKilled && (last == null || last.kind() != Kind.END)) {
      report(
          Rule.LOG_COMPLETE, client + ": the log has no end, and the run did not kill the process");
    }
    requests += traces.size();
    for (RequestTrace trace : traces.values()) {
      trace.end(wasKilled);
      trace.outcome().ifPresent(outcome -> outcomes.merge(outcome, 1L, Long::sum));
      trace.lease().ifPresent(lease -> addLease(client, lease));
      trace.work().ifPresent(work::add);
      trace.coveredWork().flatMap(covered -> known(client, covered)).ifPresent(coveredWork::add);
    }
  }

  private void addLease(String client, ObservedLease lease) {
    if (forced.stream().anyMatch(end -> end.client().equals(client) && end.isMissedBy(lease))) {
      report(Rule.FORCE_KNOWN, client + ": still believes in " + lease);
    }
    Optional<ObservedLease> known = known(client, lease);
    known.ifPresent(leases::add);
    if (!known.equals(Optional.of(lease))) {
      exempt++;
    }
  }

  /** What a lease proves in spite of all force. */
  private Optional<ObservedLease> known(String client, ObservedLease lease) {
    Optional<ObservedLease> known = Optional.of(lease);
    for (ForcedEnd end : forced) {
      if (end.client().equals(client)) {
        known = known.flatMap(end::remainderOf);
      }
    }
    for (Doubt doubt : doubts) {
      known = known.flatMap(doubt::remainderOf);
    }
    return known;
  }

  private void report(Rule rule, String message) {
    violations.add(new Violation(rule, message));
  }
}
