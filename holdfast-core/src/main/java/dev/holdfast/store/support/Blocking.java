package dev.holdfast.store.support;

import dev.holdfast.spi.TimeSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * The only way in which Holdfast waits for a future. On a worker of a {@code ForkJoinPool}, the
 * JDK's {@code get} and {@code join} run the worker's queued tasks, which would inherit the
 * thread's locks and transaction. These methods run nothing while they wait.
 */
public final class Blocking {

  private static final long FIRST_POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private Blocking() {}

  /** Like {@link Future#get()}. */
  public static <T> T get(Future<T> future) throws InterruptedException, ExecutionException {
    if (wouldRunTasks(future)) {
      Signal.of(future).await();
    }
    return future.get();
  }

  /** Like {@link Future#get(long, TimeUnit)}. */
  public static <T> T get(Future<T> future, long time, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!wouldRunTasks(future)) {
      return future.get(time, unit);
    }
    if (Signal.of(future).await(unit.toNanos(time)) || future.isDone()) {
      return future.get();
    }
    throw new TimeoutException();
  }

  /** Like {@link #get(Future)}, for a latch, which any number of a pool's tasks may await. */
  public static <T> T getLatchResult(CompletableFuture<T> opened)
      throws InterruptedException, ExecutionException {
    if (!opened.isDone()) {
      Signal.of(opened).awaitWithStandIns();
    }
    return opened.get();
  }

  /** Another kind of future may need its own {@code get} in order to complete. */
  private static boolean wouldRunTasks(Future<?> future) {
    return (future instanceof CompletableFuture || future instanceof ForkJoinTask)
        && !future.isDone();
  }

  /** Like {@link CompletableFuture#join()}. */
  public static <T> T join(CompletableFuture<T> stage) {
    boolean interrupted = false;
    while (!stage.isDone()) {
      try {
        Signal.of(stage).await();
      } catch (InterruptedException interrupt) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return stage.join();
  }

  /**
   * Waits for a stage. The interrupt status is preserved.
   *
   * @return false on timeout
   * @throws RuntimeException the stage's failure
   */
  public static boolean await(CompletableFuture<?> stage, long nanos, TimeSource time) {
    if (!stage.isDone()) {
      var _ = awaitUninterruptibly(Signal.of(stage), nanos, time);
    }
    if (!stage.isDone()) {
      return false;
    }
    try {
      stage.join();
      return true;
    } catch (RuntimeException failure) {
      Throwable cause = Futures.cause(failure);
      if (cause instanceof RuntimeException runtimeFailure) {
        throw runtimeFailure;
      }
      throw new IllegalStateException("A stage failed", cause);
    }
  }

  /** Waits for a condition; false if the deadline passes, or {@code abort} completes, first. */
  public static boolean poll(
      BooleanSupplier condition, CompletableFuture<?> abort, long deadlineNanos, TimeSource time) {
    Signal aborted = Signal.of(abort);
    long pauseNanos = FIRST_POLL_NANOS;
    while (!condition.getAsBoolean()) {
      long remainingNanos = deadlineNanos - time.nanos();
      if (remainingNanos <= 0
          || awaitUninterruptibly(aborted, Math.min(pauseNanos, remainingNanos), time)) {
        return false;
      }
      pauseNanos = Math.min(POLL_NANOS, 2 * pauseNanos);
    }
    return true;
  }

  private static boolean awaitUninterruptibly(Signal signal, long nanos, TimeSource time) {
    boolean interrupted = false;
    long remaining = nanos;
    long endNanos = time.nanos() + nanos;
    try {
      while (true) {
        try {
          return signal.await(remaining);
        } catch (InterruptedException interrupt) {
          interrupted = true;
          remaining = endNanos - time.nanos();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
