package dev.holdfast.cli.posix;

/** A child process. One thread may wait for it while another signals it. */
public interface Child {

  /** Returns the process id. */
  long pid();

  /** False once the process has been reaped, after which its pid may be reused. */
  boolean isAlive();

  /** Sends a signal, unless the process has ended. */
  void signal(Signal signal);

  /**
   * Waits for the process and returns its exit code, which is 128 + N after signal N. Must be
   * called only once.
   */
  int waitFor() throws InterruptedException;
}
