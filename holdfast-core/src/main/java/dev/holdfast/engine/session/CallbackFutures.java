package dev.holdfast.engine.session;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Converts the engine's futures into futures for the application. */
public final class CallbackFutures {

  private CallbackFutures() {}

  /**
   * Returns a future that completes on the callback executor.
   *
   * @param cancelAction called when the application cancels or fails the future, and again if a
   *     value still arrives
   */
  public static <T> CompletableFuture<T> of(
      CompletableFuture<T> source, SessionServices client, Runnable cancelAction) {
    Executor executor = executorFor(source, client);
    CompletableFuture<T> result = new CompletableFuture<>();
    var unusedEnd =
        source.whenComplete((value, failure) ->
            executor.execute(() -> {
              if (failure != null) {
                result.completeExceptionally(Futures.cause(failure));
              } else if (!result.complete(value)) {
                cancelAction.run();
              }
            }));
    var unusedResult =
        result.whenComplete((value, failure) -> {
          if (failure != null) {
            cancelAction.run();
          }
        });
    return result;
  }

  /**
   * Returns the executor that completes the application's future for a call that has just started.
   * If the call was rejected because the client is overloaded, the future completes inline: it has
   * no callbacks yet, and a flood of rejections must not fill the executor's queue.
   */
  public static Executor executorFor(CompletableFuture<?> started, SessionServices client) {
    boolean overloaded =
        started.isCompletedExceptionally()
            && Futures.resultOf(
                started.handle(
                    (value, cause) -> Futures.cause(cause) instanceof ClientOverloadedException));
    return overloaded ? Runnable::run : client::deliverResult;
  }

  /**
   * Returns the application's future for a release. Cancelling it does not cancel the release. It
   * is already complete if the release is.
   */
  public static CompletableFuture<Void> ofRelease(
      CompletableFuture<Void> release, Callbacks callbacks) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    Runnable complete = () -> Futures.forward(() -> release, result);
    if (release.isDone()) {
      complete.run();
    } else {
      var _ = release.whenComplete((value, failure) -> callbacks.runRelease(complete));
    }
    return result;
  }
}
