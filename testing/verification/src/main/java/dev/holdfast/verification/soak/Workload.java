package dev.holdfast.verification.soak;

import dev.holdfast.LockClient;
import dev.holdfast.LockFailure;
import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.EventCounters;
import dev.holdfast.verification.load.LoadStore;
import dev.holdfast.verification.load.MeasuredJvm;
import dev.holdfast.verification.load.RetryingConnector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The child process of a soak run: worker threads run random operations on two lock clients. */
final class Workload {

  static final String PAUSE = "pause";
  static final String RESUME = "resume";
  static final String STATUS = "status";

  static final String COMPLETED = "completed";
  static final String FAILED = "failed";
  static final String UNEXPECTED = "unexpected";

  private static final int WORKERS = 4;
  private static final Duration PAUSE_TIMEOUT = Duration.ofMinutes(2);

  private final List<LockClient> clients;
  private final List<Operation> operations;
  private final Duration meanIdleTime;
  private final boolean plantLeak;
  private final EventCounters counters = new EventCounters();
  private final AtomicLong nameCounter = new AtomicLong();
  private final Queue<Object> leaked = new ConcurrentLinkedQueue<>();

  /** A worker holds one permit during an operation; the main thread holds all during a pause. */
  private final Semaphore running = new Semaphore(WORKERS, true);

  private Workload(
      String uri, List<Operation> operations, Duration meanIdleTime, boolean plantLeak) {
    this.clients = List.of(RetryingConnector.connect(uri), RetryingConnector.connect(uri));
    this.operations = operations;
    this.meanIdleTime = meanIdleTime;
    this.plantLeak = plantLeak;
  }

  /**
   * The arguments are the store address, the {@link LoadStore} name, the run time, the mean idle
   * time between operations, and whether to leak deliberately.
   */
  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      log(failure);
      Runtime.getRuntime().halt(1);
    });
    Workload workload =
        new Workload(
            arguments[0],
            Operation.of(LoadStore.valueOf(arguments[1]), Duration.parse(arguments[2])),
            Duration.parse(arguments[3]),
            Boolean.parseBoolean(arguments[4]));
    for (int i = 0; i < WORKERS; i++) {
      new Thread(workload::work, "worker-" + i).start();
    }
    MeasuredJvm.serve(workload::execute);
    Runtime.getRuntime().halt(0);
  }

  private Counts execute(List<String> args) throws InterruptedException {
    if (args.contains(PAUSE)
        && !running.tryAcquire(WORKERS, PAUSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new IllegalStateException("An operation did not complete within " + PAUSE_TIMEOUT);
    }
    if (args.contains(RESUME)) {
      running.release(WORKERS);
    }
    return counters.counts();
  }

  private void work() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    Queue<Runnable> cleanup = new ArrayDeque<>();
    while (true) {
      LockSupport.parkNanos(random.nextLong(2 * meanIdleTime.toNanos()));
      running.acquireUninterruptibly();
      try {
        int first = random.nextInt(2);
        long number = nameCounter.incrementAndGet();
        OperationContext context =
            new OperationContext(clients.get(first), clients.get(1 - first), "n" + number, cleanup);
        perform(operations.get(random.nextInt(operations.size())), context);
      } finally {
        running.release();
      }
    }
  }

  private void perform(Operation operation, OperationContext context) {
    try {
      if (operation.run(context)) {
        counters.add(COMPLETED);
        counters.add(operation.name());
      } else {
        counters.add(FAILED);
      }
      while (!context.cleanup().isEmpty()) {
        context.cleanup().element().run();
        context.cleanup().remove();
      }
      if (plantLeak && operation == Operation.LOCK) {
        leak(context);
      }
    } catch (InterruptedException | ExecutionException | RuntimeException e) {
      Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
      if (cause instanceof LockFailure) {
        counters.add(FAILED);
      } else {
        log(e);
        counters.add(UNEXPECTED);
      }
    }
  }

  /** Keeps a lease, memory and a thread forever. */
  private void leak(OperationContext context) throws InterruptedException {
    leaked.add(context.client().lock(context.name()).acquire());
    leaked.add(new byte[32 * 1024]);
    new Thread(new Semaphore(0)::acquireUninterruptibly, "leaked").start();
  }

  private static void log(Throwable failure) {
    System.getLogger(Workload.class.getName())
        .log(System.Logger.Level.ERROR, "Unexpected failure", failure);
  }
}
