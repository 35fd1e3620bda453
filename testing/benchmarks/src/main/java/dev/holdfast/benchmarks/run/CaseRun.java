package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Round;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Measures all contestants (lock implementations) of one benchmark case.
 *
 * <p>All are started and warmed up first. They then run one at a time, in an order that rotates
 * each round, so that background load affects them equally. A contestant that fails is dropped, and
 * the others continue.
 */
public final class CaseRun {

  private static final Duration COUNT_PERIOD_MAX = Duration.ofMillis(250);

  private final BenchCase benchCase;
  private final Settings settings;
  private final Scenario.Cycles cycles;
  private final Testbed testbed;
  private final Consumer<String> progress;
  private final List<ContestantRun> runs = new ArrayList<>();
  private final Map<ContestantKind, List<Round>> rounds = new EnumMap<>(ContestantKind.class);
  private final Map<ContestantKind, Map<String, Double>> commandsPerCycle =
      new EnumMap<>(ContestantKind.class);
  private final Map<ContestantKind, String> failures = new EnumMap<>(ContestantKind.class);

  /**
   * Prepares a run.
   *
   * @param benchCase the case
   * @param cycles its scenario
   * @param testbed provides the server and the processes
   * @param progress receives progress messages, one line each
   */
  public CaseRun(
      BenchCase benchCase, Scenario.Cycles cycles, Testbed testbed, Consumer<String> progress) {
    this.benchCase = benchCase;
    this.cycles = cycles;
    this.settings = testbed.settings();
    this.testbed = testbed;
    this.progress = progress;
  }

  /**
   * Runs the case. Call it only once.
   *
   * @return one result per contestant, in the configured order
   * @throws IOException if files or servers fail
   * @throws InterruptedException if the caller is interrupted
   */
  public List<ContestantResult> run() throws IOException, InterruptedException {
    List<ContestantKind> kinds = settings.contestantsOf(benchCase);
    Duration slice = settings.sliceOf(benchCase);

    for (ContestantKind kind : kinds) {
      ContestantRun run = new ContestantRun(Instance.of(kind), benchCase, cycles, testbed);
      runs.add(run);
      forEachActive(List.of(run), ContestantRun::prepare);
    }
    forEachActive(runs, this::warmUp);
    for (int round = 0; round < settings.rounds(); round++) {

      List<ContestantRun> order = new ArrayList<>(runs);
      Collections.rotate(order, -round);
      forEachActive(
          order,
          run ->
              rounds
                  .computeIfAbsent(run.kind(), kind -> new ArrayList<>())
                  .add(run.runSlice(slice)));
    }
    Duration countPeriod = slice.compareTo(COUNT_PERIOD_MAX) < 0 ? slice : COUNT_PERIOD_MAX;
    forEachActive(
        runs, run -> commandsPerCycle.put(run.kind(), run.countCommandsPerCycle(countPeriod)));

    return kinds.stream().map(this::result).toList();
  }

  private void warmUp(ContestantRun run) throws IOException, InterruptedException {
    String steps =
        run.warmUp(settings.warmUp()).stream()
            .map(step ->
                Math.round(step.cyclesPerSecond()) + " (" + Math.round(step.jitShare() * 100) + ")")
            .collect(Collectors.joining(" "));
    progress.accept(benchCase + ": " + run.kind() + " warm-up, cycles/s (JIT %): " + steps);
  }

  private ContestantResult result(ContestantKind kind) {
    return new ContestantResult(
        kind,
        rounds.getOrDefault(kind, List.of()),
        commandsPerCycle.getOrDefault(kind, Map.of()),
        Optional.ofNullable(failures.get(kind)));
  }

  private void forEachActive(List<ContestantRun> order, ContestantAction action)
      throws IOException, InterruptedException {
    for (ContestantRun run : order) {
      if (!failures.containsKey(run.kind())) {
        try {
          action.apply(run);
        } catch (DriverFailedException e) {
          progress.accept(benchCase + ": " + e.getMessage());
          testbed.discard(Instance.of(run.kind()), cycles);
          failures.put(run.kind(), String.valueOf(e.getMessage()));
        }
      }
    }
  }

  private interface ContestantAction {
    void apply(ContestantRun run) throws IOException, InterruptedException;
  }
}
