package dev.holdfast.demo.environment;

import dev.holdfast.demo.event.DemoFailedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Pauses and resumes processes with SIGSTOP and SIGCONT. */
final class ProcessSignals {

  private static final long POLL_MILLIS = 2;
  private static final int POLLS_MAX = 2_000;
  private static final char STATE_STOPPED = 'T';

  private ProcessSignals() {}

  /** Returns when all threads of the process have stopped, since the signal is asynchronous. */
  static void pause(Process process) throws InterruptedException {
    send(process, "STOP");
    Path threads = Path.of("/proc/" + process.pid() + "/task");
    for (int polls = 0; Files.exists(threads) && !areStopped(threads); polls++) {
      if (polls == POLLS_MAX) {
        throw new DemoFailedException("process " + process.pid() + " does not stop");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  static void resume(Process process) throws InterruptedException {
    send(process, "CONT");
  }

  /** Uses the shell's builtin, because a kill program may not be installed. */
  private static void send(Process process, String name) throws InterruptedException {
    try {
      Process kill =
          new ProcessBuilder("sh", "-c", "kill -s " + name + " " + process.pid())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (kill.waitFor() != 0) {
        throw new DemoFailedException("signal " + name + " to " + process.pid() + " failed");
      }
    } catch (IOException e) {
      throw new DemoFailedException("signal " + name + " can't be sent: " + e);
    }
  }

  private static boolean areStopped(Path threads) {
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(threads)) {
      for (Path thread : folders) {
        if (state(thread.resolve("stat")) != STATE_STOPPED) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      throw new DemoFailedException("a process ended while it was being stopped: " + e);
    }
  }

  /** The state letter follows the program name, which is in parentheses. */
  private static char state(Path stat) throws IOException {
    try {
      String line = Files.readString(stat, StandardCharsets.ISO_8859_1);
      return line.charAt(line.lastIndexOf(')') + 2);
    } catch (NoSuchFileException e) {
      return STATE_STOPPED; // A thread that has exited no longer runs either.
    }
  }
}
