package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.ReentrantWaitException;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code @Locked} methods that return a {@code CompletionStage}, and holds the lock until it
 * completes.
 */
final class StageCalls {

  private StageCalls() {}

  // The future is returned to the method's caller.
  @SuppressWarnings("FutureReturnValueIgnored")
  static @Nullable Object invoke(LockedInterceptor interceptor, LockedCall call) throws Throwable {
    refuseIfHeldByThread(call);
    Optional<Lease> acquired = interceptor.acquire(call);
    if (acquired.isEmpty()) {
      Object busyResult = LockedInterceptor.handleBusy(call);
      return busyResult == null ? CompletableFuture.completedFuture(null) : busyResult;
    }
    Lease lease = acquired.get();
    Object result;
    try {
      interceptor.begin(call, lease);
      result = call.proceedWithNewLease(lease);
      if (result instanceof Future<?> work && !(result instanceof CompletionStage)) {
        awaitEnd(work);
      }
    } catch (Throwable failure) {
      interceptor.release(call, lease, failure);
      throw failure;
    }
    if (result instanceof CompletionStage<?> work) {
      return releaseOnCompletion(interceptor, call, lease, work);
    }
    interceptor.release(call, lease, null);
    return result;
  }

  /** Refuses asynchronous work under a lock that the calling thread holds. */
  static void refuseIfHeldByThread(LockedCall call) {
    if (!HeldLocks.find(call).isEmpty()) {
      throw new ReentrantWaitException(
          call.method().methodName()
              + ": this thread holds '"
              + call.name()
              + "' already, and would release it before this method's asynchronous work"
              + " completes",
          call.name(),
          call.client().store(),
          null);
    }
  }

  /**
   * Blocks until a plain {@code Future} is done. Only an {@code @Async} method may return one, and
   * Spring would block this thread on it anyway.
   */
  private static void awaitEnd(Future<?> work) throws InterruptedException {
    try {
      work.get();
    } catch (ExecutionException | CancellationException expected) {
      // The caller gets the exception from the future.
    }
  }

  /** Returns a future that completes after the work has completed and the lock is released. */
  private static CompletableFuture<@Nullable Object> releaseOnCompletion(
      LockedInterceptor interceptor, LockedCall call, Lease lease, CompletionStage<?> work) {
    CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
    var unused =
        work.whenComplete(
            (value, failure) ->
                releaseAndComplete(interceptor, call, lease, result, value, failure));
    if (work instanceof CompletableFuture<?> future) {
      var unusedCancel =
          result.whenComplete(
              (value, failure) -> {
                if (result.isCancelled()) {
                  future.cancel(true);
                }
              });
    }
    return result;
  }

  /**
   * Releases the lock and then completes {@code result}. The release is asynchronous, because this
   * runs on the thread that completed the work, and that thread may not be allowed to block.
   */
  private static void releaseAndComplete(
      LockedInterceptor interceptor,
      LockedCall call,
      Lease lease,
      CompletableFuture<@Nullable Object> result,
      @Nullable Object value,
      @Nullable Throwable failure) {
    var unused =
        interceptor
            .releaseAsync(call, lease, failure)
            .whenComplete(
                (released, releaseFailure) -> {
                  Throwable thrown =
                      releaseFailure == null ? failure : Releases.unwrap(releaseFailure);
                  if (thrown == null) {
                    result.complete(value);
                  } else {
                    result.completeExceptionally(thrown);
                  }
                });
  }
}
