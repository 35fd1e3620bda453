package dev.holdfast.verification.docs;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs scripts out of pages with bash, in a folder of their own where {@code ./holdfast} is the
 * real launcher, and with an embedded Redis of their own.
 */
final class ShellRunner {

  private static final long TIMEOUT_SECONDS = 110;

  private final Path folder;

  /** What a script left behind. */
  record Result(int exitCode, String printed) {}

  /** Works in an empty folder. */
  ShellRunner(Path folder) {
    this.folder = folder;
  }

  /** Makes {@code ./holdfast} the launcher of a source tree. */
  ShellRunner withLauncherOf(Path tree) throws IOException {
    Path link = folder.resolve("holdfast");
    Files.deleteIfExists(link);
    Files.createSymbolicLink(link, tree.resolve("holdfast"));
    return this;
  }

  /** Only parses. */
  Result parse(String script) {
    return bash(List.of("-n", "-c", script));
  }

  /** Runs the script to its end, and then kills the background jobs that it has left. */
  Result run(String script) {
    return bash(List.of("-eu", "-o", "pipefail", "-c", script));
  }

  private Result bash(List<String> arguments) {
    try {
      Path output = Files.createTempFile(folder, "output", ".txt");
      List<String> command = new ArrayList<>(List.of("setsid", "/bin/bash"));
      command.addAll(arguments);
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
      builder.environment().put("HOLDFAST_STATE_DIR", folder.resolve("state").toString());
      builder.environment().remove("HOLDFAST_URL");
      Process process = builder.start();
      try {
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
          process.descendants().forEach(ProcessHandle::destroyForcibly);
          throw new AssertionError("It has not ended; so far: " + Files.readString(output));
        }
      } finally {
        killGroup(process);
      }
      return new Result(process.exitValue(), Files.readString(output));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError("Interrupted", e);
    }
  }

  /** Orphans are no longer descendants of the shell, but they stay in its process group. */
  private static void killGroup(Process shell) throws IOException, InterruptedException {
    new ProcessBuilder("/bin/bash", "-c", "kill -KILL -- -" + shell.pid())
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Whether an embedded Redis of a script still runs, or is just ending. */
  boolean isEmbeddedRedisRunning() {
    // While it removes its own folder "run", that has a longer name.
    String[] runFolders =
        folder.resolve("state").toFile().list((state, name) -> name.startsWith("run"));
    return runFolders != null && runFolders.length > 0;
  }
}
