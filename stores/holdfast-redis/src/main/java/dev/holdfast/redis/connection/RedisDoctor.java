package dev.holdfast.redis.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.connection.RedisOptions.Topology;
import dev.holdfast.redis.layout.ShardKeys;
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

/**
 * Checks every server of a store. Primaries are reached over the store's own links, so they pass
 * through {@link ServerCheck} first. Stateless; runs on network threads.
 */
public final class RedisDoctor {

  private static final long CLOCK_OFFSET_MAX_MILLIS = 1_000;

  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final Questions questions;
  private final List<LinkKeeper> shards;

  /**
   * What the store requires of a primary.
   *
   * @param ttl the session TTL
   * @param timeout how long it waits for one server
   * @param quarantine how long a restarted server grants nothing
   */
  public record Limits(Duration ttl, Duration timeout, Duration quarantine) {}

  RedisDoctor(
      RedisOptions options,
      StoreContext context,
      RedisErrors errors,
      Questions questions,
      List<LinkKeeper> shards) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.questions = questions;
    this.shards = shards;
  }

  static boolean failsOver(RedisOptions options) {
    return options.topology() == Topology.SENTINEL || options.topology() == Topology.CLUSTER;
  }

  /** Checks the servers of a single, Sentinel or Cluster address. */
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return diagnose(
        new Limits(ttl, options.timeout(), Duration.ZERO),
        (shard, name) -> keys(shard).channel(name));
  }

  /**
   * Checks the servers.
   *
   * @param channel maps a shard and a scratch name to a channel that the user must be able to use
   */
  public CompletionStage<List<StoreFinding>> diagnose(
      Limits limits, BiFunction<Integer, String, String> channel) {
    String scratch = "holdfast-doctor-" + UUID.randomUUID();
    Set<Endpoint> seen = ConcurrentHashMap.newKeySet();
    List<CompletionStage<List<StoreFinding>>> checks = new ArrayList<>();
    for (int i = 0; i < shards.size(); i++) {
      String probe = channel.apply(i, scratch);
      String server = failsOver(options) ? "" : options.serverNames().get(i);
      checks.add(
          shards
              .get(i)
              .firstLink()
              .thenCompose(
                  link ->
                      seen.add(link.server())
                          ? primary(link.wire(), limits, probe)
                          : CompletableFuture.completedFuture(List.of()))
              .exceptionally(
                  failure ->
                      List.of(
                          new StoreCheck("connection", server).unusable(errors.of(failure, "")))));
    }
    if (options.topology() == Topology.SENTINEL) {
      options.servers().forEach(sentinel -> checks.add(sentinel(sentinel)));
    }
    return Probes.all(checks).thenApply(findings -> findings.stream().distinct().toList());
  }

  /** Prepares to delete the bookkeeping keys of a shard, if the test is the first to use it. */
  public CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(int shard) {
    return new ScratchCleanup(shards.get(shard), errors).ofUnusedShard(keys(shard));
  }

  /** Deletes a scratch key from one server. */
  public CompletionStage<Void> delete(int shard, String key) {
    return new ScratchCleanup(shards.get(shard), errors).delete(key);
  }

  private ShardKeys keys(int shard) {
    return options.topology() == Topology.CLUSTER
        ? ShardKeys.inCluster(options.prefix(), shard)
        : new ShardKeys(options.prefix(), shard);
  }

  private CompletionStage<List<StoreFinding>> primary(Wire wire, Limits limits, String channel) {
    String server = wire.server().toString();
    // In sequence, so that one check does not distort the timing of the next.
    List<StoreFinding> found = new ArrayList<>();
    return wire.info()
        .thenApply(ServerFacts::parse)
        .thenCompose(
            facts -> {
              found.add(new StoreCheck("version", server).ok(facts.product()));
              found.add(eviction(wire.server(), facts));
              found.add(Durability.replication(server, facts, options));
              return Probes.latency(
                      server, () -> ping(wire), context.time(), limits.ttl(), limits.timeout())
                  .thenAccept(found::add)
                  .thenCompose(done -> clock(server, () -> wire.call(commands -> commands.time())))
                  .thenAccept(found::add)
                  .thenCompose(
                      done -> new MessageProbe(wire, channel, options).run(context.scheduler()))
                  .thenAccept(found::add)
                  .thenCompose(done -> fsyncSettings(wire.server()))
                  .thenAccept(
                      config ->
                          found.add(
                              Durability.persistence(
                                  server, facts, config, options, limits.quarantine())))
                  .thenCompose(done -> replicas(facts))
                  .thenAccept(found::addAll);
            })
        .handle(
            (done, failure) -> {
              if (failure != null) {
                found.add(
                    new StoreCheck("connection", server)
                        .unusable(errors.at(wire.server()).of(failure, "")));
              }
              return found;
            });
  }

  /** A refusal is a round trip too. */
  private static CompletionStage<String> ping(Wire wire) {
    return wire.call(commands -> commands.ping())
        .exceptionally(
            failure ->
                RedisErrors.serverError(failure)
                    .orElseThrow(() -> new CompletionException(failure)));
  }

  /** On a separate connection, because a proxy may answer CONFIG by disconnecting. */
  private CompletionStage<Map<String, String>> fsyncSettings(Endpoint server) {
    return questions
        .ask(server, Dialer.Role.DATA, commands -> commands.configGet("*appendfsync*"))
        .exceptionally(failure -> Map.of());
  }

  private StoreFinding eviction(Endpoint server, ServerFacts facts) {
    return new ServerCheck(options, errors).at(server).eviction(facts);
  }

  private CompletionStage<StoreFinding> clock(
      String server, Supplier<CompletionStage<List<String>>> time) {
    StoreCheck check = new StoreCheck("clock", server);
    String consequence =
        "If the server's clock is stepped forward, or a replica whose clock is ahead takes over, held locks expire early.";
    String remedy = "Synchronize the servers and this machine with NTP, by slewing.";
    long before = context.time().wallMillis();
    return time.get()
        .handle(
            (reply, failure) -> {
              if (failure != null) {
                return check.problem(Status.UNKNOWN, "TIME is not available", consequence, remedy);
              }
              long error = Math.abs(context.time().wallMillis() - before) / 2;
              long offset =
                  Long.parseLong(reply.get(0)) * 1_000
                      + Long.parseLong(reply.get(1)) / 1_000
                      - (before + error);
              String detail =
                  Math.abs(offset)
                      + "ms "
                      + (offset < 0 ? "behind" : "ahead of")
                      + " this machine (+/-"
                      + (error + 1)
                      + "ms)";
              return Math.abs(offset) - error <= CLOCK_OFFSET_MAX_MILLIS
                  ? check.ok(detail)
                  : check.problem(Status.WARNING, detail, consequence, remedy);
            });
  }

  /** Only where the client would follow a failover, and so send its credentials there anyway. */
  private CompletionStage<List<StoreFinding>> replicas(ServerFacts primary) {
    return Probes.all(
        failsOver(options)
            ? primary.replicaAddresses().stream().map(this::replica).toList()
            : List.of());
  }

  private CompletionStage<List<StoreFinding>> replica(Endpoint server) {
    StoreCheck check = new StoreCheck("replica", server.toString());
    return questions
        .ask(
            server,
            Dialer.Role.DATA,
            commands ->
                clock(server.toString(), () -> commands.time().toCompletableFuture())
                    .thenCombine(
                        commands.info().thenApply(ServerFacts::parse),
                        (clock, facts) ->
                            List.of(check.ok(facts.product()), eviction(server, facts), clock)))
        .exceptionally(
            failure ->
                List.of(
                    check.problem(
                        Status.UNKNOWN,
                        message(server, failure),
                        "After a failover, clients may find this server unusable or unsafe.",
                        "Check that clients can reach it, and that it has the primary's users and settings.")));
  }

  private CompletionStage<List<StoreFinding>> sentinel(Endpoint server) {
    StoreCheck check = new StoreCheck("sentinel", server.toString());
    return questions
        .ask(server, Dialer.Role.SENTINEL, commands -> commands.ping())
        .handle(
            (pong, failure) ->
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
    return String.valueOf(errors.at(server).of(failure, "").getMessage());
  }
}
