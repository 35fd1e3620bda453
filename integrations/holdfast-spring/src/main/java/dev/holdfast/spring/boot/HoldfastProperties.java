package dev.holdfast.spring.boot;

import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code holdfast.*} properties.
 *
 * @param enabled Whether to configure a lock client. If false, annotated methods run without locks,
 *     and fenced methods fail startup.
 * @param url Address of the store, such as redis://localhost:6379, etcd://localhost:2379,
 *     zookeeper://h1:2181,h2:2181/chroot or jdbc:postgresql://localhost/shop. Defaults to the Redis
 *     configured by spring.data.redis.
 * @param previousUrl During a move to another store, the complete address of the previous store,
 *     including its login. Every lock is then taken in both stores.
 * @param username User name for the store at holdfast.url. Empty for the default user.
 * @param password Password for the store at holdfast.url, without URL encoding.
 * @param ssl TLS settings for holdfast.url.
 * @param clientName Client name shown to operators. Defaults to spring.application.name.
 * @param keyPrefix Prefix for the lock names of all annotated methods.
 * @param failFast Whether startup fails if the store is unavailable.
 * @param defaultWait How long to wait for a lock if a call specifies no wait.
 * @param defaultRelease When annotated methods release a lock that they acquired inside their
 *     caller's transaction. If unset, a lock lasts until the transaction ends if the method may
 *     have written.
 * @param release Whether a release waits for the store. Overrides the option in the address, whose
 *     default is sync.
 * @param lockCache How long the client keeps a released lock for reuse; 0 disables caching.
 *     Overrides the option in the address, whose default is 0.
 * @param maxBacklog How many acquisitions may be pending before further ones are refused. Defaults
 *     to one per 8 KiB of the maximum heap.
 * @param leakThreshold How long a lease may be held before a warning shows where it was acquired; 0
 *     disables the warning.
 * @param cancellationTimeout How long work under a lock may continue after its WebFlux client
 *     disconnects, and how long a release waits for a cancelled R2DBC statement; 0 disables both.
 * @param shutdownTimeout How long shutdown waits for lock holders.
 * @param session Session settings.
 * @param redis Redis settings.
 * @param jdbc Database settings.
 * @param fencing Settings for fenced methods.
 * @param spring Proxy settings.
 * @param metrics Metrics settings.
 * @param observations Tracing settings.
 */
@ConfigurationProperties("holdfast")
public record HoldfastProperties(
    @DefaultValue("true") boolean enabled,
    @Nullable String url,
    @Nullable String previousUrl,
    @Nullable String username,
    @Nullable String password,
    @DefaultValue Ssl ssl,
    @Nullable String clientName,
    @DefaultValue("") String keyPrefix,
    @DefaultValue("false") boolean failFast,
    @DefaultValue("30s") Duration defaultWait,
    @Nullable DefaultRelease defaultRelease,
    @Nullable ReleaseMode release,
    @Nullable Duration lockCache,
    @Nullable Integer maxBacklog,
    @DefaultValue("0s") Duration leakThreshold,
    @DefaultValue("1m") Duration cancellationTimeout,
    @DefaultValue("20s") Duration shutdownTimeout,
    @DefaultValue Session session,
    @DefaultValue Redis redis,
    @DefaultValue Jdbc jdbc,
    @DefaultValue Fencing fencing,
    @DefaultValue Spring spring,
    @DefaultValue Metrics metrics,
    @DefaultValue Observations observations) {

  /** Omits the passwords. */
  @Override
  public String toString() {
    return "HoldfastProperties[url=" + StoreAddress.redact(String.valueOf(url)) + "]";
  }

  /** When a lock is released if its annotation does not set the release attribute. */
  public enum DefaultRelease {
    /** When the method ends. */
    AFTER_METHOD,
    /** When the caller's transaction ends. */
    AFTER_TRANSACTION
  }

  /** Whether a release waits for the store. */
  public enum ReleaseMode {
    /** Wait for the store's confirmation. */
    SYNC,
    /** Return at once, which saves a round trip. */
    ASYNC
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
   * @param longestTtl Session TTL for which a crash of Redis can pause grants. Defaults to 30s, or
   *     the longest in use; 0 turns the pause off. Overrides the option in the address.
   * @param local Whether an empty server that has just started grants locks within 3s. Defaults to
   *     true for a loopback address or a service connection. Overrides the option in the address.
   */
  public record Redis(
      @DefaultValue("0") int minReplicas,
      @DefaultValue("1s") Duration minReplicasTimeout,
      @Nullable Eviction eviction,
      @Nullable Layout layout,
      @Nullable Duration longestTtl,
      @Nullable Boolean local) {}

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
   * Database settings. Those of the SQL store override the options in {@code holdfast.url}, and
   * other stores ignore them.
   *
   * @param initializeSchema When to create the guard table, in which fenced methods store their
   *     locks' fencing tokens, and the tables of the SQL store. If unset, the tables of the SQL
   *     store are created in any database, and the guard table only in an embedded one.
   * @param tablePrefix Start of the names of the lock tables, optionally after a schema. Defaults
   *     to holdfast.
   * @param timeout How long a call to the database may take. Defaults to 2s.
   * @param connectTimeout How long connecting to the database may take. Defaults to 5s.
   * @param longestTtl Session TTL for which the promotion of a standby pauses grants. Defaults to
   *     30s, or the longest in use; 0 turns the pause off.
   * @param listen Whether waiters use PostgreSQL's notifications instead of polling. Defaults to
   *     true.
   * @param listenUrl Direct address of PostgreSQL for notifications, with its login, if the other
   *     connections go through PgBouncer.
   */
  public record Jdbc(
      @Nullable InitializeSchema initializeSchema,
      @Nullable String tablePrefix,
      @Nullable Duration timeout,
      @Nullable Duration connectTimeout,
      @Nullable Duration longestTtl,
      @Nullable Boolean listen,
      @Nullable String listenUrl) {

    /** Omits the address, which may have a password. */
    @Override
    public String toString() {
      return "Jdbc[tablePrefix=" + tablePrefix + "]";
    }
  }

  /**
   * Settings for {@code @Locked(fenced = true)} methods.
   *
   * @param maxWait The longest wait of a fenced method for the database row that stores its lock's
   *     fencing token, or for a read replica to catch up.
   * @param idleTimeout How long a fenced transaction may be idle before the database ends it. 0
   *     means the session TTL if the lock is in the same database, and otherwise no limit.
   */
  public record Fencing(
      @DefaultValue("5s") Duration maxWait, @DefaultValue("0") Duration idleTimeout) {}

  /**
   * Proxy settings.
   *
   * @param order Order of the lock advice. Advice with a lower value runs first.
   * @param warnOnUnproxied Whether to warn at startup about annotated methods that may take no
   *     lock. It prevents no startup failure.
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
