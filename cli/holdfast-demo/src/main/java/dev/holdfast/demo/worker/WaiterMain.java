package dev.holdfast.demo.worker;

import dev.holdfast.cli.report.DriverLog;
import dev.holdfast.demo.event.EventType;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A worker process of the queue demo. Each of its threads acquires the lock once, holds it briefly
 * and releases it. Only the timing matters, so there is no counter.
 */
public final class WaiterMain {

  private static final long HOLD_MILLIS = 20;
  private static final int WARM_UPS = 10;

  private WaiterMain() {}

  /** Runs the process. The first argument is the number of threads. */
  public static void main(String[] arguments) throws Exception {
    DriverLog.install();
    WorkerOptions options = WorkerOptions.fromEnvironment(System.getenv());
    List<Thread> threads = new ArrayList<>();
    Reporter reporter = new Reporter(options.name(), System.out);
    try (LockFactory locks = new LockFactory(options, reporter)) {
      for (int i = 0; i < Integer.parseInt(arguments[0]); i++) {
        DemoLock lock = locks.create();
        threads.add(new Thread(() -> acquireOnce(lock, reporter), "waiter-" + i));
      }
      warmUp(options);
      reporter.report(EventType.READY);
      System.in.read(); // The demo sends a line when all processes are ready.
      threads.forEach(Thread::start);
      for (Thread thread : threads) {
        thread.join();
      }
      reporter.report(EventType.DONE);
    }
  }

  /** Keeps class loading out of the measured latencies. */
  private static void warmUp(WorkerOptions options) throws InterruptedException {
    Reporter silent =
        new Reporter(
            "", new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
    WorkerOptions warmUpOptions = options.withLock(options.lock() + ":" + options.name());
    try (LockFactory locks = new LockFactory(warmUpOptions, silent)) {
      List<Thread> threads = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        DemoLock lock = locks.create();
        threads.add(new Thread(() -> warmUp(lock), "warm-up-" + i));
      }
      threads.forEach(Thread::start);
      for (Thread thread : threads) {
        thread.join();
      }
    }
  }

  private static void warmUp(DemoLock lock) {
    try {
      for (int i = 0; i < WARM_UPS; i++) {
        lock.acquire();
        lock.release();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void acquireOnce(DemoLock lock, Reporter reporter) {
    try {
      reporter.report(EventType.REQUESTED);
      lock.acquire();
      reporter.report(EventType.ACQUIRED, lock.token());
      Thread.sleep(HOLD_MILLIS);
      lock.release();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Creates a lock per thread. Holdfast locks share one client; each naive lock has its own
   * connection.
   */
  private static final class LockFactory implements AutoCloseable {

    private final WorkerOptions options;
    private final Reporter reporter;
    private final List<DemoLock> created = new ArrayList<>();

    LockFactory(WorkerOptions options, Reporter reporter) {
      this.options = options;
      this.reporter = reporter;
    }

    DemoLock create() {
      DemoLock lock;
      if (options.naive()) {
        lock = new NaiveDemoLock(options, reporter);
      } else if (created.isEmpty()) {
        lock = new HoldfastDemoLock(options, reporter);
      } else {
        lock = ((HoldfastDemoLock) created.get(0)).forAnotherThread();
      }
      created.add(lock);
      return lock;
    }

    @Override
    public void close() {
      created.forEach(DemoLock::close);
    }
  }
}
