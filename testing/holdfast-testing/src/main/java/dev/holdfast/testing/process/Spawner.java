package dev.holdfast.testing.process;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Starts child processes that never outlive this JVM.
 *
 * <p>On a normal exit, a shutdown hook kills them. If this JVM is killed, they receive Linux's
 * parent-death signal, which {@code setpriv --pdeathsig} sets up if it is installed. Linux sends
 * that signal when the <em>thread</em> that started the child exits, so all children are started by
 * one thread that never exits.
 */
final class Spawner {

  private static final ExecutorService THREAD =
      Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "testing-spawner");
        thread.setDaemon(true);
        return thread;
      });

  /** The children that the shutdown hook kills. Exited ones are removed at the next start. */
  private static final Set<Process> CHILDREN = ConcurrentHashMap.newKeySet();

  private static final List<String> PARENT_DEATH_PREFIX = parentDeathPrefix();

  static {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> CHILDREN.forEach(Process::destroyForcibly), "testing-reaper"));
  }

  private Spawner() {}

  /**
   * Starts the builder's command. {@code setpriv} replaces itself with the command, so the pid is
   * that of the command itself.
   */
  static Process start(ProcessBuilder builder) throws IOException {
    List<String> command = new ArrayList<>(PARENT_DEATH_PREFIX);
    command.addAll(builder.command());
    builder.command(command);
    Future<Process> started = THREAD.submit(builder::start);
    try {
      Process process = started.get();
      CHILDREN.removeIf(other -> !other.isAlive());
      CHILDREN.add(process);
      return process;
    } catch (ExecutionException e) {
      throw new IOException("Could not start " + builder.command(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("Interrupted while starting " + builder.command(), e);
    }
  }

  private static List<String> parentDeathPrefix() {
    List<String> setpriv = List.of("setpriv", "--pdeathsig", "KILL");
    List<String> probe = new ArrayList<>(setpriv);
    probe.add("true");
    try {
      return new ProcessBuilder(probe).start().waitFor() == 0 ? setpriv : List.of();
    } catch (IOException e) {
      return List.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }
}
