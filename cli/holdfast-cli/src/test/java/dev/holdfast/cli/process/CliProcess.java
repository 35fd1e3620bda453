package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.cli.report.Json;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.ChildProcess;
import dev.holdfast.testing.process.ClassArchive;
import dev.holdfast.testing.process.Polling;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One CLI invocation in its own JVM and its own process group, so that a test can send Ctrl-C to
 * the whole group. Signals are reset to their defaults, as for a command in a terminal: a shell
 * starts background jobs, possibly including these tests, with SIGINT ignored, and child JVMs would
 * inherit that.
 */
final class CliProcess {

  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * A suffix for store URLs. Connecting can be slow, because the JVMs of several tests may start at
   * once.
   */
  static final String LONG_CONNECT_TIMEOUT = "?connectTimeout=30s";

  private final ChildProcess process;
  private final Path out;
  private final Path err;

  private CliProcess(ChildProcess process, Path out, Path err) {
    this.process = process;
    this.out = out;
    this.err = err;
  }

  /** Configures one invocation. */
  static final class Builder {

    private final Path folder;
    private final List<String> arguments;
    private final Map<String, String> environment = new HashMap<>();
    private boolean installed;
    private String input = "";
    private List<String> wrapper = List.of();
    private List<String> jvmOptions = List.of();

    private Builder(Path folder, List<String> arguments) {
      this.folder = folder;
      this.arguments = arguments;
      environment.put("HOLDFAST_STATE_DIR", folder.resolve("state").toString());
      environment.put("LC_ALL", "C.UTF-8");
    }

    Builder environment(String name, String value) {
      environment.put(name, value);
      return this;
    }

    /** Adds JVM options. */
    Builder jvmOptions(String... options) {
      jvmOptions = List.of(options);
      return this;
    }

    /** Runs a shell script, in which {@code "$@"} is the command. */
    Builder inScript(String script) {
      wrapper = List.of("bash", "-c", script, "bash");
      return this;
    }

    /** Starts the CLI through its start script, from an installation created in the folder. */
    Builder installed() {
      installed = true;
      return this;
    }

    /**
     * Creates the installation. Its jar is a placeholder: the JVM options supply the classes under
     * test.
     */
    private List<String> install(Path invocationFolder) throws IOException {
      Path home = invocationFolder.resolve("an installation");
      Files.createFile(Files.createDirectories(home.resolve("lib")).resolve("empty.jar"));
      Path script = Files.createDirectory(home.resolve("bin")).resolve("holdfast");
      Files.copy(Path.of("src/main/sh/holdfast"), script);
      List<String> options = new ArrayList<>(jvmOptions);
      options.addAll(ClassArchive.options());
      // The test's class list option would override the one that the start script passes to the
      // JVM.
      options.removeIf(option -> option.startsWith("-XX:DumpLoadedClassList"));
      options.replaceAll(option -> '"' + option + '"');
      environment.put(
          "HOLDFAST_JAVA_OPTS", "@" + Files.write(invocationFolder.resolve("options"), options));
      environment.put("HOLDFAST_JAVA", java());
      environment.putIfAbsent("XDG_CACHE_HOME", "/dev/null/none");
      return List.of(Files.createSymbolicLink(invocationFolder.resolve("link"), script).toString());
    }

    Builder input(String text) {
      input = text;
      return this;
    }

    CliProcess start() throws IOException {
      Path invocationFolder = Files.createTempDirectory(folder, "run-");
      Path in = Files.writeString(invocationFolder.resolve("in"), input);
      List<String> command =
          new ArrayList<>(List.of("setsid", "env", "--default-signal=HUP,INT,QUIT"));
      command.addAll(wrapper);
      command.addAll(installed ? install(invocationFolder) : cliCommand(jvmOptions));
      command.addAll(arguments);
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectInput(in.toFile())
              .redirectOutput(invocationFolder.resolve("out").toFile())
              .redirectError(invocationFolder.resolve("err").toFile());
      builder.environment().keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
      builder.environment().putAll(environment);
      return new CliProcess(
          ChildProcess.start("holdfast", builder),
          invocationFolder.resolve("out"),
          invocationFolder.resolve("err"));
    }

    /** Starts the CLI and waits for it to exit. */
    Result run() throws IOException {
      return start().awaitExit();
    }
  }

  /** The command line that starts the CLI. */
  static List<String> cliCommand(List<String> jvmOptions) {
    List<String> argv = new ArrayList<>(List.of(java()));
    argv.addAll(ChildJvm.SHORT_LIVED);
    argv.addAll(jvmOptions);
    argv.addAll(ClassArchive.options());
    argv.add("dev.holdfast.cli.Holdfast");
    return argv;
  }

  private static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  /** The exit code and output of a finished invocation. */
  record Result(int exitCode, String out, String err) {

    Result expect(int code) {
      assertThat(exitCode).as("exit code; out: %s err: %s", out, err).isEqualTo(code);
      return this;
    }

    /** Parses the JSON events that {@code --json} prints on standard error. */
    List<Map<String, Object>> events() {
      return err.lines().map(Json::object).toList();
    }
  }

  static Builder command(Path folder, String... arguments) {
    return new Builder(folder, List.of(arguments));
  }

  /**
   * Kills all processes that were started in the folder, and waits for the embedded server to stop,
   * so that the server does not write to the folder during its deletion.
   */
  static void killAllIn(Path folder) {
    String stateDirEntry = "HOLDFAST_STATE_DIR=" + folder.resolve("state") + "\0";
    Polling.until(
        TIMEOUT,
        () -> {
          // List the processes on every attempt, because they may have started new children.
          List<ProcessHandle> remaining =
              ProcessHandle.allProcesses()
                  .filter(process -> environment(process).contains(stateDirEntry))
                  .toList();
          remaining.forEach(ProcessHandle::destroyForcibly);
          return remaining.isEmpty() && !hasServer(folder);
        },
        () -> "the processes in " + folder + " to end");
  }

  /** Whether the embedded server runs, or is just removing its files. */
  private static boolean hasServer(Path folder) {
    String[] serverFolders =
        folder.resolve("state").toFile().list((state, name) -> name.startsWith("run"));
    return serverFolders != null && serverFolders.length > 0;
  }

  private static String environment(ProcessHandle process) {
    try {
      return Files.readString(
          Path.of("/proc", Long.toString(process.pid()), "environ"), StandardCharsets.ISO_8859_1);
    } catch (IOException ended) {
      return "";
    }
  }

  long pid() {
    return process.pid();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  void signal(String name) {
    process.signal(name);
  }

  void kill() {
    process.kill();
  }

  void pause() {
    process.pause();
  }

  void resume() {
    process.resume();
  }

  /** Sends SIGINT to the whole process group, as a terminal does on Ctrl-C. */
  void pressCtrlC() throws IOException, InterruptedException {
    Process kill = new ProcessBuilder("sh", "-c", "kill -s INT -- -" + pid()).start();
    assertThat(kill.waitFor()).isZero();
  }

  Result awaitExit() {
    int code = process.awaitExit(TIMEOUT);
    return new Result(code, out(), err());
  }

  String out() {
    return read(out);
  }

  String err() {
    return read(err);
  }

  void awaitOut(String text) {
    Polling.until(
        TIMEOUT, () -> out().contains(text), () -> "'" + text + "' in: " + describeOutput());
  }

  void awaitErr(String text) {
    Polling.until(
        TIMEOUT, () -> err().contains(text), () -> "'" + text + "' in: " + describeOutput());
  }

  private String describeOutput() {
    return "out: " + out() + " err: " + err();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
