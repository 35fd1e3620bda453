package dev.holdfast.spring.intercept;

import dev.holdfast.spring.held.CallRelease;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Adapts the {@link LifeCycle} to a method whose work ends when its future completes. */
final class StageCalls {

  private StageCalls() {}

  /** Invokes the method, and releases the lease when its work has ended. */
  @SuppressWarnings("FutureReturnValueIgnored") // The method's caller gets the future.
  static @Nullable Object run(LifeCycle cycle) throws Throwable {
    CallRelease release = cycle.release();
    Object result;
    try {
      result = cycle.run(release.lease(), null);
      awaitPlainFuture(result);
    } catch (Throwable failure) {
      try (AutoCloseable _ = release::release) {
        throw failure;
      }
    }
    if (result instanceof CompletionStage<?> work) {
      release.noteCommits();
      return thenRelease(work, release);
    }
    release.release();
    return result;
  }

  /**
   * Blocks until a plain {@code Future} is done. Only an {@code @Async} method may return one, and
   * Spring would block this thread on it anyway.
   */
  private static void awaitPlainFuture(@Nullable Object result) throws InterruptedException {
    try {
      if (result instanceof Future<?> work && !(result instanceof CompletionStage)) {
        Blocking.get(work);
      }
    } catch (ExecutionException | CancellationException expected) {
      // The caller gets the exception from the future.
    }
  }

  /**
   * Returns a future that completes after the work has completed and the lock is released. The
   * release begins on the thread that completed the work, which may not be allowed to block.
   */
  private static CompletableFuture<@Nullable Object> thenRelease(
      CompletionStage<?> work, CallRelease release) {
    CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
    var _ =
        work.whenComplete((value, failure) -> {
          CompletableFuture<Void> released = release.releaseAsync(release.lease(), failure);
          var _ =
              released.whenComplete((_, problem) -> {
                if (problem == null && failure == null) {
                  result.complete(value);
                } else {
                  result.completeExceptionally(problem == null ? failure : Futures.cause(problem));
                }
              });
        });
    if (work instanceof CompletableFuture<?> future) {
      var _ =
          result.whenComplete((_, _) -> {
            if (result.isCancelled()) {
              future.cancel(true);
            }
          });
    }
    return result;
  }
}
