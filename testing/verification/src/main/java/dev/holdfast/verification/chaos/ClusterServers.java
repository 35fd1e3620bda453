package dev.holdfast.verification.chaos;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SlotMigration;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A Redis Cluster of three primaries, each with a replica that must confirm lock grants, except in
 * a run with data loss. Faults target the primary that stores one of the workers' locks.
 */
final class ClusterServers implements StoreServers {

  /** Twice the five seconds after which Redis abandons a manual failover. */
  private static final Duration MANUAL_FAILOVER_TIMEOUT = Duration.ofSeconds(10);

  private final RedisCluster cluster =
      RedisCluster.builder()
          .nodeTimeout(Duration.ofSeconds(2))
          .servers(server ->
              server
                  .config("cluster-require-full-coverage no")
                  // CLUSTER SLOTS lists a replica only after it has received replication data,
                  // such as a ping.
                  .config("repl-ping-replica-period 1"))
          .start();
  private final boolean dataLoss;

  ClusterServers(boolean dataLoss) {
    this.dataLoss = dataLoss;
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofRedis(cluster.servers());
  }

  @Override
  public String uri() {
    return cluster.uri();
  }

  @Override
  public String addressOptions() {
    return dataLoss ? "" : "&minReplicas=1";
  }

  @Override
  public Set<FaultKind> faults() {
    if (dataLoss) {
      // longestTtl does not cover a paused primary that resumes.
      return FaultKind.redisMessageFaultsPlus(
          FaultKind.ONE_SERVER_UNREACHABLE,
          FaultKind.LOSSY_FAILOVER,
          FaultKind.MANUAL_FAILOVER,
          FaultKind.SLOT_MOVE);
    }
    return FaultKind.redisMessageFaultsPlus(
        FaultKind.ONE_SERVER_UNREACHABLE,
        FaultKind.CRASH_FAILOVER,
        FaultKind.PAUSE_FAILOVER,
        FaultKind.MANUAL_FAILOVER,
        FaultKind.SLOT_MOVE);
  }

  @Override
  public boolean isHealthy() {
    // All nodes must also agree on the slot assignment.
    return cluster.isHealthy()
        && cluster.servers().stream()
                .map(server -> clusterCommand(server, "SLOTS"))
                .distinct()
                .count()
            == 1;
  }

  private static String clusterCommand(RedisServer server, String subcommand) {
    try (RawRedis raw = server.raw()) {
      return String.valueOf(raw.command("CLUSTER", subcommand));
    }
  }

  /**
   * A shard is a group of Holdfast's keys in one hash slot. Its sessions key identifies the slot.
   */
  private static ShardKeys shardOf(String lock) {
    return ShardKeys.inCluster(
        "hf", ShardKeys.shardOf(lock, ShardKeys.shardCount(/* cluster= */ true)));
  }

  @Override
  public void stallReplication(FaultParameters params, FaultSequence fault) {
    RedisServer primary = cluster.primaryOf(shardOf(params.lock()).sessions()).orElseThrow();
    RedisServers.stallReplication(cluster.replicasOf(primary), fault);
  }

  @Override
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    ShardKeys shard = shardOf(params.lock());
    RedisServer primary = cluster.primaryOf(shard.sessions()).orElseThrow();
    RedisServer replica = cluster.replicasOf(primary).get(0);
    BooleanSupplier promoted = () -> RedisServers.replicationInfo(replica, "role").equals("master");
    switch (params.kind()) {
      case CRASH_FAILOVER, LOSSY_FAILOVER, PAUSE_FAILOVER ->
          RedisServers.failOver(params, fault, primary, List.of(replica), promoted);
      case MANUAL_FAILOVER ->
          fault
              .run(() -> clusterCommand(replica, "FAILOVER"))
              .awaitOrSkip(MANUAL_FAILOVER_TIMEOUT, promoted);
      case SLOT_MOVE -> {
        RedisServer target =
            params.pick(cluster.primaries().stream().filter(other -> other != primary).toList());
        SlotMigration migration = cluster.slotMigration(shard.sessions(), primary, target);
        String lockKey = shard.lock(new ResourceId(ResourceKind.LOCK, params.lock())).record();
        String firstMigratedKey = params.pick(List.of(shard.sessions(), lockKey));
        // The migration sometimes lasts longer than a session TTL, so that leases survive only if
        // renewals work during it.
        fault.applyFor(
            params.duration().multipliedBy(3),
            () -> migration.begin().migrateKeys(firstMigratedKey),
            migration::complete);
      }
      default -> throw params.unsupported();
    }
  }

  @Override
  public List<String> leftovers() {
    return RedisServers.lockKeys(cluster.primaries());
  }

  @Override
  public void close() {
    cluster.close();
  }
}
