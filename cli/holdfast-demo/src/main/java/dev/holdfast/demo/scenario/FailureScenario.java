package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.Variant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** One of the failures: what is done to the workers. Each half is the same but for the lock. */
interface FailureScenario {

  /** Its name on the command line. */
  String name();

  /** What happens, for a heading. */
  String title();

  /** How long a lock lasts without a renewal. */
  Duration ttl();

  /** The halves in their order, the naive one first. */
  default List<Variant> variants() {
    return List.of(Variant.NAIVE, Variant.HOLDFAST);
  }

  /** Whether it can use a store of the user's. */
  default boolean acceptsExternalStore() {
    return true;
  }

  /** The lanes of the picture, in order. */
  List<String> lanes();

  /**
   * Plays it.
   *
   * @param onStart called once, when everybody is ready: time begins there
   */
  void run(DemoEnvironment env, Runnable onStart) throws IOException, InterruptedException;
}
