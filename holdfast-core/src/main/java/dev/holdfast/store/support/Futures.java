package dev.holdfast.store.support;

import dev.holdfast.spi.Scheduler;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** Utilities for completion stages. */
public final class Futures {

  private Futures() {}

  /** Starts a stage and copies its outcome to a future, including a failure to start. */
  public static <T> void forward(
      Supplier<? extends CompletionStage<T>> from, CompletableFuture<T> to) {
    CompletionStage<T> started;
    try {
      started = from.get();
    } catch (RuntimeException | Error failure) {
      to.completeExceptionally(cause(failure));
      return;
    }
    started.whenComplete((value, failure) -> {
      if (failure == null) {
        to.complete(value);
      } else {
        to.completeExceptionally(cause(failure));
      }
    });
  }

  /**
   * Returns a copy of a future that fails after a timeout, on the timer thread. The original future
   * is not cancelled.
   */
  public static <T> CompletableFuture<T> within(
      CompletableFuture<T> future, Scheduler scheduler, long nanos, Supplier<Throwable> onTimeout) {
    if (future.isDone()) {
      return future;
    }
    CompletableFuture<T> bounded = future.copy();
    Scheduler.Timer timer =
        scheduler.schedule(() -> bounded.completeExceptionally(onTimeout.get()), nanos);
    return bounded.whenComplete((value, failure) -> timer.cancel());
  }

  /**
   * Starts an operation for each item in a copy of the collection; completes when all operations
   * have completed.
   */
  public static <T> CompletableFuture<Void> forEach(
      Collection<T> items, Function<? super T, ? extends CompletionStage<?>> operation) {
    return CompletableFuture.allOf(
        List.copyOf(items).stream()
            .map(item -> operation.apply(item).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Returns the result of a future that has completed, or throws as {@code join} does. It never
   * waits, so any thread may call it.
   */
  public static <T> T resultOf(CompletableFuture<T> completed) {
    if (!completed.isDone()) {
      throw new IllegalStateException("The future has not completed");
    }
    return Blocking.join(completed);
  }

  /** Replaces a stage's failure. The mapper receives the unwrapped cause. */
  public static <T> CompletionStage<T> mapFailure(
      CompletionStage<T> stage, Function<Throwable, ? extends Throwable> mapper) {
    return stage.exceptionally(failure -> {
      throw new CompletionException(mapper.apply(cause(failure)));
    });
  }

  /** Unwraps {@link CompletionException} and {@link ExecutionException}. */
  public static Throwable cause(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }
}
