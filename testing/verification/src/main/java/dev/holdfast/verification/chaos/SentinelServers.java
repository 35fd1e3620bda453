package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A primary, two replicas and three sentinels. One replica must confirm each grant. */
final class SentinelServers implements Servers {

  private final RedisSentinel group =
      RedisSentinel.builder().downAfter(Duration.ofSeconds(2)).start();

  @Override
  public Network network() {
    return Network.ofRedis(
        Stream.concat(group.servers().stream(), group.sentinels().stream()).toList());
  }

  @Override
  public String uri() {
    return group.uri();
  }

  @Override
  public String options() {
    return "&minReplicas=1";
  }

  @Override
  public Set<Mischief> faults() {
    return Mischief.messagesAnd(
        Mischief.SERVER_PAUSE, Mischief.CRASH_FAILOVER, Mischief.FREEZE_FAILOVER);
  }

  @Override
  public boolean isHealthy() {
    return group.isWhole();
  }

  @Override
  public void plan(Draw draw, Fault fault) {
    RedisServer primary = group.primary();
    List<RedisServer> replicas = group.replicas();
    if (draw.mischief() == Mischief.SERVER_PAUSE) {
      fault.lasting(
          draw.time(),
          () -> replicas.forEach(RedisServer::pause),
          () -> replicas.forEach(RedisServer::resume));
      return;
    }
    // minReplicas=1 does not protect against a former primary that still has a replica.
    String port = Integer.toString(primary.port());
    Predicate<RedisServer> follows =
        replica -> RedisServers.replication(replica, "master_port").equals(port);
    RedisServers.failOver(
        draw,
        fault,
        primary,
        () -> group.primary() != primary && replicas.stream().noneMatch(follows));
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
