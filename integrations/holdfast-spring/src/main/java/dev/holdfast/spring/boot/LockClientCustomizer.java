package dev.holdfast.spring.boot;

import dev.holdfast.LockClientBuilder;

/** A bean that customizes the auto-configured client before it connects. */
@FunctionalInterface
public interface LockClientCustomizer {

  /**
   * Customizes the builder.
   *
   * @param builder the builder, with the application's properties applied
   */
  void customize(LockClientBuilder builder);
}
