package dev.holdfast.cli.posix;

/** A child process. One thread may wait for it while another signals it. */
public interface Child {

  /** Its process id. */
  long pid();

  /** False once it has been reaped, when its pid may be reused. */
  boolean isAlive();

  /** Sends a signal, unless it has ended. */
  void signal(Signal signal);

  /** Waits for its exit code, which is 128 + N after signal N. Call it once. */
  int waitFor() throws InterruptedException;
}
