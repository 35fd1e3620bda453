package dev.holdfast.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code holdfast.*} properties that decide when and how locks are released.
 *
 * @param defaultRelease When annotated methods release a lock that they acquired inside their
 *     caller's transaction.
 * @param release Whether a release waits for the store. Overrides the option in the address, whose
 *     default is sync.
 * @param lockCache How long the client keeps a released lock for reuse; 0 disables caching.
 *     Overrides the option in the address, whose default is 0.
 * @param cancellationTimeout How long work under a lock may continue after its WebFlux client
 *     disconnects, and how long a release waits for a cancelled R2DBC statement; 0 disables both.
 */
@ConfigurationProperties("holdfast")
public record HoldfastReleaseProperties(
    @DefaultValue("after-method") DefaultRelease defaultRelease,
    @Nullable Mode release,
    @Nullable Duration lockCache,
    @DefaultValue("1m") Duration cancellationTimeout) {

  /** Whether a release waits for the store. */
  public enum Mode {
    /** Wait for the store's confirmation. */
    SYNC,
    /** Return at once, which saves a round trip. */
    ASYNC
  }

  /** When a lock is released if its annotation does not set the release attribute. */
  public enum DefaultRelease {
    /** When the method ends. */
    AFTER_METHOD,
    /** When the caller's transaction ends. */
    AFTER_TRANSACTION
  }
}
