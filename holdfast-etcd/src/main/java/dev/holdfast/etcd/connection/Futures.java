package dev.holdfast.etcd.connection;

import dev.holdfast.spi.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Small things about futures. */
public final class Futures {

  private Futures() {}

  /**
   * Begins a stage and completes a future as it does; also when to begin it throws, which in a
   * handler of another stage nobody else would hear of.
   */
  public static <T> void pass(
      Supplier<? extends CompletionStage<T>> from, CompletableFuture<T> to) {
    CompletionStage<T> begun;
    try {
      begun = from.get();
    } catch (RuntimeException | Error failure) {
      to.completeExceptionally(cause(failure));
      return;
    }
    begun.whenComplete(
        (value, failure) -> {
          if (failure == null) {
            to.complete(value);
          } else {
            to.completeExceptionally(cause(failure));
          }
        });
  }

  /** Bounds the wait for a future, which itself keeps running. A timeout fails on the timer. */
  static <T> CompletableFuture<T> within(
      CompletableFuture<T> future, Scheduler scheduler, long nanos, Supplier<Throwable> onTimeout) {
    if (future.isDone()) {
      return future;
    }
    CompletableFuture<T> bounded = future.copy();
    Scheduler.Timer timer =
        scheduler.schedule(() -> bounded.completeExceptionally(onTimeout.get()), nanos);
    return bounded.whenComplete((value, failure) -> timer.cancel());
  }

  /** What a stage failed with, without what stages wrap it in. */
  public static Throwable cause(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }
}
