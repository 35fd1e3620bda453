package dev.holdfast.spring;

import java.time.Duration;
import java.util.Objects;
import org.springframework.core.Ordered;

/**
 * Settings for all {@link Locked} methods. Declare a bean of this type to override the defaults.
 *
 * @param keyPrefix the prefix of all lock names; may be empty
 * @param defaultWait the wait for calls that specify none
 * @param order the order of the lock advice; the transaction advice has {@link
 *     Ordered#LOWEST_PRECEDENCE}, so with any lower value the lock is held around the transaction
 * @param warn whether to warn about annotated methods that would run without their lock, for
 *     example because a call bypasses the proxy; false does not prevent a failure of startup
 * @param shutdownTimeout how long shutdown waits for lock holders
 */
public record LockedSettings(
    String keyPrefix, Duration defaultWait, int order, boolean warn, Duration shutdownTimeout) {

  /** The default advice order, just outside the transaction advice. */
  public static final int DEFAULT_ORDER = Ordered.LOWEST_PRECEDENCE - 1000;

  /**
   * Checks the settings.
   *
   * @param keyPrefix the prefix of all lock names
   * @param defaultWait the wait for calls that specify none
   * @param order the order of the lock advice
   * @param warn whether to warn
   * @param shutdownTimeout how long shutdown waits
   */
  public LockedSettings {
    Objects.requireNonNull(keyPrefix, "keyPrefix");
    if (defaultWait.isNegative() || shutdownTimeout.isNegative()) {
      throw new IllegalArgumentException("Waits must not be negative");
    }
  }

  /**
   * The defaults: no prefix, a 30-second wait, warnings enabled, and a 20-second shutdown timeout.
   *
   * @return the defaults
   */
  public static LockedSettings defaults() {
    return new LockedSettings(
        "", Duration.ofSeconds(30), DEFAULT_ORDER, true, Duration.ofSeconds(20));
  }
}
