package dev.holdfast.spring;

import java.time.Duration;
import java.util.Objects;
import org.springframework.core.Ordered;

/**
 * What holds for all {@link Locked} methods of an application. Declare a bean of it to change the
 * defaults.
 *
 * @param keyPrefix what every name begins with; may be empty
 * @param defaultWait how long calls wait that name no wait
 * @param order where the lock stands among the advice of a method; transactions have {@link
 *     Ordered#LOWEST_PRECEDENCE}, so any smaller number is outside of them
 * @param warn whether methods that look guarded and are not are warned of
 * @param shutdownTimeout how long the end of the application waits for lock holders
 */
public record LockedSettings(
    String keyPrefix, Duration defaultWait, int order, boolean warn, Duration shutdownTimeout) {

  /** Just outside of a transaction. */
  public static final int DEFAULT_ORDER = Ordered.LOWEST_PRECEDENCE - 1000;

  /**
   * Checks the settings.
   *
   * @param keyPrefix what every name begins with
   * @param defaultWait how long calls wait that name no wait
   * @param order where the lock stands among the advice of a method
   * @param warn whether to warn
   * @param shutdownTimeout how long the end of the application waits
   */
  public LockedSettings {
    Objects.requireNonNull(keyPrefix, "keyPrefix");
    if (defaultWait.isNegative() || shutdownTimeout.isNegative()) {
      throw new IllegalArgumentException("Waits must not be negative");
    }
  }

  /**
   * What holds unless said otherwise: no prefix, waits of 30 seconds, warnings, 20 seconds for the
   * end.
   *
   * @return the defaults
   */
  public static LockedSettings defaults() {
    return new LockedSettings(
        "", Duration.ofSeconds(30), DEFAULT_ORDER, true, Duration.ofSeconds(20));
  }
}
