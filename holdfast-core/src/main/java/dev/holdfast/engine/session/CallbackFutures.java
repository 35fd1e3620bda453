package dev.holdfast.engine.session;

import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;

/** Makes futures for the application out of those of the engine. */
public final class CallbackFutures {

  private CallbackFutures() {}

  /**
   * A future that completes on the callback executor.
   *
   * @param giveUp called when the application cancels or fails the future, and again if a value
   *     still arrives
   */
  public static <T> CompletableFuture<T> of(
      CompletableFuture<T> inner, Callbacks callbacks, Runnable giveUp) {
    CompletableFuture<T> told = new CompletableFuture<>();
    var unusedEnd =
        inner.whenComplete(
            (value, failure) ->
                callbacks.run(
                    () -> {
                      if (failure != null) {
                        told.completeExceptionally(Futures.cause(failure));
                      } else if (!told.complete(value)) {
                        giveUp.run();
                      }
                    }));
    var unusedResult =
        told.whenComplete(
            (value, failure) -> {
              if (failure != null) {
                giveUp.run();
              }
            });
    return told;
  }

  /** The future of a release, which cannot be cancelled. It is complete if the release is. */
  public static CompletableFuture<Void> ofRelease(
      CompletableFuture<Void> release, Callbacks callbacks) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    Runnable complete = () -> Futures.pass(() -> release, result);
    if (release.isDone()) {
      complete.run();
    } else {
      var unused = release.whenComplete((value, failure) -> callbacks.runRelease(complete));
    }
    return result;
  }
}
