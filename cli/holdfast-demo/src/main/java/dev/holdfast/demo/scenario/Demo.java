package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.ExternalStore;
import java.io.PrintStream;
import java.util.Optional;

/** A demo that compares a naive lock with Holdfast. */
public interface Demo {

  /** The demo's name on the command line. */
  String name();

  /** A one-line description, used as a heading. */
  String title();

  /** Whether the demo can run on a user's store of this kind. */
  boolean accepts(ExternalStore store);

  /**
   * Runs all variants.
   *
   * @param store the user's store; empty to start temporary servers
   * @param guarded whether the database checks fencing tokens in the Holdfast variants
   * @param out receives the progress
   */
  DemoResult run(Optional<String> store, boolean guarded, PrintStream out) throws Exception;

  /** Returns the demo with the given name. */
  static Demo of(String name) {
    return switch (name) {
      case "crash" -> new FailureDemo(new CrashScenario());
      case "overrun" -> new FailureDemo(new OverrunScenario());
      case "failover" -> new FailureDemo(new FailoverScenario());
      case "pause" -> new FailureDemo(new PauseScenario());
      case "queue" -> new QueueDemo();
      default -> throw new IllegalArgumentException("There is no demo " + name);
    };
  }
}
