package dev.holdfast.verification.chaos;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SlotMove;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Three primaries, each with a replica that must confirm grants. Faults hit a shard in use. */
final class ClusterServers implements Servers {

  /** Redis abandons a manual failover after five seconds. */
  private static final Duration MANUAL_WAIT_MAX = Duration.ofSeconds(10);

  private final RedisCluster cluster =
      RedisCluster.builder()
          .nodeTimeout(Duration.ofSeconds(2))
          .servers(
              server ->
                  server
                      .config("cluster-require-full-coverage no")
                      // CLUSTER SLOTS lists a replica only once it has received something.
                      .config("repl-ping-replica-period 1"))
          .start();

  @Override
  public Network network() {
    return Network.ofRedis(cluster.servers());
  }

  @Override
  public String uri() {
    return cluster.uri();
  }

  @Override
  public String options() {
    return "&minReplicas=1";
  }

  @Override
  public Set<Mischief> faults() {
    return Mischief.messagesAnd(
        Mischief.ONE_WAY,
        Mischief.CRASH_FAILOVER,
        Mischief.FREEZE_FAILOVER,
        Mischief.MANUAL_FAILOVER,
        Mischief.SLOT_MOVE);
  }

  @Override
  public boolean isHealthy() {
    return cluster.isWhole()
        && cluster.servers().stream().map(server -> command(server, "SLOTS")).distinct().count()
            == 1;
  }

  private static String command(RedisServer server, String subcommand) {
    try (RawRedis raw = server.raw()) {
      return String.valueOf(raw.command("CLUSTER", subcommand));
    }
  }

  @Override
  public void plan(Draw draw, Fault fault) {
    ShardKeys shard = ShardKeys.inCluster("hf", ShardKeys.of(draw.lock(), ShardKeys.count(true)));
    RedisServer primary = cluster.primaryOf(shard.sessions()).orElseThrow();
    RedisServer replica = cluster.replicasOf(primary).get(0);
    BooleanSupplier promoted = () -> RedisServers.replication(replica, "role").equals("master");
    switch (draw.mischief()) {
      case CRASH_FAILOVER, FREEZE_FAILOVER -> RedisServers.failOver(draw, fault, primary, promoted);
      case MANUAL_FAILOVER ->
          fault.run(() -> command(replica, "FAILOVER")).orMiss(MANUAL_WAIT_MAX, promoted);
      case SLOT_MOVE -> {
        RedisServer target =
            draw.oneOf(cluster.primaries().stream().filter(other -> other != primary).toList());
        SlotMove move = cluster.move(shard.sessions(), primary, target);
        String record = shard.lock(new ResourceId(ResourceKind.LOCK, draw.lock())).record();
        String first = draw.oneOf(List.of(shard.sessions(), record));
        // Sometimes longer than a TTL, so that leases depend on renewals during the move.
        fault.lasting(draw.time().multipliedBy(3), () -> move.begin().keys(first), move::end);
      }
      default -> throw draw.unsupported();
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
