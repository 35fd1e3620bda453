package dev.holdfast.demo.scenario;

import java.io.PrintStream;
import java.util.Optional;

/** A demo as a whole. */
public interface Demo {

  /** Its name on the command line. */
  String name();

  /** What happens in it, for a heading. */
  String title();

  /** Whether it can use a store of the user's. */
  boolean acceptsExternalStore();

  /**
   * Plays all halves.
   *
   * @param store the user's own; empty: servers of the demo's own
   * @param guarded whether Holdfast's half shows its tokens
   * @param out told there
   */
  DemoResult run(Optional<String> store, boolean guarded, PrintStream out) throws Exception;

  /** The failures and the queue, in the order of the page about them. */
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
