package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A primary, two replicas and three sentinels. One replica must confirm each grant, except in a run
 * with data loss.
 */
final class SentinelServers implements StoreServers {

  private final RedisSentinel group =
      RedisSentinel.builder().downAfter(Duration.ofSeconds(2)).start();
  private final boolean dataLoss;

  SentinelServers(boolean dataLoss) {
    this.dataLoss = dataLoss;
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofRedis(
        Stream.concat(group.servers().stream(), group.sentinels().stream()).toList());
  }

  @Override
  public String uri() {
    return group.uri();
  }

  @Override
  public String addressOptions() {
    return dataLoss ? "" : "&minReplicas=1";
  }

  @Override
  public Set<FaultKind> faults() {
    if (dataLoss) {
      // longestTtl does not cover a paused primary that resumes.
      return FaultKind.redisMessageFaultsPlus(FaultKind.LOSSY_FAILOVER);
    }
    return FaultKind.redisMessageFaultsPlus(
        FaultKind.SERVER_PAUSE, FaultKind.CRASH_FAILOVER, FaultKind.PAUSE_FAILOVER);
  }

  @Override
  public boolean isHealthy() {
    return group.isHealthy();
  }

  @Override
  public void stallReplication(FaultParameters params, FaultSequence fault) {
    RedisServers.stallReplication(group.replicas(), fault);
  }

  @Override
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    RedisServer primary = group.primary();
    List<RedisServer> replicas = group.replicas();
    if (params.kind() == FaultKind.SERVER_PAUSE) {
      fault.applyFor(
          params.duration(),
          () -> replicas.forEach(RedisServer::pause),
          () -> replicas.forEach(RedisServer::resume));
      return;
    }
    // The former primary is restored only after both replicas have left it. Otherwise a replica
    // could still confirm its grants, and minReplicas=1 would not prevent a second holder.
    String port = Integer.toString(primary.port());
    Predicate<RedisServer> replicatesFormerPrimary =
        replica -> RedisServers.replicationInfo(replica, "master_port").equals(port);
    RedisServers.failOver(
        params,
        fault,
        primary,
        replicas,
        () -> group.primary() != primary && replicas.stream().noneMatch(replicatesFormerPrimary));
  }

  @Override
  public List<String> leftovers() {
    return RedisServers.lockKeys(List.of(group.primary()));
  }

  @Override
  public void close() {
    group.close();
  }
}
