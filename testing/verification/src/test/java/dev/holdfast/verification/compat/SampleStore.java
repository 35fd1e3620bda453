package dev.holdfast.verification.compat;

import static dev.holdfast.testing.Release.V0_1;
import static dev.holdfast.testing.Release.V0_2;
import static dev.holdfast.testing.Release.V0_3;
import static dev.holdfast.testing.Release.V0_6;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.server.DatabaseProgram;

/** The stores and layouts of which there are samples. */
enum SampleStore {
  REDIS(V0_1, "redis://%s?"),
  /** In a grace period, which begins because the server is younger than {@code longestTtl}. */
  PAUSED_REDIS(V0_6, "redis://%s?"),
  CLUSTER(V0_1, "redis-cluster://%s?"),
  PLAIN(V0_1, "redis-plain://%s?"),
  REDLOCK(V0_1, "redlock://%s?longestTtl=0s&nodeTimeout=10s&"),
  REDISSON_LAYOUT(V0_2, "redis://%s?layout=redisson&"),
  ETCD(V0_1, "etcd://%s?"),
  CONCURRENCY_LAYOUT(V0_1, "etcd://%s?layout=concurrency&"),
  ZOOKEEPER(V0_2, "zookeeper://%s?"),
  CURATOR_LAYOUT(V0_2, "zookeeper://%s?layout=curator&prefix=curator&"),
  POSTGRESQL(V0_3, "%s&"),
  MARIADB(V0_3, "%s&"),
  MYSQL(V0_3, "%s&");

  private final Release since;
  private final String uriStart;

  SampleStore(Release since, String uriStart) {
    this.since = since;
    this.uriStart = uriStart;
  }

  /** Whether the release has this store. Guards have used the databases from the start. */
  boolean isIn(Release release) {
    return release.isAtLeast(since);
  }

  boolean isSql() {
    return this == POSTGRESQL || this == MARIADB || this == MYSQL;
  }

  boolean hasEveryPrimitive() {
    return this == REDIS || this == CLUSTER || this == ETCD || this == ZOOKEEPER || isSql();
  }

  /** Whether the store has the names of holders, and their waiters. */
  boolean hasQueues() {
    return this != PLAIN && this != REDLOCK;
  }

  /** Whether the release stores a minimum hold that outlives its client. */
  boolean keepsMinimumHolds(Release release) {
    return release.isAtLeast(V0_2) && this != CONCURRENCY_LAYOUT && this != CURATOR_LAYOUT;
  }

  String uri(SampleServer server) {
    return uriStart.formatted(server.address()) + "ttl=10m&timeout=30s&connectTimeout=1m";
  }

  SampleServer start(Sample sample) throws Exception {
    return switch (this) {
      case REDIS, PAUSED_REDIS, PLAIN, REDISSON_LAYOUT -> new RedisSampleServer(1, sample);
      case CLUSTER -> RedisSampleServer.cluster(sample);
      case REDLOCK -> new RedisSampleServer(3, sample);
      case ETCD, CONCURRENCY_LAYOUT -> new EtcdSampleServer(sample);
      case ZOOKEEPER, CURATOR_LAYOUT -> new ZooKeeperSampleServer(sample);
      case POSTGRESQL, MARIADB, MYSQL ->
          new SqlSampleServer(DatabaseProgram.valueOf(name()), sample);
    };
  }
}
