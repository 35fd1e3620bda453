package dev.holdfast.verification.chaos;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.verification.chaos.worker.Breakpoint;
import dev.holdfast.verification.chaos.worker.Plant;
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
import java.util.function.BooleanSupplier;

/**
 * The place of one worker process, with a network of its own. When the process is killed another
 * one takes its place, under another name. For one thread.
 */
final class Post implements AutoCloseable {

  private static final Duration READY_WAIT_MAX = Duration.ofMinutes(3);
  private static final Duration END_WAIT_MAX = Duration.ofMinutes(3);
  private static final int EXIT_SIGTERM = 143;
  private static final String STATS = "stats ";
  private static final String PROBLEM = "problem ";

  private final int number;
  private final ChaosOptions options;
  private final Path folder;
  private final int guardPort;
  private final Servers servers;
  private final Network network;
  private final List<String> problems = new ArrayList<>();
  private Snapshot ofEnded = Snapshot.ZERO;
  private int generation;
  private int breakpoints;
  private LineProcess worker;
  private boolean paused;

  Post(int number, ChaosOptions options, Path folder, Servers servers, int guardPort) {
    this.number = number;
    this.options = options;
    this.folder = folder;
    this.guardPort = guardPort;
    this.servers = servers;
    this.network = servers.network();
    this.worker = launch();
  }

  private LineProcess launch() {
    long timeoutMillis = Math.max(200, Math.min(2_000, options.ttl().toMillis() / 2));
    boolean apart = options.plant() == Plant.SPLIT && number == 1;
    String uri =
        "%s?timeout=%dms&connectTimeout=2s%s%s"
            .formatted(
                network.translate(servers.uri()),
                timeoutMillis,
                servers.options(),
                apart ? "&prefix=apart" : "");
    WorkerOptions given =
        new WorkerOptions(
            folder,
            name(),
            uri,
            guardPort,
            options.ttl(),
            options.threads(),
            options.names(),
            options.seed() * 1_000 + number * 100L + generation,
            options.plant(),
            options.pace(),
            options.primitives(),
            options.store().hasQueues());
    return ChildJvm.of(Worker.class, given.arguments())
        .options("-Xmx128m")
        .withClassArchive()
        .start();
  }

  /** The name of the present process. */
  String name() {
    return "p" + number + "-" + generation;
  }

  Network network() {
    return network;
  }

  void awaitReady() {
    worker.await("ready", READY_WAIT_MAX);
  }

  /** Whether the present process has printed a line. */
  boolean printed(String line) {
    return worker.lines().contains(line);
  }

  /** Whether the present process has got past its startup and worked under a lease. */
  boolean isWarm() {
    return present().leases() > 0;
  }

  /** Sets a breakpoint; the result says whether a thread has reached it. */
  BooleanSupplier breakAt(Breakpoint.Place place, String lock, Mischief mischief) {
    int id = ++breakpoints;
    worker.send("break " + id + " " + place + " " + lock + " " + mischief);
    return () -> printed("reached " + id);
  }

  void clearBreakpoint() {
    try {
      worker.send("continue");
    } catch (UncheckedIOException exited) {
      // After SIGTERM it exits as soon as its lease is lost. Its exit code is checked anyway.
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

  /** Kills the process and starts the next one; returns the name of the dead one. */
  String replace() {
    String dead = name();
    if (hasExited()) {
      problems.add(dead + " exited by itself");
    }
    worker.close();
    paused = false;
    collect();
    relaunch();
    return dead;
  }

  private void relaunch() {
    generation++;
    worker = launch();
  }

  /** Tells the process to end in order. */
  void end() {
    resume();
    worker.closeInput();
  }

  /** Waits for the orderly end. */
  void awaitEnd() {
    awaitExit(0);
  }

  private void awaitExit(int expected) {
    try {
      int code = worker.awaitExit(END_WAIT_MAX);
      if (code != expected) {
        problems.add(name() + " ended with exit code " + code);
      }
    } catch (AssertionError e) {
      problems.add(name() + " did not end: " + e.getMessage());
    }
    collect();
  }

  private void collect() {
    ofEnded = ofEnded.plus(present());
    for (String line : worker.lines()) {
      if (line.startsWith(PROBLEM)) {
        problems.add(name() + ": " + line.substring(PROBLEM.length()));
      }
    }
    try {
      Files.write(folder.resolve(name() + ".stderr"), worker.errorLines());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What the present process has counted. */
  private Snapshot present() {
    List<String> lines = worker.lines();
    Optional<String> last = Optional.empty();
    for (int i = lines.size() - 1; i >= 0 && last.isEmpty(); i--) {
      last = Optional.of(lines.get(i)).filter(line -> line.startsWith(STATS));
    }
    return last.map(line -> Snapshot.parse(line.substring(STATS.length()))).orElse(Snapshot.ZERO);
  }

  /** What all processes of this place have counted, while one is alive. */
  Snapshot counted() {
    return ofEnded.plus(present());
  }

  /** The same when the last one has ended. */
  Snapshot total() {
    return ofEnded;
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
