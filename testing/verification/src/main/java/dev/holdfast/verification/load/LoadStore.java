package dev.holdfast.verification.load;

import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The stores that the overload tests and {@code dev/soak} run against. A new constant adds a store
 * to both. The two numbers are the {@linkplain #burstSize() burst size} and the bandwidth of a slow
 * link in KB/s.
 */
public enum LoadStore {
  REDIS(() -> RedisDeployment.independent("redis", 1), "", Features.ALL, 4_000, 100),
  SENTINEL(RedisDeployment::sentinel, "minReplicas=1", Features.ALL, 1_200, 50),
  CLUSTER(RedisDeployment::cluster, "", Features.ALL, 1_200, 25),
  REDISSON(
      () -> RedisDeployment.independent("redis", 1), "layout=redisson", Features.FAIR, 1_200, 60),
  PLAIN(() -> RedisDeployment.independent("redis-plain", 1), "", Features.LOCKS, 2_000, 60),
  // Redlock excludes a newly started server from the quorum for longestTtl, which by default would
  // delay the test by a minute.
  REDLOCK(
      () -> RedisDeployment.independent("redlock", 3), "longestTtl=0s", Features.LOCKS, 1_200, 40),
  ETCD(EtcdDeployment::new, "", Features.ALL, 2_000, 300),
  ZOOKEEPER(ZooKeeperDeployment::new, "", Features.ALL, 2_000, 300),
  POSTGRESQL(SqlDeployment::postgres, "", Features.ALL, 2_000, 60),
  PGBOUNCER(SqlDeployment::postgresBehindPgBouncer, "", Features.ALL, 2_000, 60),
  MARIADB(SqlDeployment::mariadb, "", Features.ALL, 2_000, 60);

  /** The primitives that a store supports. Each level includes the previous levels. */
  public enum Features {
    /** Locks, multi-locks and elections. */
    LOCKS,
    /** Also fair locks. */
    FAIR,
    /** Also read-write locks, semaphores and latches. */
    ALL
  }

  @SuppressWarnings("ImmutableEnumChecker") // The suppliers have no state.
  private final Supplier<Deployment> servers;

  private final String options;
  private final Features features;
  private final int burstSize;
  private final int slowKilobytesPerSecond;

  LoadStore(
      Supplier<Deployment> servers,
      String options,
      Features features,
      int burstSize,
      int slowKilobytesPerSecond) {
    this.servers = servers;
    this.options = options;
    this.features = features;
    this.burstSize = burstSize;
    this.slowKilobytesPerSecond = slowKilobytesPerSecond;
  }

  /** Starts the servers. */
  public Deployment start() {
    return servers.get();
  }

  /** Appends this store's options, and further ones such as {@code ttl=5s}, to an address. */
  public String address(String uri, String... extraOptions) {
    String query =
        Stream.concat(Stream.of(options), Stream.of(extraOptions))
            .filter(option -> !option.isEmpty())
            .collect(Collectors.joining("&"));
    return query.isEmpty() ? uri : uri + "?" + query;
  }

  /** Whether the store has these primitives. */
  public boolean supports(Features needed) {
    return features.compareTo(needed) >= 0;
  }

  /**
   * The number of requests in an overload test. Each test also has a smaller run for comparison.
   */
  public int burstSize() {
    return burstSize;
  }

  /** A bandwidth so low that sending a burst takes several times the command timeout. */
  public long slowBytesPerSecond() {
    return 1_000L * slowKilobytesPerSecond;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
