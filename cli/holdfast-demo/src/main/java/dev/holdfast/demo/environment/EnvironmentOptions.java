package dev.holdfast.demo.environment;

import java.time.Duration;
import java.util.Optional;

/**
 * The configuration of a {@link DemoEnvironment}.
 *
 * @param variant the variant to run
 * @param store the user's store; empty to start temporary servers
 * @param guarded whether the database checks fencing tokens
 * @param ttl how long a lock lasts without renewal
 */
public record EnvironmentOptions(
    Variant variant, Optional<String> store, boolean guarded, Duration ttl) {

  /** Omits the address, which may contain a password. */
  @Override
  public String toString() {
    return "variant " + variant;
  }
}
