package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.Variant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The steps of a failure demo. They run once for each lock implementation (variant). */
interface FailureScenario {

  /** The scenario's name on the command line. */
  String name();

  /** A one-line description, used as a heading. */
  String title();

  /** How long a lock lasts without renewal. */
  Duration ttl();

  /** The variants in running order, the naive one first. */
  default List<Variant> variants() {
    return List.of(Variant.NAIVE, Variant.HOLDFAST);
  }

  /** Whether the scenario can run on the user's store. */
  default boolean acceptsExternalStore() {
    return true;
  }

  /** The rows of the timeline, from top to bottom. */
  List<String> lanes();

  /**
   * Runs one variant.
   *
   * @param onStart called once, when all workers are ready; marks the origin of the timeline
   */
  void run(DemoEnvironment env, Runnable onStart) throws IOException, InterruptedException;
}
