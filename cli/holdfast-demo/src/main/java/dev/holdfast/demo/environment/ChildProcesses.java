package dev.holdfast.demo.environment;

import dev.holdfast.cli.run.ParentDeathSignal;
import dev.holdfast.demo.event.DemoFailedException;
import dev.holdfast.embedded.ServerProgram;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The child processes of a demo, and their temporary folder. {@link #close} or a shutdown hook
 * kills the processes and deletes the folder. On Linux the kernel also kills them if this JVM dies,
 * provided that the main thread started them.
 *
 * <p>Where possible they run in their own session, so that Ctrl-C reaches only this JVM. Otherwise
 * their exit could be mistaken for a failure.
 */
public final class ChildProcesses implements AutoCloseable {

  private static final List<String> JVM_OPTIONS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Xmx64m",
          "-XX:-UsePerfData",
          "-Xlog:disable",
          // Otherwise a failure's report begins with the JVM's warnings about Netty.
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-Dio.lettuce.core.jfr=false");

  private final Set<Process> processes = ConcurrentHashMap.newKeySet();
  private final Thread hook = new Thread(this::killAll, "demo-children");
  private final List<String> commandPrefix = commandPrefix();
  private final Path folder;
  private boolean closed;

  /**
   * Creates the temporary folder and registers the shutdown hook.
   *
   * @throws IllegalStateException if this JVM is shutting down
   */
  public ChildProcesses() throws IOException {
    // The hook is registered first and blocks on this monitor, so the folder cannot leak.
    synchronized (this) {
      Runtime.getRuntime().addShutdownHook(hook);
      folder = Files.createTempDirectory("holdfast-demo-");
    }
  }

  private static List<String> commandPrefix() {
    List<String> prefix = new ArrayList<>(ParentDeathSignal.commandPrefix(System.getenv()));
    if (!prefix.isEmpty()) {
      // setsid is available if setpriv is, because both are part of util-linux.
      prefix.add("setsid");
    }
    return prefix;
  }

  /** The temporary folder for the files of the child processes. */
  Path folder() {
    return folder;
  }

  /** Starts a program. setpriv and setsid exec it, so the returned pid is the program's own. */
  synchronized Process start(ProcessBuilder builder) throws IOException {
    checkOpen();
    List<String> command = new ArrayList<>(commandPrefix);
    command.addAll(builder.command());
    Process process = builder.command(command).start();
    processes.add(process);
    return process;
  }

  /** Synchronized, so that the shutdown hook does not delete the folder during a trial run. */
  synchronized ServerProgram chooseServer() throws InterruptedException {
    checkOpen();
    return ServerProgram.choose(folder);
  }

  private void checkOpen() {
    if (closed) {
      throw new DemoFailedException("the demo is shutting down", true);
    }
  }

  /** Starts a JVM with our class path, and redirects its standard error to a file. */
  Process startJvm(
      Class<?> main, List<String> arguments, Map<String, String> environment, Path errors)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.addAll(archiveOptions());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile());
    builder.environment().putAll(environment);
    return start(builder);
  }

  /** Our class data sharing archive, if any, which speeds up JVM startup. */
  private static List<String> archiveOptions() {
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-XX:SharedArchiveFile="))
        .toList();
  }

  /** May be called concurrently by the shutdown hook and by {@link #close}. */
  private synchronized void killAll() {
    closed = true;
    if (Files.notExists(folder)) {
      return;
    }
    try {
      for (Process process : processes) {
        process.destroyForcibly().waitFor();
      }
      try (Stream<Path> files = Files.walk(folder)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.deleteIfExists(file);
        }
      }
    } catch (IOException e) {
      System.err.println("holdfast: " + folder + " could not be removed: " + e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Kills the remaining processes, waits for them to exit, and deletes the folder. */
  @Override
  public void close() {
    killAll();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and runs the hook itself.
    }
  }
}
