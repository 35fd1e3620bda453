package dev.holdfast.testing.process;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A child process with line-based input and output: a {@link ChildJvm}, or any command.
 *
 * <p>When an expected line does not arrive, the error includes the process's recent output.
 * Thread-safe.
 */
public final class LineProcess implements AutoCloseable {

  /** How long to keep reading buffered output after the process has exited. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private static final int LINES_SHOWN = 60;

  private final ChildProcess child;
  private final OutputStream in;
  private final LineStream out;
  private final LineStream err;

  private LineProcess(ChildProcess child) {
    this.child = child;
    this.in = child.process().getOutputStream();
    this.out = new LineStream(child.name() + "-out", child.process().getInputStream());
    this.err = new LineStream(child.name() + "-err", child.process().getErrorStream());
  }

  /**
   * Starts a process.
   *
   * @param name used in messages
   * @param builder must not redirect the standard streams
   */
  public static LineProcess start(String name, ProcessBuilder builder) {
    try {
      LineProcess process = new LineProcess(ChildProcess.start(name, builder));
      process.out.start();
      process.err.start();
      return process;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Writes a line, followed by a newline, to the process's standard input.
   *
   * @throws UncheckedIOException if the process has closed its input
   */
  public void send(String line) {
    try {
      in.write((line + "\n").getBytes(StandardCharsets.UTF_8));
      in.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("Could not send '" + line + "'. " + describe(), e);
    }
  }

  /** Closes the standard input of the process. */
  public void closeInput() {
    try {
      in.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Waits for a matching line on standard output, skipping earlier lines.
   *
   * @throws AssertionError on timeout, or if the output ends
   */
  public String await(Predicate<String> filter, Duration timeout) {
    return await(out, filter, timeout, "a line on standard output");
  }

  /**
   * Waits for a line on standard output that starts with a prefix, and returns the whole line.
   *
   * @throws AssertionError on timeout, or if the output ends
   */
  public String await(String prefix, Duration timeout) {
    return await(
        out, line -> line.startsWith(prefix), timeout, "a line beginning with '" + prefix + "'");
  }

  /**
   * Waits for a matching line on standard error, skipping earlier lines.
   *
   * @throws AssertionError on timeout, or if the output ends
   */
  public String awaitError(Predicate<String> filter, Duration timeout) {
    return await(err, filter, timeout, "a line on standard error");
  }

  private String await(
      LineStream stream, Predicate<String> filter, Duration timeout, String description) {
    try {
      Optional<String> line = stream.await(filter, timeout);
      return line.orElseThrow(() ->
          new AssertionError(
              "Timed out after waiting " + timeout + " for " + description + ". " + describe()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for " + description, e);
    }
  }

  /**
   * Waits for the process to exit, and reads its remaining output.
   *
   * @return the exit code; 128 + n if it was killed by signal n
   * @throws AssertionError on timeout
   */
  public int awaitExit(Duration timeout) {
    try {
      int code = child.awaitExit(timeout);
      out.awaitEnd(DRAIN_TIMEOUT);
      err.awaitEnd(DRAIN_TIMEOUT);
      return code;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for the exit of " + child.name(), e);
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + ". " + describe(), e);
    }
  }

  /** The lines of standard output so far. */
  public List<String> lines() {
    return out.lines();
  }

  /** The lines of standard error so far. */
  public List<String> errorLines() {
    return err.lines();
  }

  /** The underlying process, for its pid and other signals. */
  public ChildProcess child() {
    return child;
  }

  /** Stops the process (SIGSTOP); see {@link ChildProcess#pause}. */
  public void pause() {
    child.pause();
  }

  /** Resumes a paused process (SIGCONT). */
  public void resume() {
    child.resume();
  }

  /** Kills the process (SIGKILL) and waits for it to exit. */
  public void kill() {
    child.kill();
  }

  /** Sends SIGTERM. */
  public void terminate() {
    child.terminate();
  }

  private String describe() {
    return "%s is %s.\nstdout:\n%s\nstderr:\n%s"
        .formatted(
            child.name(), child.isAlive() ? "alive" : "dead", tail(lines()), tail(errorLines()));
  }

  private static String tail(List<String> lines) {
    return String.join("\n", lines.subList(Math.max(0, lines.size() - LINES_SHOWN), lines.size()));
  }

  /** Kills the process, if it is still alive. */
  @Override
  public void close() {
    child.kill();
    awaitExit(Duration.ZERO);
  }
}
