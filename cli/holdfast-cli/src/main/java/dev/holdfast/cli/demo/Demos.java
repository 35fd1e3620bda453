package dev.holdfast.cli.demo;

/**
 * Runs demos. The implementation is found by {@link java.util.ServiceLoader}, so that the CLI does
 * not depend on the demos' libraries. Called on the main thread only.
 */
public interface Demos {

  /**
   * Runs the requested demos, prints their progress on standard output, and cleans up.
   *
   * @return the exit code
   * @throws InterruptedException if the thread was interrupted
   * @throws DemoRefusedException if a demo cannot run with the given options
   */
  int run(DemoRequest request) throws InterruptedException;
}
