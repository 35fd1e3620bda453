package dev.holdfast.demo.environment;

import dev.holdfast.demo.event.DemoFailedException;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventLog;
import dev.holdfast.demo.event.EventType;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Controls a worker process. A reader thread adds the worker's events to the log. */
public final class WorkerProcess {

  private static final Duration EVENT_TIMEOUT = Duration.ofSeconds(60);
  private static final long EXIT_TIMEOUT_SECONDS = 2;
  private static final int SIGINT_EXIT_CODE = 130;

  private final String name;
  private final Process process;
  private final EventLog log;
  private final Path errors;
  private volatile boolean exitExpected;

  private WorkerProcess(String name, Process process, EventLog log, Path errors) {
    this.name = name;
    this.process = process;
    this.log = log;
    this.errors = errors;
  }

  static WorkerProcess of(String name, Process process, EventLog log, Path errors) {
    WorkerProcess worker = new WorkerProcess(name, process, log, errors);
    Thread reader = new Thread(worker::readEvents, "demo-worker-" + name);
    reader.setDaemon(true);
    reader.start();
    return worker;
  }

  private void readEvents() {
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        log.add(Event.parse(name, line));
      }
      int code = process.waitFor();
      if (!exitExpected && code != 0) {
        log.fail(
            new DemoFailedException(
                "worker %s has ended with code %d%n%s".formatted(name, code, errorTail()),
                code == SIGINT_EXIT_CODE));
      }
    } catch (IOException | IllegalArgumentException e) {
      if (!exitExpected) {
        log.fail(new DemoFailedException("cannot read from worker " + name + ": " + e));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private String errorTail() {
    try {
      List<String> lines = Files.readAllLines(errors);
      return String.join("\n", lines.subList(Math.max(0, lines.size() - 12), lines.size()));
    } catch (IOException e) {
      return "";
    }
  }

  /** Makes the worker open its session, and waits until it has. */
  public void openSession() throws InterruptedException {
    send("open");
    await(EventType.SESSION_OPENED);
  }

  /** Makes the worker increment the counter under the lock, working for the given time. */
  public void increment(long workMillis) {
    send("round " + workMillis);
  }

  /** Like {@link #increment}, but the worker does not write until {@link #allowWrite}. */
  public void incrementWithBlockedWrite(long workMillis) {
    send("round " + workMillis + " wait");
  }

  /** Lets the worker perform the write that {@link #incrementWithBlockedWrite} has blocked. */
  public void allowWrite() {
    send("go");
  }

  /** Makes the worker clean up after a restart. A naive worker deletes the lock. */
  public void cleanUpAfterRestart() {
    send("clear");
  }

  /** Sends a command to the worker's standard input. */
  public void send(String command) {
    try {
      process.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
      process.getOutputStream().flush();
    } catch (IOException e) {
      throw new DemoFailedException("cannot write to worker " + name + ": " + e);
    }
  }

  /** Waits until the worker reports an event of one of the given types. */
  public Event await(EventType first, EventType... others) throws InterruptedException {
    return log.await(name, EVENT_TIMEOUT, first, others);
  }

  /** Kills the worker with SIGKILL. */
  public void kill() throws InterruptedException {
    exitExpected = true;
    process.destroyForcibly().waitFor();
    log.add(Event.now(name, EventType.KILLED, ""));
  }

  /** Pauses the worker with SIGSTOP. */
  public void pause() throws InterruptedException {
    ProcessSignals.pause(process);
    log.add(Event.now(name, EventType.PAUSED, ""));
  }

  /** Resumes the worker with SIGCONT. */
  public void resume() throws InterruptedException {
    log.add(Event.now(name, EventType.RESUMED, ""));
    ProcessSignals.resume(process);
  }

  /**
   * Closes the worker's standard input and waits briefly for it to exit. If it keeps running,
   * {@link ChildProcesses} kills it.
   */
  void shutDown() throws InterruptedException {
    exitExpected = true;
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      // The worker has already exited.
    }
    process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
