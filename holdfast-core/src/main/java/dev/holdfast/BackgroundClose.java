package dev.holdfast;

import java.util.concurrent.CompletableFuture;

/** The default of {@code closeAsync()}, for implementations that have only a blocking close. */
final class BackgroundClose {

  private BackgroundClose() {}

  static CompletableFuture<Void> start(Runnable close) {
    // A copy, because cancelling the original would skip a task that has not started.
    return CompletableFuture.runAsync(close, BackgroundClose::runOnNewThread).copy();
  }

  private static void runOnNewThread(Runnable task) {
    Thread thread = new Thread(task, "holdfast-close");
    thread.setDaemon(true);
    thread.start();
  }
}
