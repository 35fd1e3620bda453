package dev.holdfast.verification.bank;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Bounded waits that report a timeout through their result instead of throwing. */
final class Poll {

  /** Far longer than a correct service needs, even on a busy machine. */
  static final Duration TIMEOUT = Duration.ofSeconds(40);

  private static final Duration INTERVAL = Duration.ofMillis(20);

  private Poll() {}

  /** Returns whether the condition became true within {@link #TIMEOUT}. */
  static boolean eventually(BooleanSupplier condition) {
    return within(TIMEOUT, condition);
  }

  static boolean within(Duration max, BooleanSupplier condition) {
    long deadline = System.nanoTime() + max.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      sleep(INTERVAL);
    }
    return true;
  }

  static void sleep(Duration time) {
    try {
      Thread.sleep(time.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("The run was interrupted", e);
    }
  }
}
