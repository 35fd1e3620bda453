package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.Variant;
import dev.holdfast.demo.event.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The steps of a failure demo. They run once for each lock implementation (variant). */
interface FailureScenario {

  /** The scenario's name on the command line. */
  String name();

  /** A one-line description, used as a heading. */
  String title();

  /** How long a lock lasts without renewal. */
  Duration ttl();

  /** The TTL for one variant. */
  default Duration ttl(Variant variant) {
    return ttl();
  }

  /** What became of the lock, as the start of the verdict; empty if only the writes matter. */
  default Optional<String> outcome(List<Event> events) {
    return Optional.empty();
  }

  /** Whether the events meet what the variant promises besides correct writes. */
  default boolean passed(Variant variant, List<Event> events) {
    return true;
  }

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
