package dev.holdfast.verification.maintenance;

import static dev.holdfast.testing.server.AdminTool.redisCli;

import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.List;

/** Maintenance of Redis, with {@code redis-cli}. */
final class RedisProcedures {
  private static final Duration WAIT = Duration.ofSeconds(60);

  /** Longer than a planned failover, so that no unplanned one begins. */
  private static final Duration DOWN_AFTER = Duration.ofSeconds(10);

  private RedisProcedures() {}

  static void restart() throws Exception {
    try (RedisServer server = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        Workload load = new Workload(server.uri() + "?longestTtl=0s")) {
      load.unnoticed(() -> redisCli(server).run("BGSAVE"));
      load.withRedisRestart(server::shutDown, server::restartWithData);
    }
  }

  static void restore() throws Exception {
    try (RedisServer server = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        Workload load = new Workload(server.uri() + "?ttl=6s&longestTtl=0s")) {
      load.unnoticed(() -> redisCli(server).run("SAVE"));
      load.losingData(() -> {
        server.kill();
        server.restartWithData();
      });
    }
  }

  static void sentinelFailovers(int count, String options, boolean pauseWrites) throws Exception {
    try (RedisSentinel group = RedisSentinel.builder().downAfter(DOWN_AFTER).start();
        Workload load = new Workload(group.uri() + options)) {
      for (int i = 0; i < count; i++) {
        RedisServer sentinel = group.sentinels().get(i % group.sentinels().size());
        load.unnoticed(() -> {
          RedisServer previous = group.primary();
          if (pauseWrites) {
            redisCli(previous).run("CLIENT", "PAUSE", "8000", "WRITE");
          }
          redisCli(sentinel).run("SENTINEL", "FAILOVER", RedisSentinel.MASTER);
          group.awaitNewPrimary(previous);
          group.awaitHealthy();
        });
      }
    }
  }

  static void clusterFailover() throws Exception {
    try (RedisCluster cluster = RedisCluster.builder().replicas(1).nodeTimeout(DOWN_AFTER).start();
        Workload load = new Workload(cluster.uri())) {
      for (RedisServer primary : cluster.primaries()) {
        RedisServer replica = cluster.replicasOf(primary).get(0);
        load.unnoticed(() -> {
          redisCli(replica).run("CLUSTER", "FAILOVER");
          Polling.until(WAIT, () -> cluster.primaries().contains(replica), replica::logTail);
          cluster.awaitHealthy();
        });
      }
    }
  }

  /** Moves a quarter of all slots from each primary to the next. */
  static void reshard() throws Exception {
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).nodeTimeout(DOWN_AFTER).start();
        Workload load = new Workload(cluster.uri())) {
      List<RedisServer> primaries = cluster.primaries();
      for (int i = 0; i < primaries.size(); i++) {
        RedisServer from = primaries.get(i);
        RedisServer to = primaries.get((i + 1) % primaries.size());
        load.unnoticed(() -> {
          redisCli(from)
              .run(
                  "--cluster",
                  "reshard",
                  from.host() + ":" + from.port(),
                  "--cluster-from",
                  RedisCluster.id(from),
                  "--cluster-to",
                  RedisCluster.id(to),
                  "--cluster-slots",
                  "4096",
                  "--cluster-yes");
          cluster.awaitHealthy();
        });
      }
    }
  }
}
