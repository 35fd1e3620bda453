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
 * Checks the {@link HistoryLog} files of all processes of a test run for violations of lock safety.
 * It is independent of the library and the store, uses only the processes' observations, and
 * reports no violation that a correct lock could produce. {@link ObservedLease} defines when a
 * lease counts as valid, and {@link Violation.Rule} lists the rules.
 */
public final class HistoryChecker {

  private final Set<String> killed;
  private final List<ForcedSessionEnd> forcedEnds;
  private final List<ClockStepWindow> clockSteps;
  private final List<Violation> violations = new ArrayList<>();
  private final Map<Outcome, Long> outcomes = new EnumMap<>(Outcome.class);
  private final List<ObservedLease> leases = new ArrayList<>();
  private final List<ObservedLease> allWorkIntervals = new ArrayList<>();
  private final List<ObservedLease> workWithinValidity = new ArrayList<>();
  private long requests;
  private long exemptLeaseCount;

  private HistoryChecker(
      Set<String> killed, List<ForcedSessionEnd> forcedEnds, List<ClockStepWindow> clockSteps) {
    this.killed = killed;
    this.forcedEnds = forcedEnds;
    this.clockSteps = clockSteps;
  }

  /**
   * Checks a run.
   *
   * @param folder contains the logs of all processes
   * @param killed the names of the killed processes, whose logs may end at any point
   */
  public static HistoryReport check(Path folder, Set<String> killed) {
    return check(folder, killed, List.of(), List.of());
  }

  /**
   * Checks a run that included faults under which no lock can guarantee exclusion.
   *
   * @param folder contains the logs of all processes
   * @param killed the names of the killed processes, whose logs may end at any point
   * @param forcedEnds the sessions that were terminated externally
   * @param clockSteps the periods in which leases may have expired early
   */
  public static HistoryReport check(
      Path folder,
      Set<String> killed,
      List<ForcedSessionEnd> forcedEnds,
      List<ClockStepWindow> clockSteps) {
    HistoryChecker checker = new HistoryChecker(killed, forcedEnds, clockSteps);
    listLogs(folder).forEach(checker::readLog);
    return checker.buildReport();
  }

  private HistoryReport buildReport() {
    Map<Primitive, Long> checked = new EnumMap<>(Primitive.class);
    leases.stream()
        .filter(ObservedLease::confirmed)
        .forEach(lease -> checked.merge(lease.spec().primitive(), 1L, Long::sum));
    Map<Primitive, Long> legalOverlaps = new EnumMap<>(Primitive.class);
    for (Overlap overlap : overlaps(leases).toList()) {
      overlap
          .conflict()
          .ifPresentOrElse(
              rule -> report(rule, overlap.toString()),
              () -> legalOverlaps.merge(overlap.later().spec().primitive(), 1L, Long::sum));
    }
    conflicts(workWithinValidity).forEach(overlap -> report(Rule.WORK_OVERLAP, overlap.toString()));
    byName(leases)
        .forEach((lock, lockLeases) -> new TokenRules(lock, lockLeases, violations::add).check());
    long workIntervals = workWithinValidity.stream().filter(ObservedLease::confirmed).count();
    return new HistoryReport(
        violations,
        requests,
        outcomes,
        checked,
        legalOverlaps,
        exemptLeaseCount,
        workIntervals,
        conflicts(allWorkIntervals).count());
  }

  private static Map<String, List<ObservedLease>> byName(List<ObservedLease> intervals) {
    return intervals.stream().collect(Collectors.groupingBy(ObservedLease::lock));
  }

  private static Stream<Overlap> overlaps(List<ObservedLease> intervals) {
    return byName(intervals).values().stream().map(Overlap::findAll).flatMap(List::stream);
  }

  private static Stream<Overlap> conflicts(List<ObservedLease> intervals) {
    return overlaps(intervals).filter(overlap -> overlap.conflict().isPresent());
  }

  private static List<Path> listLogs(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> file.getFileName().toString().endsWith(HistoryLog.SUFFIX))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readLog(Path log) {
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
          addToTrace(last, traces);
        } else if (next != null) {
          report(Rule.READABLE, source + ": malformed event: " + line);
        }
        line = next;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    finishLog(client, last, traces);
  }

  private void addToTrace(HistoryEvent event, Map<Long, RequestTrace> traces) {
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

  private void finishLog(
      String client, @Nullable HistoryEvent last, Map<Long, RequestTrace> traces) {
    boolean wasKilled = killed.contains(client);
    if (!wasKilled && (last == null || last.kind() != Kind.END)) {
      report(
          Rule.LOG_COMPLETE,
          client + ": the log has no END event, although the process was not killed");
    }
    requests += traces.size();
    for (RequestTrace trace : traces.values()) {
      trace.finish(wasKilled);
      trace.outcome().ifPresent(outcome -> outcomes.merge(outcome, 1L, Long::sum));
      trace.lease().ifPresent(lease -> addLease(client, lease));
      trace.work().ifPresent(allWorkIntervals::add);
      trace
          .workWithinValidity()
          .flatMap(interval -> checkablePartOf(client, interval))
          .ifPresent(workWithinValidity::add);
    }
  }

  private void addLease(String client, ObservedLease lease) {
    if (forcedEnds.stream()
        .anyMatch(end -> end.client().equals(client) && end.wasHeldPastDetectionDeadline(lease))) {
      report(
          Rule.FORCED_END_DETECTED,
          client + ": did not detect the forced session end in time for " + lease);
    }
    Optional<ObservedLease> checkable = checkablePartOf(client, lease);
    checkable.ifPresent(leases::add);
    if (!checkable.equals(Optional.of(lease))) {
      exemptLeaseCount++;
    }
  }

  /** Returns the part of a lease that is unaffected by forced session ends and clock steps. */
  private Optional<ObservedLease> checkablePartOf(String client, ObservedLease lease) {
    Optional<ObservedLease> checkable = Optional.of(lease);
    for (ForcedSessionEnd end : forcedEnds) {
      if (end.client().equals(client)) {
        checkable = checkable.flatMap(end::checkablePartOf);
      }
    }
    for (ClockStepWindow clockStep : clockSteps) {
      checkable = checkable.flatMap(clockStep::checkablePartOf);
    }
    return checkable;
  }

  private void report(Rule rule, String message) {
    violations.add(new Violation(rule, message));
  }
}
