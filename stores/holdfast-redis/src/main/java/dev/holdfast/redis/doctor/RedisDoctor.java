package dev.holdfast.redis.doctor;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.connection.ConnectionManager;
import dev.holdfast.redis.connection.NodeConnection;
import dev.holdfast.redis.connection.ShardReconnector;
import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.OneShotQueries;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.server.ServerCheck;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Probes;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs the checks of the {@code holdfast doctor} command on every server of a store. Primaries are
 * reached over the store's own connections, so they pass through {@link ServerCheck} first.
 * Stateless; runs on network threads.
 */
public final class RedisDoctor {

  private static final long CLOCK_OFFSET_MAX_MILLIS = 1_000;

  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final OneShotQueries queries;
  private final List<ShardReconnector> shards;

  /**
   * The store's requirements for a primary.
   *
   * @param ttl the session TTL
   * @param timeout how long the store waits for a reply from one server
   * @param quarantine how long a restarted server is excluded from granting locks
   */
  public record Limits(Duration ttl, Duration timeout, Duration quarantine) {}

  public RedisDoctor(ConnectionManager connectionManager) {
    this.options = connectionManager.options();
    this.context = connectionManager.context();
    this.errors = connectionManager.errors();
    this.queries = connectionManager.oneShotQueries();
    this.shards = connectionManager.reconnectors();
  }

  static boolean hasFailover(RedisOptions options) {
    return options.topology() == Topology.SENTINEL || options.topology() == Topology.CLUSTER;
  }

  /** Checks the servers of a single, Sentinel or Cluster address. */
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return diagnose(
            new Limits(ttl, options.timeout(), Duration.ZERO),
            (shard, name) -> keys(shard).channel(name))
        .thenCompose(findings ->
            findings.stream().allMatch(finding -> finding.status() == Status.FAILED)
                ? CompletableFuture.completedFuture(findings)
                : withGracePeriods(findings, ttl));
  }

  private CompletionStage<List<StoreFinding>> withGracePeriods(
      List<StoreFinding> findings, Duration ttl) {
    List<CompletionStage<List<StoreFinding>>> checks = new ArrayList<>();
    checks.add(CompletableFuture.completedFuture(findings));
    if (options.reclaims()) {
      checks.add(CompletableFuture.completedFuture(List.of(GraceCheck.ttl(ttl))));
    }
    for (int i = 0; i < shards.size(); i++) {
      ShardKeys keys = keys(i);
      checks.add(
          shards
              .get(i)
              .awaitConnection()
              .thenCompose(connection -> GraceCheck.pause(connection, keys))
              .exceptionally(unreachable -> List.of()));
    }
    return Probes.all(checks).thenApply(all -> all.stream().distinct().toList());
  }

  /**
   * Checks the servers.
   *
   * @param channel maps a shard number and a temporary name to a pub/sub channel that the Redis
   *     user must be allowed to use
   */
  public CompletionStage<List<StoreFinding>> diagnose(
      Limits limits, BiFunction<Integer, String, String> channel) {
    String temporaryName = "holdfast-doctor-" + UUID.randomUUID();
    Set<Endpoint> checkedServers = ConcurrentHashMap.newKeySet();
    List<CompletionStage<List<StoreFinding>>> checks = new ArrayList<>();
    for (int i = 0; i < shards.size(); i++) {
      String probeChannel = channel.apply(i, temporaryName);
      String server = hasFailover(options) ? "" : options.serverNames().get(i);
      checks.add(
          shards
              .get(i)
              .awaitConnection()
              .thenCompose(connection ->
                  checkedServers.add(connection.server())
                      ? checkPrimary(connection.node(), limits, probeChannel)
                      : CompletableFuture.completedFuture(List.of()))
              .exceptionally(failure ->
                  List.of(
                      new StoreCheck("connection", server)
                          .unusable(errors.translate(failure, "")))));
    }
    if (options.topology() == Topology.SENTINEL) {
      options.endpoints().forEach(sentinel -> checks.add(checkSentinel(sentinel)));
    }
    return Probes.all(checks).thenApply(findings -> findings.stream().distinct().toList());
  }

  /**
   * Returns an action that deletes the shard's session table, roster and layout version after the
   * doctor's test lock is released. The action does nothing if the shard was in use before the
   * test.
   */
  public CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(int shard) {
    return new DoctorCleanup(shards.get(shard), errors).prepareIfShardUnused(keys(shard));
  }

  /** Deletes a temporary test key from one server. */
  public CompletionStage<Void> delete(int shard, String key) {
    return new DoctorCleanup(shards.get(shard), errors).delete(key);
  }

  private ShardKeys keys(int shard) {
    return options.topology() == Topology.CLUSTER
        ? ShardKeys.inCluster(options.prefix(), shard)
        : new ShardKeys(options.prefix(), shard);
  }

  private CompletionStage<List<StoreFinding>> checkPrimary(
      NodeConnection node, Limits limits, String channel) {
    String server = node.server().toString();
    // In sequence, so that one check does not distort the timing of the next.
    List<StoreFinding> findings = new ArrayList<>();
    return node.info()
        .thenApply(ServerInfo::parse)
        .thenCompose(info -> {
          findings.add(new StoreCheck("version", server).ok(info.product()));
          findings.add(checkEviction(node.server(), info));
          findings.add(DurabilityCheck.replication(server, info, options));
          return Probes.latency(
                  server, () -> ping(node), context.time(), limits.ttl(), limits.timeout())
              .thenAccept(findings::add)
              .thenCompose(done -> checkClock(server, () -> node.call(commands -> commands.time())))
              .thenAccept(findings::add)
              .thenCompose(
                  done -> new MessageProbe(node, channel, options).run(context.scheduler()))
              .thenAccept(findings::add)
              .thenCompose(done -> settings(node.server(), "*appendfsync*"))
              .thenAccept(config ->
                  findings.add(
                      DurabilityCheck.persistence(
                          server, info, config, options, limits.quarantine())))
              .thenCompose(done -> checkOverlap(node.server(), info))
              .thenAccept(findings::addAll)
              .thenCompose(done -> checkReplicas(info))
              .thenAccept(findings::addAll);
        })
        .handle((done, failure) -> {
          if (failure != null) {
            findings.add(
                new StoreCheck("connection", server)
                    .unusable(errors.forServer(node.server()).translate(failure, "")));
          }
          return findings;
        });
  }

  /** An error reply counts as success, because it also measures a round trip. */
  private static CompletionStage<String> ping(NodeConnection node) {
    return node.call(commands -> commands.ping())
        .exceptionally(failure ->
            RedisErrors.serverError(failure).orElseThrow(() -> new CompletionException(failure)));
  }

  /** Uses a separate connection, because a proxy may respond to CONFIG by disconnecting. */
  private CompletionStage<Map<String, String>> settings(Endpoint server, String pattern) {
    return queries
        .query(server, Dialer.Role.DATA, commands -> commands.configGet(pattern))
        .exceptionally(failure -> Map.of());
  }

  /** Checks the replicas too, because each may be the primary that is cut off next. */
  private CompletionStage<List<StoreFinding>> checkOverlap(Endpoint primary, ServerInfo info) {
    if (!options.reclaims()) {
      return CompletableFuture.completedFuture(List.of());
    }
    if (!hasFailover(options)) {
      return CompletableFuture.completedFuture(
          info.replicas() > 0 ? List.of(GraceCheck.unknownOverlap(primary.toString())) : List.of());
    }
    List<CompletionStage<List<StoreFinding>>> checks = new ArrayList<>();
    for (Endpoint server :
        Stream.concat(Stream.of(primary), info.replicaAddresses().stream()).toList()) {
      String name = server.toString();
      if (options.topology() == Topology.CLUSTER) {
        checks.add(
            settings(server, "cluster-node-timeout")
                .thenApply(config -> List.of(GraceCheck.clusterOverlap(name, config))));
      }
      if (info.replicas() > 0) {
        checks.add(
            settings(server, "repl-backlog-ttl")
                .thenApply(config -> GraceCheck.backlog(name, config, options.longestTtl())));
      }
    }
    return Probes.all(checks);
  }

  private StoreFinding checkEviction(Endpoint server, ServerInfo info) {
    return new ServerCheck(options, errors).forServer(server).evictionFinding(info);
  }

  private CompletionStage<StoreFinding> checkClock(
      String server, Supplier<CompletionStage<List<String>>> time) {
    StoreCheck check = new StoreCheck("clock", server);
    String consequence =
        "If the server's clock is stepped forward, or a replica whose clock is ahead takes over, held locks expire early.";
    String remedy = "Synchronize the servers and this machine with NTP, by slewing.";
    long before = context.time().wallMillis();
    return time.get()
        .handle((reply, failure) -> {
          if (failure != null) {
            return check.problem(Status.UNKNOWN, "TIME is not available", consequence, remedy);
          }
          long uncertainty = Math.abs(context.time().wallMillis() - before) / 2;
          long offset =
              Long.parseLong(reply.get(0)) * 1_000
                  + Long.parseLong(reply.get(1)) / 1_000
                  - (before + uncertainty);
          String detail =
              Math.abs(offset)
                  + "ms "
                  + (offset < 0 ? "behind" : "ahead of")
                  + " this machine (+/-"
                  + (uncertainty + 1)
                  + "ms)";
          return Math.abs(offset) - uncertainty <= CLOCK_OFFSET_MAX_MILLIS
              ? check.ok(detail)
              : check.problem(Status.WARNING, detail, consequence, remedy);
        });
  }

  /**
   * Checks replicas only under Sentinel or in a Cluster, where a failover would send the client's
   * credentials to them anyway.
   */
  private CompletionStage<List<StoreFinding>> checkReplicas(ServerInfo primary) {
    return Probes.all(
        hasFailover(options)
            ? primary.replicaAddresses().stream().map(this::checkReplica).toList()
            : List.of());
  }

  private CompletionStage<List<StoreFinding>> checkReplica(Endpoint server) {
    StoreCheck check = new StoreCheck("replica", server.toString());
    return queries
        .query(
            server,
            Dialer.Role.DATA,
            commands ->
                checkClock(server.toString(), () -> commands.time().toCompletableFuture())
                    .thenCombine(
                        commands.info().thenApply(ServerInfo::parse),
                        (clock, info) ->
                            List.of(check.ok(info.product()), checkEviction(server, info), clock)))
        .exceptionally(failure ->
            List.of(
                check.problem(
                    Status.UNKNOWN,
                    message(server, failure),
                    "After a failover, clients may find this server unusable or unsafe.",
                    "Check that clients can reach it, and that it has the primary's users and settings.")));
  }

  private CompletionStage<List<StoreFinding>> checkSentinel(Endpoint server) {
    StoreCheck check = new StoreCheck("sentinel", server.toString());
    return queries
        .query(server, Dialer.Role.SENTINEL, commands -> commands.ping())
        .handle((pong, failure) ->
            List.of(
                failure == null
                    ? check.ok("reachable")
                    : check.problem(
                        Status.WARNING,
                        message(server, failure),
                        "Without a majority of the sentinels there is no failover.",
                        "Start it, or correct its address, sentinelUser and sentinelPassword.")));
  }

  private String message(Endpoint server, Throwable failure) {
    return String.valueOf(errors.forServer(server).translate(failure, "").getMessage());
  }
}
