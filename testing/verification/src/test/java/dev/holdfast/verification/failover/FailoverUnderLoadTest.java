package dev.holdfast.verification.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Kills the primary three times under load from clients that require replica confirmation. No lock
 * may have two holders, tokens must increase, and all clients must recover after each failover.
 */
@Tag("slow")
@Timeout(300)
class FailoverUnderLoadTest {

  private static final String OPTIONS =
      "?minReplicas=1&minReplicasTimeout=1s&ttl=10s&longestTtl=10s";
  private static final int FAILOVERS = 3;
  private static final int CLIENTS = 5;
  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(60);

  private static void assertNoViolations(ContendingClients load) {
    System.out.println(load);
    assertThat(load.violations()).isEmpty();
    assertThat(load.leases()).isGreaterThan(100);
  }

  private static void assertAllClientsRecover(ContendingClients load, long killedNanos) {
    Duration failoverTime = Duration.ofNanos(System.nanoTime() - killedNanos);
    Duration recoveryTime = load.awaitProgress(PROGRESS_TIMEOUT);
    System.out.println(
        "failover after " + failoverTime + ", all clients recovered " + recoveryTime + " later");
  }

  @Test
  @Tag("full")
  void sentinelFailovers_preserveExclusionAndTokenOrder() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    List<String> names = IntStream.range(0, 8).mapToObj(i -> "k" + i).toList();
    try (RedisSentinel group = RedisSentinel.builder().start();
        ContendingClients load = new ContendingClients(group.uri() + OPTIONS, CLIENTS, names);
        UncontendedClient uncontended = new UncontendedClient(group.uri() + OPTIONS, "steady")) {
      for (int i = 0; i < FAILOVERS; i++) {
        group.awaitHealthy();
        load.awaitProgress(PROGRESS_TIMEOUT);
        RedisServer primary = group.primary();
        primary.kill();
        long killedNanos = System.nanoTime();
        group.awaitNewPrimary(primary);
        assertAllClientsRecover(load, killedNanos);
        primary.restartWithData();
      }
      assertNoViolations(load);
      uncontended.stopAndVerify();
    }
  }

  @Test
  @Tag("full")
  void clusterFailovers_preserveExclusionAndTokenOrder() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    int shards = ShardKeys.shardCount(true);
    // All names map to one shard, so that all clients depend on the primary that is killed.
    List<String> names =
        IntStream.range(0, 10_000)
            .mapToObj(i -> "k" + i)
            .filter(name -> ShardKeys.shardOf(name, shards) == 0)
            .limit(8)
            .toList();
    String sessionsKey = ShardKeys.inCluster("hf", 0).sessions();
    try (RedisCluster cluster =
            RedisCluster.builder()
                .replicas(2)
                .nodeTimeout(Duration.ofSeconds(2))
                .servers(server -> server.config("cluster-require-full-coverage no"))
                .start();
        ContendingClients load = new ContendingClients(cluster.uri() + OPTIONS, CLIENTS, names);
        UncontendedClient uncontended =
            new UncontendedClient(cluster.uri() + OPTIONS, names.get(0) + "-steady")) {
      for (int i = 0; i < FAILOVERS; i++) {
        cluster.awaitHealthy();
        load.awaitProgress(PROGRESS_TIMEOUT);
        RedisServer primary = cluster.primaryOf(sessionsKey).orElseThrow();
        primary.kill();
        long killedNanos = System.nanoTime();
        Polling.until(
            FAILOVER_TIMEOUT,
            () -> isNewPrimary(cluster.primaryOf(sessionsKey), primary),
            () -> "a failover");
        assertAllClientsRecover(load, killedNanos);
        primary.restartWithData();
      }
      assertNoViolations(load);
      uncontended.stopAndVerify();
    }
  }

  private static boolean isNewPrimary(Optional<RedisServer> current, RedisServer previous) {
    return current.isPresent() && current.get() != previous;
  }
}
