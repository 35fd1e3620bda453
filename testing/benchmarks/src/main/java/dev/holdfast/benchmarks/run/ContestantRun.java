package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Handoffs;
import dev.holdfast.benchmarks.measure.HoldLog;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.benchmarks.measure.SliceResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Drives the processes of one contestant (lock implementation) in one benchmark case. They acquire
 * and release in slices, which are short measured periods. Not thread-safe.
 */
final class ContestantRun {

  /**
   * The extra time allowed after a slice for all threads to finish their last cycle, which a lost
   * notification can delay.
   */
  private static final Duration DRAIN_WAIT_MAX = Duration.ofSeconds(45);

  private static final Duration START_DELAY = Duration.ofMillis(30);
  private static final String KEY_PER_THREAD = "-";

  private static final Duration WARM_UP_STEP = Duration.ofSeconds(1);
  private static final int NEW_JVM_STEPS_MAX = 40;
  private static final int REUSED_JVM_STEPS_MAX = 15;
  private static final int IDLE_STEPS = 2;
  private static final double IDLE_JIT_SHARE = 0.1;

  private final ContestantKind kind;
  private final BenchCase benchCase;
  private final Scenario.Cycles cycles;
  private final Path folder;
  private final BenchServer server;
  private final boolean jvmsReused;
  private final List<DriverProcess> drivers;

  ContestantRun(ContestantKind kind, BenchCase benchCase, Scenario.Cycles cycles, Testbed testbed) {
    this.kind = kind;
    this.benchCase = benchCase;
    this.cycles = cycles;
    this.folder = testbed.folder();
    this.server = testbed.server(benchCase.store());
    this.jvmsReused = testbed.hasDrivers(kind, cycles);
    this.drivers = testbed.drivers(kind, cycles);
  }

  ContestantKind kind() {
    return kind;
  }

  /** Connects the processes, and sets their workload for this case. */
  void prepare() throws InterruptedException {
    String key = cycles.contended() ? benchCase + ":" + kind : KEY_PER_THREAD;
    long hold = TimeUnit.MILLISECONDS.toNanos(cycles.holdMillis());
    long pause = TimeUnit.MILLISECONDS.toNanos(cycles.pauseMillis());
    for (DriverProcess driver : drivers) {
      driver.send(
          "prepare", kind, server.uri(), cycles.primitive(), cycles.threads(), key, hold, pause);
    }
    for (DriverProcess driver : drivers) {
      driver.await();
    }
  }

  /**
   * Runs cycles without holding or pausing, for the given time or else until the JIT compilers are
   * idle. It runs in steps because the start and end of a slice also trigger compilation.
   *
   * @return the result of each step
   */
  List<SliceResult> warmUp(Optional<Duration> fixedDuration)
      throws IOException, InterruptedException {
    Duration remaining =
        fixedDuration.orElse(
            WARM_UP_STEP.multipliedBy(jvmsReused ? REUSED_JVM_STEPS_MAX : NEW_JVM_STEPS_MAX));
    List<SliceResult> steps = new ArrayList<>();
    int idleSteps = 0;
    while (remaining.toNanos() > 0 && (fixedDuration.isPresent() || idleSteps < IDLE_STEPS)) {
      SliceResult step =
          runSlice("warm", Collections.min(List.of(remaining, WARM_UP_STEP))).clients();
      steps.add(step);
      idleSteps = step.jitShare() < IDLE_JIT_SHARE ? idleSteps + 1 : 0;
      remaining = remaining.minusNanos(step.elapsedNanos());
    }
    return steps;
  }

  /**
   * Runs all processes concurrently for one slice, and sums their results and the server's usage.
   */
  Round runSlice(Duration length) throws IOException, InterruptedException {
    return runSlice("run", length);
  }

  private Round runSlice(String command, Duration length) throws IOException, InterruptedException {
    ServerUsage before = server.usage();
    long start = System.nanoTime() + START_DELAY.toNanos();
    long end = start + length.toNanos();
    for (int jvm = 0; jvm < drivers.size(); jvm++) {
      String holds = cycles.hasHandoffs() ? holdsFile(jvm).toString() : "-";
      drivers.get(jvm).send(command, kind, start, end, holds);
    }
    SliceResult sum = null;
    for (DriverProcess driver : drivers) {
      String reply = driver.await(length.plus(DRAIN_WAIT_MAX));
      SliceResult result = SliceResult.decode(reply);
      sum = sum == null ? result : sum.plus(result, /* sameSlice= */ true);
    }
    Objects.requireNonNull(sum, "no processes");
    ServerUsage usage = server.usage().since(before);
    return new Round(sum, usage, handoffs());
  }

  private Handoffs handoffs() throws IOException {
    Handoffs handoffs = new Handoffs();
    if (cycles.hasHandoffs()) {
      List<List<HoldLog>> processes = new ArrayList<>();
      for (int jvm = 0; jvm < drivers.size(); jvm++) {
        processes.add(HoldLog.read(holdsFile(jvm)));
        Files.delete(holdsFile(jvm));
      }
      handoffs.add(processes);
    }
    return handoffs;
  }

  private Path holdsFile(int jvm) {
    return folder.resolve(kind.id() + "-" + jvm + ".holds");
  }

  /** Counts the client commands per cycle by name, in an extra slice that is not timed. */
  Map<String, Double> countCommandsPerCycle(Duration length)
      throws IOException, InterruptedException {
    try (BenchServer.CommandCounter counter = server.countCommands()) {
      Round round = runSlice(length);
      Map<String, Double> perCycle = new TreeMap<>();
      counter
          .finish()
          .forEach((name, count) -> perCycle.put(name, (double) count / round.clients().cycles()));
      return perCycle;
    }
  }
}
