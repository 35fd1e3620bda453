package dev.holdfast.jdbc.connection;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.holdfast.jdbc.table.SqlFunction;
import dev.holdfast.jdbc.table.Tables;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * A thread that owns one connection and runs tasks in FIFO order. Thread-safe.
 *
 * <p>The queue needs no capacity limit: the lock client bounds its calls in flight, and the store
 * coalesces the tasks that it starts by itself.
 */
public final class Worker {

  /** Work that the thread does after each group of tasks. */
  @FunctionalInterface
  public interface Cycle {
    /** Returns the nanoseconds after which to run again even if no task arrives. */
    long run();
  }

  private static final Logger LOGGER = System.getLogger(Worker.class.getName());

  private final Connector connector;
  private final ReconnectingConnection connection;
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  // Guarded by this. Once it is set, no task is added.
  private boolean closing;

  // Confined to the worker's thread.
  private boolean running = true;

  /** Creates a worker, which queues tasks until it is started. */
  public Worker(Connector connector) {
    this.connector = connector;
    this.connection = new ReconnectingConnection(connector);
  }

  public void start(String purpose, Cycle cycle) {
    connector.startThread(purpose, () -> loop(cycle));
  }

  public ReconnectingConnection connection() {
    return connection;
  }

  /** Queues a task; returns false if the worker is closed. */
  public synchronized boolean execute(Runnable task) {
    return !closing && tasks.add(task);
  }

  /** Queues statements with the default timeout. */
  public <T> CompletableFuture<T> submit(SqlFunction<Tables, T> statements) {
    return submit(connector.options().timeout(), statements);
  }

  /**
   * Queues statements, which must be {@linkplain ReconnectingConnection#call safe to repeat}. The
   * future completes on the worker's thread, or at once if it is closed.
   */
  public <T> CompletableFuture<T> submit(Duration timeout, SqlFunction<Tables, T> statements) {
    CompletableFuture<T> result = new CompletableFuture<>();
    DatabaseFailure earlierFailure = connection.lastFailure();
    Runnable task =
        () -> {
          DatabaseFailure failure = connection.failureSince(earlierFailure);
          if (failure != null) {
            fail(result, failure, "");
            return;
          }
          try {
            result.complete(connection.call(timeout, statements));
          } catch (RuntimeException | Error thrown) {
            fail(result, thrown, "");
          }
        };
    if (!execute(task)) {
      fail(result, closedFailure(), "");
    }
    return result;
  }

  /** Fails a call with a public exception. {@code name} is the affected resource, or empty. */
  public void fail(CompletableFuture<?> call, Throwable failure, String name) {
    call.completeExceptionally(
        DatabaseFailure.toHoldfastException(failure, connector.displayOptions(), name));
  }

  public static DatabaseFailure closedFailure() {
    return DatabaseFailure.unavailable("the client is closed");
  }

  /** Runs the queued tasks and one more cycle, then closes the connection. Idempotent. */
  public synchronized CompletableFuture<Void> close() {
    execute(() -> running = false);
    closing = true;
    return stopped;
  }

  private void loop(Cycle cycle) {
    List<Runnable> group = new ArrayList<>();
    long waitNanos = Long.MAX_VALUE;
    while (running) {
      Runnable first = awaitTask(waitNanos);
      if (first != null) {
        group.add(first);
        tasks.drainTo(group);
      }
      group.forEach(Worker::runLogged);
      group.clear();
      try {
        waitNanos = cycle.run();
      } catch (RuntimeException | Error failure) {
        LOGGER.log(Level.ERROR, "A store task failed", failure);
        waitNanos = connector.options().timeout().toNanos();
      }
    }
    connection.close();
    stopped.complete(null);
  }

  private @Nullable Runnable awaitTask(long nanos) {
    try {
      return tasks.poll(nanos, NANOSECONDS);
    } catch (InterruptedException ignored) {
      // Only close() ends this thread, because leases depend on it.
      return null;
    }
  }

  private static void runLogged(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      LOGGER.log(Level.ERROR, "A store task failed", failure);
    }
  }
}
