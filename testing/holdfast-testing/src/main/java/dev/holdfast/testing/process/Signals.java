package dev.holdfast.testing.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;

/** Sends signals to processes, and waits until a SIGSTOP has taken effect. */
final class Signals {

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  private Signals() {}

  /**
   * Sends a signal, named without the SIG prefix. Uses the shell's built-in kill, so that no
   * package is required.
   */
  static void send(long pid, String signal) {
    try {
      Process kill =
          new ProcessBuilder("sh", "-c", "kill -s \"$1\" \"$2\"", "sh", signal, Long.toString(pid))
              .redirectErrorStream(true)
              .start();
      String output = new String(kill.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      int code = kill.waitFor();
      if (code != 0) {
        throw new IllegalStateException(
            "Signal %s to process %d failed: %s".formatted(signal, pid, output.strip()));
      }
    } catch (IOException e) {
      throw new IllegalStateException("Signal " + signal + " to process " + pid + " failed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while sending " + signal + " to " + pid, e);
    }
  }

  /**
   * Stops a process and waits until all its threads have stopped. The signal only marks the
   * threads; each stops when it next leaves the kernel.
   */
  static void stop(long pid) {
    send(pid, "STOP");
    Polling.until(STOP_TIMEOUT, () -> isStopped(pid), () -> "process " + pid + " to stop");
  }

  /** Resumes a stopped process. */
  static void resume(long pid) {
    send(pid, "CONT");
  }

  private static boolean isStopped(long pid) {
    try (DirectoryStream<Path> threads =
        Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
      for (Path thread : threads) {
        if (state(thread.resolve("stat")) != 'T') {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      throw new IllegalStateException("Process " + pid + " ended while it was being stopped", e);
    }
  }

  /**
   * Reads a thread's state letter from its {@code /proc} stat file; {@code T} means stopped, and a
   * thread that has exited counts as stopped. The letter follows the thread name, which is in
   * parentheses and may contain any character.
   */
  private static char state(Path stat) throws IOException {
    try {
      String line = Files.readString(stat, StandardCharsets.ISO_8859_1);
      return line.charAt(line.lastIndexOf(')') + 2);
    } catch (NoSuchFileException e) {
      return 'T';
    }
  }
}
