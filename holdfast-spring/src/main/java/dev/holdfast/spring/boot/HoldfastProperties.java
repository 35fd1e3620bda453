package dev.holdfast.spring.boot;

import dev.holdfast.spi.StoreAddress;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code holdfast.*}.
 *
 * @param enabled Whether to configure a lock client. Without it guarded methods run without locks.
 * @param url Address of the store, such as redis://localhost:6379. Without it the Redis of the
 *     application is used, as spring.data.redis says.
 * @param username User at the store of the address. Empty for the default one.
 * @param password Password at the store of the address, as it is.
 * @param ssl What concerns encrypted connections to the address.
 * @param clientName Name under which operators see this application. Its spring.application.name
 *     when empty.
 * @param keyPrefix Text that the names of the locks of all guarded methods begin with.
 * @param failFast Whether the application must not start without its store.
 * @param defaultWait Time that calls wait for a lock when they name no wait.
 * @param shutdownTimeout Time that the end of the application waits for lock holders.
 * @param session What concerns the session in the store.
 * @param redis What only a Redis has.
 * @param spring What concerns proxies.
 * @param metrics What the meters tell apart.
 * @param observations What shows in traces.
 */
@ConfigurationProperties("holdfast")
public record HoldfastProperties(
    @DefaultValue("true") boolean enabled,
    @Nullable String url,
    @Nullable String username,
    @Nullable String password,
    @DefaultValue Ssl ssl,
    @Nullable String clientName,
    @DefaultValue("") String keyPrefix,
    @DefaultValue("false") boolean failFast,
    @DefaultValue("30s") Duration defaultWait,
    @DefaultValue("20s") Duration shutdownTimeout,
    @DefaultValue Session session,
    @DefaultValue Redis redis,
    @DefaultValue Spring spring,
    @DefaultValue Metrics metrics,
    @DefaultValue Observations observations) {

  /** Omits the passwords. */
  @Override
  public String toString() {
    return "HoldfastProperties[url=" + StoreAddress.redact(String.valueOf(url)) + "]";
  }

  /**
   * What concerns encrypted connections to the address.
   *
   * @param bundle Name of the SSL bundle with the certificates.
   */
  public record Ssl(@Nullable String bundle) {}

  /**
   * What concerns the session in the store.
   *
   * @param ttl Time that a session lives without a renewal, and so a crash can hold others up.
   */
  public record Session(@Nullable Duration ttl) {}

  /**
   * What only a Redis has.
   *
   * @param minReplicas Number of replicas that must have a grant before it counts.
   * @param minReplicasTimeout Time that they may take.
   * @param eviction What to do if Redis may evict locks. Overrides the option in the address.
   * @param layout Whether locks are shared with Redisson. Overrides the option in the address.
   */
  public record Redis(
      @DefaultValue("0") int minReplicas,
      @DefaultValue("1s") Duration minReplicasTimeout,
      @Nullable Eviction eviction,
      @Nullable Layout layout) {

    /**
     * Binds the properties.
     *
     * @param minReplicas how many replicas must have a grant
     * @param minReplicasTimeout how long they may take
     * @param eviction null for the option in the address
     * @param layout null for the option in the address
     */
    @ConstructorBinding
    public Redis {}

    /**
     * Leaves eviction and layout to the options in the address.
     *
     * @param minReplicas how many replicas must have a grant
     * @param minReplicasTimeout how long they may take
     */
    public Redis(int minReplicas, Duration minReplicasTimeout) {
      this(minReplicas, minReplicasTimeout, null, null);
    }
  }

  /** How locks are stored in Redis. */
  public enum Layout {
    /** Holdfast's own keys. */
    NATIVE,
    /** Also the keys of Redisson's locks, during a migration. */
    REDISSON
  }

  /** What to do if the eviction policy of Redis may delete locks. */
  public enum Eviction {
    /** Warn in the log and in the health details. */
    WARN,
    /** Refuse the server. */
    REFUSE,
    /** Accept the risk silently. */
    IGNORE
  }

  /**
   * What concerns proxies.
   *
   * @param order Order of the lock among the advice of a method. Smaller ones are further outside.
   * @param warnOnUnproxied Whether methods that look guarded and are not are warned of at the
   *     start.
   */
  public record Spring(
      @DefaultValue("2147482647") int order, @DefaultValue("true") boolean warnOnUnproxied) {}

  /** How the names of locks become tags of meters. */
  public enum LockNames {
    /** Not at all. */
    NONE,
    /** By groups. */
    GROUP,
    /** As they are: only where they are few. */
    ALL
  }

  /**
   * What the meters tell apart.
   *
   * @param lockNames What of the names of locks becomes a tag.
   * @param groups Groups by patterns of names, in which an asterisk stands for any text.
   */
  public record Metrics(
      @DefaultValue("none") LockNames lockNames, @DefaultValue Map<String, String> groups) {}

  /**
   * What shows in traces.
   *
   * @param enabled Whether the waits of guarded methods are observed.
   */
  public record Observations(@DefaultValue("true") boolean enabled) {}
}
