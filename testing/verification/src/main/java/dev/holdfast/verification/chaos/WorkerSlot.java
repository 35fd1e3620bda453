package dev.holdfast.verification.chaos;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.verification.chaos.worker.Breakpoint;
import dev.holdfast.verification.chaos.worker.PlantedBug;
import dev.holdfast.verification.chaos.worker.Worker;
import dev.holdfast.verification.chaos.worker.WorkerOptions;
import dev.holdfast.verification.chaos.worker.WorkerStats.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Runs one worker process at a time, on its own proxy network. A killed process is replaced by a
 * new one with a different name. Not thread-safe.
 */
final class WorkerSlot implements AutoCloseable {

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(3);
  private static final int EXIT_SIGTERM = 143;
  private static final String STATS_PREFIX = "stats ";
  private static final String PROBLEM_PREFIX = "problem ";

  private final int number;
  private final ChaosOptions options;
  private final Path folder;
  private final int counterServerPort;
  private final StoreServers servers;
  private final ProxyNetwork network;
  private final List<String> problems = new ArrayList<>();
  private Snapshot exitedProcessStats = Snapshot.ZERO;
  private int generation;
  private int lastBreakpointId;
  private LineProcess worker;
  private boolean paused;

  WorkerSlot(
      int number, ChaosOptions options, Path folder, StoreServers servers, int counterServerPort) {
    this.number = number;
    this.options = options;
    this.folder = folder;
    this.counterServerPort = counterServerPort;
    this.servers = servers;
    this.network = servers.createNetwork();
    this.worker = launch();
  }

  private LineProcess launch() {
    long timeoutMillis = Math.max(200, Math.min(2_000, options.ttl().toMillis() / 2));
    boolean separatePrefix = options.plantedBug() == PlantedBug.SPLIT && number == 1;
    String uri =
        "%s?timeout=%dms&connectTimeout=2s%s%s%s"
            .formatted(
                network.translate(servers.uri()),
                timeoutMillis,
                servers.addressOptions() + options.longestTtlOption(),
                options.releaseOptions(number),
                separatePrefix ? "&prefix=apart" : "");
    WorkerOptions workerOptions =
        new WorkerOptions(
            folder,
            name(),
            uri,
            counterServerPort,
            options.ttl(),
            options.threads(),
            options.lockCount(),
            options.seed() * 1_000 + number * 100L + generation,
            options.plantedBug(),
            options.meanIdleTime(),
            options.primitives(),
            options.store().hasQueues(),
            options.usesAsyncReleaseOrLockCache(),
            options.dataLoss());
    return ChildJvm.of(Worker.class, workerOptions.arguments())
        .options("-Xmx128m")
        .withClassArchive()
        .start();
  }

  /** The name of the current process. */
  String name() {
    return "p" + number + "-" + generation;
  }

  ProxyNetwork network() {
    return network;
  }

  void awaitReady() {
    worker.await("ready", READY_TIMEOUT);
  }

  /** Whether the current process has printed the given line. */
  boolean hasPrinted(String line) {
    return worker.lines().contains(line);
  }

  /** Whether the current process has finished starting and has worked under a lease. */
  boolean hasCompletedLease() {
    return currentProcessStats().leases() > 0;
  }

  /** Sets a breakpoint, and clears the previous one. */
  void setBreakpoint(Breakpoint.Location location, String lock, FaultKind kind) {
    int id = ++lastBreakpointId;
    worker.send("break " + id + " " + location + " " + lock + " " + kind);
  }

  boolean hasReachedBreakpoint() {
    return hasPrinted("reached " + lastBreakpointId);
  }

  void clearBreakpoint() {
    try {
      worker.send("continue");
    } catch (UncheckedIOException exited) {
      // The worker has already exited, which after SIGTERM it does as soon as its lease is lost.
      // Its exit code is still checked.
    }
  }

  void terminate() {
    worker.terminate();
  }

  boolean hasExited() {
    return !worker.child().isAlive();
  }

  /** Starts the next process after SIGTERM has ended this one. */
  void replaceTerminated() {
    awaitExit(EXIT_SIGTERM);
    relaunch();
  }

  void pause() {
    worker.pause();
    paused = true;
  }

  void resume() {
    if (paused) {
      worker.resume();
      paused = false;
    }
  }

  /** Kills the process and starts a replacement; returns the name of the killed process. */
  String killAndReplace() {
    String killedName = name();
    if (hasExited()) {
      problems.add(killedName + " exited unexpectedly");
    }
    worker.close();
    paused = false;
    collectResults();
    relaunch();
    return killedName;
  }

  private void relaunch() {
    generation++;
    worker = launch();
  }

  /** Requests a graceful exit by closing the process's input. */
  void requestExit() {
    resume();
    worker.closeInput();
  }

  void awaitNormalExit() {
    awaitExit(0);
  }

  private void awaitExit(int expected) {
    try {
      int code = worker.awaitExit(EXIT_TIMEOUT);
      if (code != expected) {
        problems.add(name() + " ended with exit code " + code);
      }
    } catch (AssertionError e) {
      problems.add(name() + " did not exit: " + e.getMessage());
    }
    collectResults();
  }

  private void collectResults() {
    exitedProcessStats = exitedProcessStats.plus(currentProcessStats());
    for (String line : worker.lines()) {
      if (line.startsWith(PROBLEM_PREFIX)) {
        problems.add(name() + ": " + line.substring(PROBLEM_PREFIX.length()));
      }
    }
    try {
      Files.write(folder.resolve(name() + ".stderr"), worker.errorLines());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The counters that the current process last reported. */
  private Snapshot currentProcessStats() {
    List<String> lines = worker.lines();
    Optional<String> last = Optional.empty();
    for (int i = lines.size() - 1; i >= 0 && last.isEmpty(); i--) {
      last = Optional.of(lines.get(i)).filter(line -> line.startsWith(STATS_PREFIX));
    }
    return last.map(line -> Snapshot.parse(line.substring(STATS_PREFIX.length())))
        .orElse(Snapshot.ZERO);
  }

  /** The sum of the counters of the running process and all its predecessors. */
  Snapshot stats() {
    return exitedProcessStats.plus(currentProcessStats());
  }

  /** The sum of the counters after the last process has exited. */
  Snapshot finalStats() {
    return exitedProcessStats;
  }

  List<String> problems() {
    return problems;
  }

  @Override
  public void close() {
    worker.close();
    network.close();
  }
}
