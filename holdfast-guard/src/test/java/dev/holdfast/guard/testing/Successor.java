package dev.holdfast.guard.testing;

import dev.holdfast.LockNotAcquiredException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.springframework.jdbc.core.JdbcTemplate;

/** The next holder of a lock. On its own thread, it reads all rows and deposits into one. */
final class Successor {

  /** More than any program writes, so that a balance shows whether it contains this deposit. */
  static final int AMOUNT = 1_000_000;

  /** Bounds a wait that no server shows, such as polling. Any interleaving is a valid case. */
  private static final Duration HEAD_START = Duration.ofMillis(200);

  final String row;
  volatile Map<String, Integer> read = Map.of();
  private final CompletableFuture<Void> call;

  Successor(AbstractBank rival, String lockName, String row, boolean transactional) {
    this.row = row;
    Consumer<JdbcTemplate> deposit =
        jdbc -> {
          read = Site.rows(jdbc);
          jdbc.update("UPDATE account SET balance = ? WHERE id = ?", read.get(row) + AMOUNT, row);
        };
    call =
        CompletableFuture.runAsync(
            () -> rival.runFenced(lockName, transactional, deposit),
            task -> new Thread(task, "successor").start());
  }

  /** Waits until it has ended or is blocked, and returns whether it has ended. */
  boolean awaitEndOr(BooleanSupplier blocked) {
    long start = System.nanoTime();
    Site.poll()
        .until(() ->
            call.isDone()
                || blocked.getAsBoolean()
                || System.nanoTime() - start > HEAD_START.toNanos());
    return call.isDone();
  }

  /** Waits until it has ended, and returns whether its deposit was acknowledged. */
  boolean awaitAcknowledgement() {
    Site.poll().alias("the successor ends").until(call::isDone);
    try {
      call.join();
      return true;
    } catch (CompletionException e) {
      if (e.getCause() instanceof LockNotAcquiredException) {
        return false;
      }
      throw new AssertionError("the successor failed: " + e.getCause(), e);
    }
  }
}
