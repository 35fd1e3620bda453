package dev.holdfast.spring;

import dev.holdfast.spi.DurationText;
import java.time.Duration;

/**
 * Limits how long a paused lock holder can block other calls. A commit takes the database's own
 * lock for the name, or if it is {@linkplain Locked#fenced fenced}, the row that stores the lock's
 * highest token. Without Spring Boot, declare a bean of this type to change the defaults.
 *
 * @param maxWait the longest wait for another holder's commit, or for a read replica to catch up;
 *     in a fenced call, a shorter {@link Locked#waitFor} lowers it, but not below one second
 * @param idleTimeout how long a fenced transaction may be idle before the database ends its
 *     session. Zero means the lock client's session TTL if the SQL store keeps the lock in the same
 *     database, and otherwise no limit. MariaDB and MySQL round it up to seconds; H2 and SQLite
 *     ignore it
 */
public record FencingTimeouts(Duration maxWait, Duration idleTimeout) {

  /** The upper limit, because PostgreSQL stores timeouts as 32-bit counts of milliseconds. */
  private static final Duration MAX = Duration.ofDays(24);

  /**
   * Checks the timeouts.
   *
   * @param maxWait positive, and at most 24 days
   * @param idleTimeout zero, or from one second to 24 days
   */
  public FencingTimeouts {
    if (maxWait.compareTo(Duration.ZERO) <= 0 || maxWait.compareTo(MAX) > 0) {
      throw new IllegalArgumentException(
          "The maximum wait must be positive and at most 24 days, not " + DurationText.of(maxWait));
    }
    boolean tooShort = !idleTimeout.isZero() && idleTimeout.compareTo(Duration.ofSeconds(1)) < 0;
    if (tooShort || idleTimeout.compareTo(MAX) > 0) {
      throw new IllegalArgumentException(
          "The idle timeout must be 0, or from 1 second to 24 days, not "
              + DurationText.of(idleTimeout));
    }
  }

  /**
   * The defaults: a five-second wait and an idle timeout of zero.
   *
   * @return the defaults
   */
  public static FencingTimeouts defaults() {
    return new FencingTimeouts(Duration.ofSeconds(5), Duration.ZERO);
  }
}
