package dev.holdfast.spring.intercept;

import dev.holdfast.store.support.Blocking;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adapts the {@link LifeCycle} to a method whose work ends when its future completes. */
final class StageCalls {

  private StageCalls() {}

  /**
   * Blocks until a plain {@code Future} is done. Only an {@code @Async} method may return one, and
   * Spring would block this thread on it anyway.
   */
  static void awaitPlainFuture(@Nullable Object result) throws InterruptedException {
    try {
      if (result instanceof Future<?> work && !(result instanceof CompletionStage)) {
        Blocking.get(work);
      }
    } catch (ExecutionException | CancellationException expected) {
      // The caller gets the exception from the future.
    }
  }

  /**
   * Returns a future that completes after the work has completed and the lock is released.
   *
   * @param release receives the work's failure. It runs on the thread that completed the work,
   *     which may not be allowed to block
   */
  static CompletableFuture<@Nullable Object> thenRelease(
      CompletionStage<?> work, Function<@Nullable Throwable, CompletableFuture<Void>> release) {
    CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
    var _ =
        work.whenComplete((value, failure) -> {
          var unusedRelease =
              release
                  .apply(failure)
                  .whenComplete((released, problem) ->
                      complete(result, value, problem == null ? failure : unwrap(problem)));
        });
    if (work instanceof CompletableFuture<?> future) {
      var unusedCancel =
          result.whenComplete((value, failure) -> {
            if (result.isCancelled()) {
              future.cancel(true);
            }
          });
    }
    return result;
  }

  private static void complete(
      CompletableFuture<@Nullable Object> result,
      @Nullable Object value,
      @Nullable Throwable failure) {
    if (failure == null) {
      result.complete(value);
    } else {
      result.completeExceptionally(failure);
    }
  }

  static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
