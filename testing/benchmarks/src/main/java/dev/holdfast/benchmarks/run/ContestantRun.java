package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Handoffs;
import dev.holdfast.benchmarks.measure.HoldLog;
import dev.holdfast.benchmarks.measure.ProxyUsage;
import dev.holdfast.benchmarks.measure.Round;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.benchmarks.measure.SliceResult;
import dev.holdfast.benchmarks.network.DelayProxy;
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
import org.jspecify.annotations.Nullable;

/**
 * Drives the processes of one contestant (lock implementation) in one benchmark case. They acquire
 * and release in slices, which are short measured periods. Not thread-safe.
 */
final class ContestantRun {

  /**
   * How long threads may take to finish their last cycle after a slice ends. A lost release
   * notification can delay that cycle.
   */
  private static final Duration DRAIN_WAIT_MAX = Duration.ofSeconds(45);

  private static final Duration START_DELAY = Duration.ofMillis(30);

  /** Extra time for the cache expiry timer to fire and for the release to reach the store. */
  private static final Duration CACHE_RELEASE_MARGIN = Duration.ofMillis(20);

  private static final Duration WARM_UP_STEP = Duration.ofSeconds(1);
  private static final int NEW_JVM_STEPS_MAX = 40;
  private static final int REUSED_JVM_STEPS_MAX = 15;
  private static final int IDLE_STEPS_REQUIRED = 2;
  private static final double IDLE_JIT_SHARE_MAX = 0.1;

  private final Instance instance;
  private final ContestantKind kind;
  private final BenchCase benchCase;
  private final Scenario.Cycles cycles;
  private final Path folder;
  private final BenchServer server;
  private final Optional<String> database;
  private final Duration delay;
  private final @Nullable DelayProxy proxy;
  private final boolean jvmsReused;
  private final List<DriverProcess> drivers;

  ContestantRun(Instance instance, BenchCase benchCase, Scenario.Cycles cycles, Testbed testbed)
      throws IOException {
    this.instance = instance;
    this.kind = instance.kind();
    this.benchCase = benchCase;
    this.cycles = cycles;
    this.folder = testbed.folder();
    this.server = testbed.server(benchCase.store());
    this.database = kind.needsDatabase() ? Optional.of(testbed.databaseUrl()) : Optional.empty();
    this.delay = testbed.settings().delayOf(benchCase);
    this.proxy = delay.isZero() ? null : testbed.proxy();
    this.jvmsReused = testbed.hasDrivers(instance, cycles);
    this.drivers = testbed.drivers(instance, cycles);
  }

  ContestantKind kind() {
    return kind;
  }

  /** Connects the processes, and sets their workload for this case. */
  void prepare() throws InterruptedException {
    setDelay(Duration.ZERO);
    String uri = proxy == null ? server.uri() : proxy.route(server.uri());
    uri += database.map(ContestantKind.DATABASE_SEPARATOR::concat).orElse("");
    String key = benchCase + ":" + instance.name();
    long hold = TimeUnit.MILLISECONDS.toNanos(cycles.holdMillis());
    long pause = TimeUnit.MILLISECONDS.toNanos(cycles.pauseMillis());
    for (DriverProcess driver : drivers) {
      driver.send(
          "prepare",
          kind,
          uri,
          cycles.primitive(),
          cycles.threads(),
          cycles.nameStrategy(),
          key,
          hold,
          pause);
    }
    for (DriverProcess driver : drivers) {
      driver.await();
    }
  }

  /**
   * Runs cycles without holding, pausing or network delay, for the given time or else until the JIT
   * compilers are idle. It runs in steps because the start and end of a slice also trigger
   * compilation.
   *
   * @return the result of each step
   */
  List<SliceResult> warmUp(Optional<Duration> fixedDuration)
      throws IOException, InterruptedException {
    Duration remaining =
        fixedDuration.orElse(
            WARM_UP_STEP.multipliedBy(jvmsReused ? REUSED_JVM_STEPS_MAX : NEW_JVM_STEPS_MAX));
    setDelay(Duration.ZERO);
    List<SliceResult> steps = new ArrayList<>();
    int idleSteps = 0;
    while (remaining.toNanos() > 0
        && (fixedDuration.isPresent() || idleSteps < IDLE_STEPS_REQUIRED)) {
      SliceResult step =
          runSlice("warm", Collections.min(List.of(remaining, WARM_UP_STEP))).clients();
      steps.add(step);
      idleSteps = step.jitShare() < IDLE_JIT_SHARE_MAX ? idleSteps + 1 : 0;
      remaining = remaining.minusNanos(step.elapsedNanos());
    }
    awaitCacheExpiry();
    return steps;
  }

  /**
   * Runs all processes concurrently for one slice, and sums their results and the server's usage.
   */
  Round runSlice(Duration length) throws IOException, InterruptedException {
    setDelay(delay);
    Round round = runSlice("run", length);
    awaitCacheExpiry();
    return round;
  }

  private void setDelay(Duration roundTrip) {
    if (proxy != null) {
      proxy.setDelay(roundTrip);
    }
  }

  private ProxyUsage proxyUsage() {
    return proxy == null ? ProxyUsage.NONE : proxy.usage();
  }

  /**
   * Waits until cached locks have been released, so that the releases do not count towards the next
   * slice and that slice starts with an empty cache.
   */
  private void awaitCacheExpiry() throws InterruptedException {
    if (!kind.cacheTime().isZero()) {
      Thread.sleep(kind.cacheTime().plus(delay).plus(CACHE_RELEASE_MARGIN).toMillis());
    }
  }

  private Round runSlice(String command, Duration length) throws IOException, InterruptedException {
    ServerUsage before = server.usage();
    ProxyUsage proxyBefore = proxyUsage();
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
    return new Round(sum, usage, proxyUsage().since(proxyBefore), handoffs());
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
