package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A single Redis server for a chaos run. The URI scheme selects Holdfast's default locks ({@code
 * redis}) or single-key locks without a queue ({@code redis-plain}). The static helpers also serve
 * the other Redis topologies.
 */
final class RedisServers implements StoreServers {

  private final RedisServer server;
  private final String scheme;
  private final boolean dataLoss;

  RedisServers(RedisVersion version, String scheme, boolean dataLoss) {
    this.dataLoss = dataLoss;
    this.server = RedisServer.start(version);
    this.scheme = scheme;
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofRedis(List.of(server));
  }

  @Override
  public String uri() {
    return scheme + "://" + server.host() + ":" + server.port();
  }

  @Override
  public Set<FaultKind> faults() {
    Set<FaultKind> faults =
        FaultKind.redisMessageFaultsPlus(FaultKind.SERVER_PAUSE, FaultKind.SERVER_RESTART);
    if (dataLoss) {
      faults.add(FaultKind.EMPTY_RESTART);
    }
    return faults;
  }

  @Override
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    switch (params.kind()) {
      case SERVER_PAUSE -> fault.applyFor(params.duration(), server::pause, server::resume);
      case SERVER_RESTART -> fault.run(server::restartWithData);
      case EMPTY_RESTART -> fault.run(server::restartWithoutData);
      default -> throw params.unsupported();
    }
  }

  @Override
  public List<String> leftovers() {
    return lockKeys(List.of(server));
  }

  /**
   * Returns the keys of holders and waiters. The patterns match, in order: the main, queue, waiters
   * and holders keys of locks; the last three of those for semaphores; and single-key locks.
   */
  static List<String> lockKeys(List<RedisServer> servers) {
    List<String> found = new ArrayList<>();
    for (RedisServer server : servers) {
      try (RawRedis raw = server.raw()) {
        for (String pattern : List.of("*}:[lqwh]:*", "*}:m[qwh]:*", "chaos-*")) {
          if (raw.command("KEYS", pattern) instanceof List<?> keys) {
            keys.forEach(key -> found.add(key + " at " + server.port()));
          }
        }
      }
    }
    return found;
  }

  /** A field of {@code INFO replication}; empty if it is absent. */
  static String replicationInfo(RedisServer server, String field) {
    try (RawRedis raw = server.raw()) {
      return raw.info("replication").getOrDefault(field, "");
    }
  }

  /**
   * Stops the replication until the primary is dead. The replicas fail to log in again; pausing
   * them instead would leave the writes in their sockets.
   */
  static void stallReplication(List<RedisServer> replicas, FaultSequence fault) {
    fault
        .run(() -> commandOnEach(replicas, "CONFIG", "SET", "masterauth", "wrong"))
        .run(() -> commandOnEach(replicas, "CLIENT", "KILL", "TYPE", "master"))
        .cleanup(() -> resumeReplication(replicas));
  }

  private static void resumeReplication(List<RedisServer> replicas) {
    commandOnEach(replicas, "CONFIG", "SET", "masterauth", "");
  }

  private static void commandOnEach(List<RedisServer> servers, String... command) {
    for (RedisServer server : servers) {
      try (RawRedis raw = server.raw()) {
        raw.command(command);
      }
    }
  }

  /** Kills or pauses a primary until it has been replaced, and then restores it. */
  static void failOver(
      FaultParameters params,
      FaultSequence fault,
      RedisServer primary,
      List<RedisServer> replicas,
      BooleanSupplier replaced) {
    if (params.kind() == FaultKind.PAUSE_FAILOVER) {
      fault.run(primary::pause).await("a failover", replaced).run(primary::resume);
      return;
    }
    fault.run(primary::kill);
    if (params.kind() == FaultKind.LOSSY_FAILOVER) {
      fault.run(() -> resumeReplication(replicas));
    }
    fault.await("a failover", replaced);
    // The restart is retried, because an unrelated outgoing connection may temporarily occupy the
    // server's Cluster bus port.
    fault.await(
        "the former primary to restart",
        () -> {
          primary.restartWithData();
          return true;
        });
  }

  @Override
  public void close() {
    server.close();
  }
}
