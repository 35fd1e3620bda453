package dev.holdfast.redis.crash;

import static org.awaitility.Awaitility.await;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;

/** A primary with two replicas and three sentinels, which keep Redis's own defaults. */
final class SentinelDeployment implements Deployment {

  private final RedisSentinel group;
  private final RedisServer firstPrimary;
  private final List<RedisServer> replicas;

  SentinelDeployment(Duration downAfter) {
    group =
        RedisSentinel.builder()
            .servers(server -> server.version(ServerUnderTest.version()))
            .downAfter(downAfter)
            .proxied()
            .start();
    firstPrimary = group.primary();
    replicas = group.replicas();
  }

  RedisSentinel group() {
    return group;
  }

  @Override
  public String uri() {
    return group.uri();
  }

  @Override
  public ShardKeys shard() {
    return new ShardKeys("hf", 0);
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
    group.stallReplication(replica);
  }

  @Override
  public void isolateFirstPrimary() {
    group.isolateFirstPrimary();
  }

  @Override
  public boolean announces(RedisServer server) {
    return group.sentinels().stream().anyMatch(sentinel -> names(sentinel, server));
  }

  void awaitAgreementOn(RedisServer primary) {
    await()
        .atMost(WAIT)
        .until(() -> group.sentinels().stream().allMatch(sentinel -> names(sentinel, primary)));
  }

  private static boolean names(RedisServer sentinel, RedisServer primary) {
    return Deployment.command(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", RedisSentinel.MASTER)
        .endsWith(" " + primary.port() + "]");
  }

  /** Makes the sentinels promote this replica, however far it lags. */
  void prefer(RedisServer replica) {
    Deployment.command(replica, "CONFIG", "SET", "replica-priority", "1");
    await()
        .atMost(WAIT)
        .until(() ->
            group.sentinels().stream()
                .map(sentinel ->
                    Deployment.command(sentinel, "SENTINEL", "REPLICAS", RedisSentinel.MASTER))
                .allMatch(replicaInfos -> replicaInfos.contains("-priority, 1,")));
  }

  @Override
  public void close() {
    group.close();
  }
}
