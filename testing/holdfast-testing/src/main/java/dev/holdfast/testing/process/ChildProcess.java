package dev.holdfast.testing.process;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A child process that can be paused, resumed and killed. It is killed when this JVM exits.
 *
 * <p>{@link ServerProcess} and {@link LineProcess} are built on it. Thread-safe.
 */
public final class ChildProcess {

  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);

  private final String name;

  /**
   * Signals are sent through {@link Process#toHandle}, because {@link Process#destroy} also closes
   * the streams.
   */
  private final Process process;

  private ChildProcess(String name, Process process) {
    this.name = name;
    this.process = process;
  }

  /**
   * Starts a process.
   *
   * @param name used in messages
   * @throws IOException if the command cannot be started
   */
  public static ChildProcess start(String name, ProcessBuilder builder) throws IOException {
    return new ChildProcess(name, Spawner.start(builder));
  }

  /** The underlying process, for access to its streams. */
  Process process() {
    return process;
  }

  /** The name and pid, for messages. */
  public String name() {
    return name + " (pid " + process.pid() + ")";
  }

  /** The process id, which remains available after exit. */
  public long pid() {
    return process.pid();
  }

  /** Whether the process has not exited; a paused process is alive. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Stops all threads of the process (SIGSTOP), and returns when they have stopped. */
  public void pause() {
    Signals.stop(pid());
  }

  /** Resumes a paused process (SIGCONT). */
  public void resume() {
    Signals.resume(pid());
  }

  /** Sends a signal, named without the SIG prefix, such as {@code TERM}. */
  public void signal(String signal) {
    Signals.send(pid(), signal);
  }

  /** Kills the process (SIGKILL), paused or not, and waits for it to exit. Idempotent. */
  public void kill() {
    process.toHandle().destroyForcibly();
    awaitExit(EXIT_TIMEOUT);
  }

  /** Sends SIGTERM without waiting. Has no effect if the process has exited. */
  public void terminate() {
    process.toHandle().destroy();
  }

  /**
   * Waits for the process to exit.
   *
   * @return the exit code; 128 + n if it was killed by signal n
   * @throws AssertionError on timeout or interruption
   */
  public int awaitExit(Duration timeout) {
    try {
      if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError(name() + " did not exit within " + timeout);
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for the exit of " + name(), e);
    }
  }
}
