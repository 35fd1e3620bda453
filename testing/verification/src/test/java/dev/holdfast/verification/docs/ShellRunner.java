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
 * Runs documentation scripts with bash, in a separate folder where {@code ./holdfast} is the real
 * launcher and has its own embedded Redis.
 */
final class ShellRunner {

  private static final long TIMEOUT_SECONDS = 110;

  private final Path folder;

  /** A script's exit code and combined output. */
  record Result(int exitCode, String output) {}

  /** Works in an empty folder. */
  ShellRunner(Path folder) {
    this.folder = folder;
  }

  /** Links {@code ./holdfast} to the launcher of a source tree. */
  ShellRunner withLauncherOf(Path tree) throws IOException {
    Path link = folder.resolve("holdfast");
    Files.deleteIfExists(link);
    Files.createSymbolicLink(link, tree.resolve("holdfast"));
    return this;
  }

  /** Checks the syntax without running the script. */
  Result checkSyntax(String script) {
    return bash(List.of("-n", "-c", script));
  }

  /** Runs the script to completion, and then kills its remaining background jobs. */
  Result run(String script) {
    return bash(List.of("-eu", "-o", "pipefail", "-c", script));
  }

  private Result bash(List<String> arguments) {
    try {
      Path outputFile = Files.createTempFile(folder, "output", ".txt");
      List<String> command = new ArrayList<>(List.of("setsid", "/bin/bash"));
      command.addAll(arguments);
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(outputFile.toFile())
              .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
      builder.environment().put("HOLDFAST_STATE_DIR", folder.resolve("state").toString());
      builder.environment().remove("HOLDFAST_URL");
      Process process = builder.start();
      try {
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
          process.descendants().forEach(ProcessHandle::destroyForcibly);
          throw new AssertionError(
              "The script timed out; output so far: " + Files.readString(outputFile));
        }
      } finally {
        killGroup(process);
      }
      return new Result(process.exitValue(), Files.readString(outputFile));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError("Interrupted", e);
    }
  }

  /**
   * Kills the shell's process group. This includes orphaned background jobs, which are no longer
   * descendants of the shell.
   */
  private static void killGroup(Process shell) throws IOException, InterruptedException {
    new ProcessBuilder("/bin/bash", "-c", "kill -KILL -- -" + shell.pid())
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Whether a script's embedded Redis is still running or shutting down. */
  boolean isEmbeddedRedisRunning() {
    // The embedded Redis has a "run" folder in the state folder while it runs. The folder's name
    // gets a suffix while it is being deleted.
    String[] runFolders =
        folder.resolve("state").toFile().list((state, name) -> name.startsWith("run"));
    return runFolders != null && runFolders.length > 0;
  }
}
