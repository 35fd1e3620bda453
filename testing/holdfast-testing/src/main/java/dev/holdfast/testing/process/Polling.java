package dev.holdfast.testing.process;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for things outside of this JVM, which can only be asked again and again. */
public final class Polling {

  private static final long INTERVAL_NANOS_MIN = 2_000_000;
  private static final long INTERVAL_NANOS_MAX = 100_000_000;

  private Polling() {}

  /**
   * Waits until the condition is true.
   *
   * @param timeout how long at most
   * @param condition polled by the calling thread, every 2 ms at first and every 100 ms at last
   * @param description names the awaited thing in the error, with all that helps to understand it
   * @throws AssertionError if the time is over
   */
  public static void until(
      Duration timeout, BooleanSupplier condition, Supplier<String> description) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      long waited = System.nanoTime() - start;
      if (waited > timeout.toNanos()) {
        throw new AssertionError("Waited in vain for " + timeout + " for " + description.get());
      }
      // Many conditions open connections, so fast polling would starve what they wait for.
      LockSupport.parkNanos(Math.min(INTERVAL_NANOS_MIN + waited / 8, INTERVAL_NANOS_MAX));
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError("Interrupted while waiting for " + description.get());
      }
    }
  }
}
