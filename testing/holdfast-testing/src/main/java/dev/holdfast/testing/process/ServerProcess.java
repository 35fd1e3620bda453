package dev.holdfast.testing.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Any server as a child process. It runs in a given folder and writes its output to a log file
 * there, which failure messages include.
 *
 * <p>An instance represents one run; a restart creates a new instance with the same folder.
 */
public final class ServerProcess implements AutoCloseable {

  private static final int LOG_LINES_SHOWN = 40;

  /** A readiness probe. */
  @FunctionalInterface
  public interface ReadyCheck {

    /**
     * Returns whether the server is ready.
     *
     * @throws IOException if it is unreachable, which counts as not ready
     */
    boolean isReady() throws IOException;
  }

  private final ChildProcess child;
  private final Path log;

  private ServerProcess(ChildProcess child, Path log) {
    this.child = child;
    this.log = log;
  }

  /**
   * Starts a server without waiting until it is ready.
   *
   * @param name used in messages and as the name of the log file
   * @param folder the working directory; the log file in it is appended to across restarts
   * @throws IOException if the command cannot be started
   */
  public static ServerProcess start(String name, List<String> command, Path folder)
      throws IOException {
    Path log = folder.resolve(name + ".log");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    return new ServerProcess(ChildProcess.start(name, builder), log);
  }

  /**
   * Polls until the server is ready or has exited.
   *
   * @return true if it is ready; false if it has exited
   * @throws AssertionError on timeout; the message includes the log
   */
  public boolean awaitReady(Duration timeout, ReadyCheck check) {
    Polling.until(
        timeout,
        () -> !child.isAlive() || passes(check),
        () -> child.name() + " to become ready. Its log:\n" + logTail());
    return child.isAlive();
  }

  private static boolean passes(ReadyCheck check) {
    try {
      return check.isReady();
    } catch (IOException e) {
      return false;
    }
  }

  /** The underlying process, to pause, resume, signal or kill. */
  public ChildProcess child() {
    return child;
  }

  /** The last lines of the server's log. */
  public String logTail() {
    try {
      List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
      int from = Math.max(0, lines.size() - LOG_LINES_SHOWN);
      return String.join("\n", lines.subList(from, lines.size()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills the process, if it is still alive. */
  @Override
  public void close() {
    child.kill();
  }
}
