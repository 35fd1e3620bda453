package dev.holdfast.spring;

import dev.holdfast.spring.Locked.Release;
import java.util.Objects;

/**
 * The default of {@link Locked#release}. Without Spring Boot, declare a bean of this type to change
 * it.
 *
 * @param defaultRelease when methods release their locks unless they declare it. {@link
 *     Release#AFTER_TRANSACTION} applies to synchronous methods that do not suspend their caller's
 *     transaction
 */
public record ReleaseSettings(Release defaultRelease) {

  /**
   * Checks the settings.
   *
   * @param defaultRelease any value but {@link Release#DEFAULT}
   */
  public ReleaseSettings {
    if (Objects.requireNonNull(defaultRelease, "defaultRelease") == Release.DEFAULT) {
      throw new IllegalArgumentException(
          "The default release must be AFTER_METHOD or AFTER_TRANSACTION");
    }
  }

  /**
   * The defaults: a lock is released when its method ends.
   *
   * @return the defaults
   */
  public static ReleaseSettings defaults() {
    return new ReleaseSettings(Release.AFTER_METHOD);
  }
}
