package dev.holdfast.testing.process;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for conditions outside this JVM, which can only be polled. */
public final class Polling {

  private static final long INTERVAL_NANOS_MIN = 2_000_000;
  private static final long INTERVAL_NANOS_MAX = 100_000_000;

  private Polling() {}

  /**
   * Waits until the condition is true.
   *
   * @param condition polled on the calling thread, at intervals that grow from 2 ms to 100 ms
   * @param description describes the condition in the error message, with any diagnostic details
   * @throws AssertionError on timeout
   */
  public static void until(
      Duration timeout, BooleanSupplier condition, Supplier<String> description) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      long waited = System.nanoTime() - start;
      if (waited > timeout.toNanos()) {
        throw new AssertionError(
            "Timed out after waiting " + timeout + " for " + description.get());
      }
      // Many conditions open connections, so fast polling would starve the server under test.
      LockSupport.parkNanos(Math.min(INTERVAL_NANOS_MIN + waited / 8, INTERVAL_NANOS_MAX));
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError("Interrupted while waiting for " + description.get());
      }
    }
  }
}
