package dev.holdfast.redis.crash;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;

/** Three primaries with their replicas, configured as the manual recommends. */
final class ClusterDeployment implements Deployment {

  private static final ShardKeys SHARD =
      ShardKeys.inCluster("hf", ShardKeys.shardOf(TAG, ShardKeys.shardCount(true)));

  private final RedisCluster cluster;
  private final RedisServer firstPrimary;
  private final List<RedisServer> replicas;

  ClusterDeployment(Duration nodeTimeout, int replicasPerPrimary) {
    cluster =
        RedisCluster.builder()
            .servers(server ->
                server
                    .version(ServerUnderTest.version())
                    .config("cluster-require-full-coverage no"))
            .nodeTimeout(nodeTimeout)
            .replicas(replicasPerPrimary)
            .proxied()
            .start();
    firstPrimary = cluster.primaryOf(SHARD.sessions()).orElseThrow();
    replicas = cluster.replicasOf(firstPrimary);
  }

  RedisCluster cluster() {
    return cluster;
  }

  @Override
  public String uri() {
    return cluster.uri();
  }

  @Override
  public ShardKeys shard() {
    return SHARD;
  }

  @Override
  public RedisServer firstPrimary() {
    return firstPrimary;
  }

  @Override
  public List<RedisServer> replicas() {
    return replicas;
  }

  @Override
  public void stallReplication(RedisServer replica) {
    cluster.stallReplication(firstPrimary, replica);
  }

  @Override
  public void isolateFirstPrimary() {
    cluster.isolate(firstPrimary);
  }

  /** A promoted replica lists itself in its own slot map at once. */
  @Override
  public boolean announces(RedisServer server) {
    return Deployment.isPrimary(server);
  }

  @Override
  public void close() {
    cluster.close();
  }
}
