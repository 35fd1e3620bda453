package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.measure.Round;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Measures one case with the working tree and with other builds, on one server.
 *
 * <p>Two JVMs of one build can differ by several percent for as long as they run. Each side
 * therefore has several instances, which are also each other's control. All run one at a time, in a
 * new order each round. Not thread-safe.
 */
public final class BuildComparisonRun {

  private record Measured(ContestantRun run, List<Round> rounds) {}

  private final BenchCase benchCase;
  private final Scenario.Cycles cycles;
  private final Testbed testbed;
  private final Settings settings;
  private final Consumer<String> progress;
  private final List<Measured> instances = new ArrayList<>();

  /**
   * Prepares a run.
   *
   * @param progress receives progress messages, one line each
   */
  public BuildComparisonRun(
      BenchCase benchCase, Scenario.Cycles cycles, Testbed testbed, Consumer<String> progress) {
    this.benchCase = benchCase;
    this.cycles = cycles;
    this.testbed = testbed;
    this.settings = testbed.settings();
    this.progress = progress;
  }

  /** Runs the case, and returns the working tree's result first. Call it only once. */
  public List<SideResult> run() throws IOException, InterruptedException {
    List<SideResult> sides = new ArrayList<>();
    ContestantKind subject = benchCase.subject();
    sides.add(start(Build.WORKING_TREE.label(), subject, Build.WORKING_TREE));
    for (Build build : settings.otherBuilds()) {
      sides.add(start(build.label(), subject, build));
    }
    for (ContestantKind peer : settings.contestants()) {
      if (peer != subject && benchCase.canRun(peer)) {
        sides.add(start(peer.id(), peer, Build.WORKING_TREE));
      }
    }
    Random order = new Random(1);
    for (int round = 0; round < settings.rounds(); round++) {
      Collections.shuffle(instances, order);
      for (Measured instance : instances) {
        instance.rounds.add(instance.run.runSlice(settings.sliceOf(benchCase)));
      }
    }
    return sides;
  }

  /** Starts and warms up a side's instances, and returns the lists that will get their rounds. */
  private SideResult start(String label, ContestantKind kind, Build build)
      throws IOException, InterruptedException {
    List<List<Round>> rounds = new ArrayList<>();
    for (int i = 1; i <= settings.instances(); i++) {
      Instance instance = new Instance(kind, build, instances.size() + 1);
      Measured measured =
          new Measured(new ContestantRun(instance, benchCase, cycles, testbed), new ArrayList<>());
      measured.run.prepare();
      int steps = measured.run.warmUp(settings.warmUp()).size();
      progress.accept(
          "%s: %s, instance %d: warm-up ended after %d steps"
              .formatted(benchCase, label, i, steps));
      instances.add(measured);
      rounds.add(measured.rounds);
    }
    return new SideResult(label, rounds);
  }
}
