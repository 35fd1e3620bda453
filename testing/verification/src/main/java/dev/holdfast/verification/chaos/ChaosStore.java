package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;

/**
 * The stores that {@code dev/chaos --store} can test. A new store needs a constant here and a
 * {@link StoreServers} implementation.
 */
public enum ChaosStore {

  /** The oldest supported Redis, extracted from a jar. */
  REDIS_6_2("redis-6.2", 2),

  /** The {@code redis-server} in PATH. */
  REDIS_7_0("redis-7.0", 2),

  /**
   * One Redis 6.2 with {@code redis-plain://} locks, which are single keys without a waiter queue.
   */
  REDIS_PLAIN("redis-plain", 2),

  /** The {@code redis-server} in PATH behind sentinels. */
  SENTINEL("sentinel", 6),

  /** A Cluster of the {@code redis-server} in PATH. */
  CLUSTER("cluster", 6),

  /** Three members of the {@code etcd} in PATH. */
  ETCD("etcd", 5),

  /** Three ZooKeeper servers, run from the Maven artifact. */
  ZOOKEEPER("zookeeper", 5),

  /** Five independent Redis 6.2 servers. */
  REDLOCK("redlock", 2),

  /** One PostgreSQL server. */
  POSTGRESQL("postgresql", 4),

  /** One MariaDB server. */
  MARIADB("mariadb", 4);

  private final String optionValue;
  private final Duration ttl;

  ChaosStore(String optionValue, int ttlSeconds) {
    this.optionValue = optionValue;
    this.ttl = Duration.ofSeconds(ttlSeconds);
  }

  /** The default session TTL, long enough to survive the store's server faults. */
  public Duration ttl() {
    return ttl;
  }

  /**
   * Whether the store queues requests, and so supports fair locks, read-write locks and semaphores.
   */
  boolean hasQueues() {
    return this != REDIS_PLAIN && this != REDLOCK;
  }

  /** Whether the store tells a holder that another client is waiting. Lock caching needs this. */
  boolean notifiesHolders() {
    return hasQueues() && this != MARIADB;
  }

  /** Whether holders reclaim the leases that the store has lost. */
  boolean reclaimsLeases() {
    return this == REDIS_6_2 || this == REDIS_7_0 || this == SENTINEL || this == CLUSTER;
  }

  /** Starts the servers for the given session TTL. */
  StoreServers start(Duration sessionTtl, boolean dataLoss) {
    return switch (this) {
      case REDIS_6_2 -> new RedisServers(RedisVersion.EMBEDDED_6_2, "redis", dataLoss);
      case REDIS_7_0 -> new RedisServers(RedisVersion.DISTRIBUTION, "redis", dataLoss);
      case REDIS_PLAIN -> new RedisServers(RedisVersion.EMBEDDED_6_2, "redis-plain", false);
      case SENTINEL -> new SentinelServers(dataLoss);
      case CLUSTER -> new ClusterServers(dataLoss);
      case ETCD -> new EtcdServers(sessionTtl);
      case ZOOKEEPER -> new ZooKeeperServers();
      case REDLOCK -> new RedlockServers(sessionTtl);
      case POSTGRESQL -> new SqlServers(DatabaseProgram.POSTGRESQL, sessionTtl);
      case MARIADB -> new SqlServers(DatabaseProgram.MARIADB, sessionTtl);
    };
  }

  @Override
  public String toString() {
    return optionValue;
  }
}
