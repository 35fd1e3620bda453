package dev.holdfast.spring;

import dev.holdfast.spring.Locked.Release;
import java.time.Duration;
import java.util.Objects;

/**
 * Settings for when locks are released. Without Spring Boot, declare a bean of this type to change
 * the defaults. Its {@code @Bean} method must be static if the application has an R2DBC {@code
 * ConnectionFactory} bean, because the settings are needed while that is being created.
 *
 * <p>After an R2DBC statement is cancelled, also by {@code first()} or {@code take}, a validation
 * query is sent on its connection, and the lock is released after the reply. A cancelled caller
 * does not wait for that. If a timeout inside the locked work cancelled the statement, the work's
 * caller does wait, unless the work ends with Kotlin's {@code CancellationException}.
 *
 * @param defaultRelease when a lock is released if its method does not set {@link Locked#release}.
 *     A default of {@link Release#AFTER_TRANSACTION} applies only to synchronous methods that do
 *     not suspend their caller's transaction
 * @param cancellationTimeout how long work under a lock may continue after its WebFlux client
 *     disconnects, and how long a release waits for a cancelled R2DBC statement; zero disables both
 */
public record ReleaseSettings(Release defaultRelease, Duration cancellationTimeout) {

  /**
   * Checks the settings.
   *
   * @param defaultRelease not null
   * @param cancellationTimeout not negative
   */
  public ReleaseSettings {
    Objects.requireNonNull(defaultRelease, "defaultRelease");
    if (cancellationTimeout.isNegative()) {
      throw new IllegalArgumentException(
          "The cancellation timeout is negative: " + cancellationTimeout);
    }
  }

  /**
   * Creates settings with a cancellation timeout of one minute.
   *
   * @param defaultRelease not null
   */
  public ReleaseSettings(Release defaultRelease) {
    this(defaultRelease, Duration.ofMinutes(1));
  }

  /**
   * The defaults: a lock is released as {@link Release#DEFAULT} describes.
   *
   * @return the defaults
   */
  public static ReleaseSettings defaults() {
    return new ReleaseSettings(Release.DEFAULT);
  }
}
