package dev.holdfast;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;

/**
 * The default implementation of {@code closeAsync()}, for classes that have only a blocking close.
 */
final class BackgroundClose {

  private static final Logger LOGGER = System.getLogger(BackgroundClose.class.getName());

  private BackgroundClose() {}

  static CompletableFuture<Void> start(Runnable close) {
    // Return a copy, because cancelling the original future would skip a task that has not started.
    return CompletableFuture.runAsync(() -> closeOrWarn(close), BackgroundClose::runOnNewThread)
        .copy();
  }

  private static void closeOrWarn(Runnable close) {
    try {
      close.run();
    } catch (UnsupportedOperationException refusal) {
      // Most callers ignore the future.
      LOGGER.log(Level.WARNING, "closeAsync() released nothing. {0}", refusal.getMessage());
      throw refusal;
    }
  }

  private static void runOnNewThread(Runnable task) {
    Thread thread = new Thread(task, "holdfast-close");
    thread.setDaemon(true);
    thread.start();
  }
}
