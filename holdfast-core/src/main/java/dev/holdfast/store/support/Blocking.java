package dev.holdfast.store.support;

import dev.holdfast.spi.TimeSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Uninterruptible waits with a timeout, for callers' threads. */
public final class Blocking {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private Blocking() {}

  /** Waits for a condition; false if the deadline passes, or {@code abort} completes, first. */
  public static boolean poll(
      BooleanSupplier condition, CompletableFuture<?> abort, long deadlineNanos, TimeSource time) {
    while (!condition.getAsBoolean()) {
      long remainingNanos = deadlineNanos - time.nanos();
      if (remainingNanos <= 0 || await(abort, Math.min(POLL_NANOS, remainingNanos), time)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Waits for a stage. The interrupt status is preserved.
   *
   * @return false on timeout
   * @throws RuntimeException the stage's failure
   */
  public static boolean await(CompletableFuture<?> stage, long nanos, TimeSource time) {
    boolean interrupted = false;
    long remaining = nanos;
    long endNanos = time.nanos() + nanos;
    try {
      while (true) {
        try {
          stage.get(Math.max(0, remaining), TimeUnit.NANOSECONDS);
          return true;
        } catch (TimeoutException timeout) {
          return false;
        } catch (InterruptedException interrupt) {
          interrupted = true;
          remaining = endNanos - time.nanos();
        } catch (ExecutionException failure) {
          Throwable cause = Futures.cause(failure);
          if (cause instanceof RuntimeException runtimeFailure) {
            throw runtimeFailure;
          }
          throw new IllegalStateException("A stage failed", cause);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
