package dev.holdfast.spring.boot;

import dev.holdfast.spi.StoreAddress;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code holdfast.*} properties.
 *
 * @param enabled Whether to configure a lock client. If false, annotated methods run without locks,
 *     and fenced methods fail startup.
 * @param url Address of the store, such as redis://localhost:6379, etcd://localhost:2379,
 *     zookeeper://h1:2181,h2:2181/chroot or jdbc:postgresql://localhost/shop. Defaults to the Redis
 *     configured by spring.data.redis.
 * @param username User name for the store at holdfast.url. Empty for the default user.
 * @param password Password for the store at holdfast.url, without URL encoding.
 * @param ssl TLS settings for holdfast.url.
 * @param clientName Client name shown to operators. Defaults to spring.application.name.
 * @param keyPrefix Prefix for the lock names of all annotated methods.
 * @param failFast Whether startup fails if the store is unavailable.
 * @param defaultWait How long to wait for a lock if a call specifies no wait.
 * @param shutdownTimeout How long shutdown waits for lock holders.
 * @param session Session settings.
 * @param redis Redis settings.
 * @param spring Proxy settings.
 * @param metrics Metrics settings.
 * @param observations Tracing settings.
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
   * TLS settings for {@code holdfast.url}.
   *
   * @param bundle Name of the SSL bundle with the certificates.
   */
  public record Ssl(@Nullable String bundle) {}

  /**
   * Session settings.
   *
   * @param ttl How long a session lasts without renewal, and so how long locks outlive a crash.
   */
  public record Session(@Nullable Duration ttl) {}

  /**
   * Redis settings.
   *
   * @param minReplicas Number of replicas that must acknowledge each grant.
   * @param minReplicasTimeout How long to wait for replicas to acknowledge.
   * @param eviction What to do if Redis may evict locks. Overrides the option in the address.
   * @param layout Whether locks are shared with Redisson. Overrides the option in the address.
   *     Setting it to native also suppresses the warning about a RedissonClient bean.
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
   * Proxy settings.
   *
   * @param order Order of the lock advice. Advice with a lower value runs first.
   * @param warnOnUnproxied Whether to warn at startup about annotated methods that take no lock.
   */
  public record Spring(
      @DefaultValue("2147482647") int order, @DefaultValue("true") boolean warnOnUnproxied) {}

  /** How lock names map to meter tags. */
  public enum LockNames {
    /** Names are not tagged. */
    NONE,
    /** The tag is the group that holdfast.metrics.groups assigns to the name. */
    GROUP,
    /** The tag is the name itself. Use only with few distinct names. */
    ALL
  }

  /**
   * Metrics settings.
   *
   * @param lockNames How lock names map to meter tags.
   * @param groups Groups by lock name pattern, in which an asterisk matches any string.
   */
  public record Metrics(
      @DefaultValue("none") LockNames lockNames, @DefaultValue Map<String, String> groups) {}

  /**
   * Tracing settings.
   *
   * @param enabled Whether to observe the lock waits of annotated methods.
   */
  public record Observations(@DefaultValue("true") boolean enabled) {}
}
