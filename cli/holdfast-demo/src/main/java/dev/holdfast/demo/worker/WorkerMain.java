package dev.holdfast.demo.worker;

import dev.holdfast.cli.report.DriverLog;
import dev.holdfast.demo.event.EventType;
import dev.holdfast.guard.StaleTokenException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;

/**
 * A worker process that increments the counter under the lock. It reads commands from standard
 * input, and exits at the end of the input.
 *
 * <pre>
 *   clear               deletes the existing lock (naive lock only)
 *   open                opens the session (Holdfast only)
 *   round MILLIS        acquires, reads, works for MILLIS, writes, releases; retries until written
 *   round MILLIS wait   the same, but waits for "go" between checking the lock and writing
 * </pre>
 */
public final class WorkerMain {

  private final DemoLock lock;
  private final Counter counter;
  private final Reporter reporter;
  private final BufferedReader commands;

  /** Whether to wait for "go" after the next check of the lock. Main thread only. */
  private boolean waitForGo;

  private WorkerMain(DemoLock lock, Counter counter, Reporter reporter, BufferedReader commands) {
    this.lock = lock;
    this.counter = counter;
    this.reporter = reporter;
    this.commands = commands;
  }

  /** Runs the process. */
  public static void main(String[] arguments) throws Exception {
    DriverLog.install();
    WorkerOptions options = WorkerOptions.fromEnvironment(System.getenv());
    Reporter reporter = new Reporter(options.name(), System.out);
    BufferedReader commands =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (Counter counter = new Counter(options);
        DemoLock lock =
            options.naive()
                ? new NaiveDemoLock(options, reporter)
                : new HoldfastDemoLock(options, reporter)) {
      new WorkerMain(lock, counter, reporter, commands).runCommands();
    }
  }

  private void runCommands() throws IOException, InterruptedException, SQLException {
    reporter.report(EventType.READY);
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      String[] args = line.split(" ", -1);
      if (args[0].equals("clear")) {
        lock.cleanUpAfterRestart();
      } else if (args[0].equals("open")) {
        lock.openSession();
        reporter.report(EventType.SESSION_OPENED);
      } else {
        waitForGo = args.length > 2;
        incrementUntilWritten(Long.parseLong(args[1]));
      }
    }
  }

  private void incrementUntilWritten(long workMillis)
      throws IOException, InterruptedException, SQLException {
    while (!tryIncrement(workMillis)) {
      // The lock was lost or the write was rejected, so acquire it again.
    }
    reporter.report(EventType.DONE);
  }

  private boolean tryIncrement(long workMillis)
      throws IOException, InterruptedException, SQLException {
    reporter.report(EventType.REQUESTED);
    lock.acquire();
    reporter.report(EventType.ACQUIRED, lock.token());
    try {
      long value = counter.read(lock.token());
      reporter.report(EventType.READ, value);
      Thread.sleep(workMillis);
      if (!lock.isHeld()) {
        return false;
      }
      reporter.report(EventType.ABOUT_TO_WRITE);
      if (waitForGo) {
        waitForGo = false;
        commands.readLine();
      }
      long writeNumber = counter.write(lock.token(), value);
      reporter.report(EventType.WROTE, writeNumber + " " + value + " " + (value + 1));
      return true;
    } catch (StaleTokenException stale) {
      reporter.report(EventType.WRITE_REJECTED, stale.acceptedToken());
      return false;
    } finally {
      lock.release();
    }
  }
}
