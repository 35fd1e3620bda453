package dev.holdfast;

import java.util.concurrent.CompletableFuture;

/**
 * The default implementation of {@code closeAsync()}, for classes that have only a blocking close.
 */
final class BackgroundClose {

  private BackgroundClose() {}

  static CompletableFuture<Void> start(Runnable close) {
    // Return a copy, because cancelling the original future would skip a task that has not started.
    return CompletableFuture.runAsync(close, BackgroundClose::runOnNewThread).copy();
  }

  private static void runOnNewThread(Runnable task) {
    Thread thread = new Thread(task, "holdfast-close");
    thread.setDaemon(true);
    thread.start();
  }
}
