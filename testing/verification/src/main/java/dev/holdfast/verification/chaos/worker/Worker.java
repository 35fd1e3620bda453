package dev.holdfast.verification.chaos.worker;

import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.testing.history.HistoryLog;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The worker process of a chaos run. It reports to its parent on standard output:
 *
 * <pre>
 * ready             startup is complete
 * stats COUNTS      four times a second, see {@link WorkerStats.Snapshot}
 * reached ID        the worker is at the {@link Breakpoint}
 * terminating       SIGTERM has arrived
 * problem TEXT      an unexpected error; details are on standard error
 * </pre>
 *
 * <p>On standard input, {@code break ...} sets a breakpoint and {@code continue} clears it. The
 * process runs until its input ends or SIGTERM arrives.
 */
public final class Worker {

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);
  private static final long STATS_MILLIS = 250;
  private static final int EXIT_USAGE = 64;

  private final WorkerOptions options;
  private final PrintStream out;
  private final HistoryLog log;
  private final WorkerStats stats = new WorkerStats();
  private final CacheHitDetector cacheHitDetector = new CacheHitDetector();
  private final LockClient client;
  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(1);
  private final Interrupter interrupter = new Interrupter(timer);
  private final CountDownLatch sigtermReceived = new CountDownLatch(1);
  // Set by the main thread, read by all.
  private volatile boolean stopping;
  private volatile @Nullable Breakpoint breakpoint;

  private Worker(WorkerOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
    this.log = HistoryLog.create(options.folder(), options.clientName());
    this.client =
        LockClient.builder(options.uri())
            .sessionTtl(options.ttl())
            .clientName(options.clientName())
            .listener(
                new LockListener() {
                  @Override
                  public void onLost(
                      LockKind kind,
                      String name,
                      long fencingToken,
                      Duration heldFor,
                      LossReason reason) {
                    stats.count(WorkerStats.LOST);
                  }

                  @Override
                  public void onReclaimed(LockKind kind, String name) {
                    stats.count(WorkerStats.RECLAIMED);
                  }
                })
            // A process may be started while its network is broken.
            .lazyConnect(true)
            .connect();
  }

  /** Runs the process with the arguments from {@link WorkerOptions#arguments}. */
  public static void main(String[] arguments) throws IOException {
    WorkerOptions options;
    try {
      options = WorkerOptions.parse(arguments);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(EXIT_USAGE);
      return;
    }
    new Worker(options, System.out).run();
    System.exit(0);
  }

  private void run() throws IOException {
    List<Thread> threads = startThreads();
    Thread hook = new Thread(() -> finishWorkOnSigterm(threads), "drain");
    Runtime.getRuntime().addShutdownHook(hook);
    var _ = timer.scheduleAtFixedRate(this::printStats, 0, STATS_MILLIS, TimeUnit.MILLISECONDS);
    out.println("ready");
    try (BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      @Nullable String line = in.readLine();
      while (line != null) {
        setBreakpoint(line.equals("continue") ? null : new Breakpoint(line));
        line = in.readLine();
      }
    }
    setBreakpoint(null);
    stopping = true;
    Runtime.getRuntime().removeShutdownHook(hook);
    if (joinAll(threads)) {
      client.close();
      log.close();
      printStats();
    }
  }

  /**
   * Simulates an application's shutdown hook, which waits for running work to finish. It leaves the
   * threads running, to test that the lock client's own shutdown hook rejects their next requests.
   */
  private void finishWorkOnSigterm(List<Thread> threads) {
    sigtermReceived.countDown();
    out.println("terminating");
    if (joinAll(threads)) {
      log.close();
      printStats();
    }
  }

  /**
   * Waits for SIGTERM and returns whether it arrived. The lock client's shutdown hook may reject a
   * request before this worker's hook has recorded the signal, so the caller has to wait.
   */
  boolean awaitSigterm() {
    while (true) {
      try {
        return sigtermReceived.await(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        // The randomly injected interrupt was meant for the lock request, which has already
        // completed.
      }
    }
  }

  private void setBreakpoint(@Nullable Breakpoint next) {
    Optional.ofNullable(breakpoint).ifPresent(Breakpoint::clear);
    breakpoint = next;
  }

  /** Returns the breakpoint at which the calling thread must wait, if there is one. */
  Optional<Breakpoint> tryClaimBreakpoint(Breakpoint.Location location, List<String> heldLocks) {
    Optional<Breakpoint> claimed =
        Optional.ofNullable(breakpoint)
            .filter(candidate -> candidate.tryClaim(location, heldLocks));
    claimed.ifPresent(candidate -> out.println("reached " + candidate.id()));
    return claimed;
  }

  /** Called by each worker thread between its requests. */
  void waitAtIdleBreakpoint() {
    Breakpoint current = breakpoint;
    if (current != null && current.location() == Breakpoint.Location.IDLE) {
      if (current.addIdleThread() == options.threads()) {
        out.println("reached " + current.id());
      }
      current.awaitCleared(Long.MAX_VALUE);
    }
  }

  private List<Thread> startThreads() {
    Random seeds = new Random(options.seed());
    List<Thread> threads = new ArrayList<>();
    for (int i = 1; i <= options.threads(); i++) {
      GuardedCounter counter = new GuardedCounter("127.0.0.1", options.counterServerPort());
      WorkerThread task = new WorkerThread(this, counter, seeds.nextLong());
      Thread thread = new Thread(task, options.clientName() + "-" + i);
      thread.setUncaughtExceptionHandler(
          (failedThread, failure) -> reportProblem("A worker died", failure));
      thread.start();
      threads.add(thread);
    }
    return threads;
  }

  /**
   * Returns whether all threads have terminated; reports the stack traces of those that have not.
   */
  private boolean joinAll(List<Thread> threads) {
    long deadlineNanos = System.nanoTime() + STOP_TIMEOUT.toNanos();
    boolean allTerminated = true;
    for (Thread thread : threads) {
      try {
        thread.join(Math.max(1, (deadlineNanos - System.nanoTime()) / 1_000_000));
      } catch (InterruptedException e) {
        throw new IllegalStateException("The main thread was interrupted unexpectedly", e);
      }
      if (thread.isAlive()) {
        allTerminated = false;
        IllegalStateException stackTrace =
            new IllegalStateException(thread.getName() + " is still running");
        stackTrace.setStackTrace(thread.getStackTrace());
        reportProblem("A request did not complete within " + STOP_TIMEOUT, stackTrace);
      }
    }
    return allTerminated;
  }

  private void printStats() {
    out.println("stats " + stats.snapshot());
  }

  /** Reports an unexpected error to the parent process. */
  void reportProblem(String description, @Nullable Throwable failure) {
    out.println("problem " + description + (failure == null ? "" : ": " + failure));
    if (failure != null) {
      synchronized (System.err) {
        System.err.println(Thread.currentThread().getName() + ": " + description);
        for (StackTraceElement element : failure.getStackTrace()) {
          System.err.println("    at " + element);
        }
      }
    }
  }

  WorkerOptions options() {
    return options;
  }

  LockClient client() {
    return client;
  }

  HistoryLog log() {
    return log;
  }

  WorkerStats stats() {
    return stats;
  }

  CacheHitDetector cacheHitDetector() {
    return cacheHitDetector;
  }

  Interrupter interrupter() {
    return interrupter;
  }

  boolean isStopping() {
    return stopping;
  }
}
