package dev.holdfast.verification.load;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.verification.chaos.ProxyNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Redis servers for load tests, in any topology (single, Sentinel, Cluster, Redlock) and with any
 * key layout.
 */
final class RedisDeployment implements Deployment {

  /** Long enough that a busy machine causes no failover. */
  private static final Duration FAILURE_TIMEOUT = Duration.ofMinutes(1);

  /** Matches the keys that belong to a whole shard (a partition of the store), not to one lock. */
  private static final Pattern SHARD_BOOKKEEPING_KEY = Pattern.compile("\\{hf:[\\d.]+}:[sivr]");

  /**
   * The {@code redis-plain} and Redlock stores keep a lock's fencing token counter under this
   * prefix for a day.
   */
  private static final String TOKEN_COUNTER_PREFIX = "holdfast:fence:";

  private final String uri;
  private final List<RedisServer> primaries;
  private final Supplier<ProxyNetwork> network;
  private final Runnable stop;

  private RedisDeployment(
      String uri, List<RedisServer> primaries, Supplier<ProxyNetwork> network, Runnable stop) {
    this.uri = uri;
    this.primaries = primaries;
    this.network = network;
    this.stop = stop;
  }

  /** Starts independent servers without replicas. The address lists all of them. */
  static Deployment independent(String scheme, int count) {
    List<RedisServer> servers = Stream.generate(RedisServer::start).limit(count).toList();
    return new RedisDeployment(
        servers.stream()
            .map(server -> server.host() + ":" + server.port())
            .collect(Collectors.joining(",", scheme + "://", "")),
        servers,
        () -> ProxyNetwork.ofBytes(servers.stream().map(RedisServer::port)),
        () -> servers.forEach(RedisServer::close));
  }

  static Deployment sentinel() {
    RedisSentinel group = RedisSentinel.builder().downAfter(FAILURE_TIMEOUT).start();
    List<RedisServer> all =
        Stream.concat(group.servers().stream(), group.sentinels().stream()).toList();
    return new RedisDeployment(
        group.uri(), List.of(group.primary()), () -> ProxyNetwork.ofRedis(all), group::close);
  }

  static Deployment cluster() {
    RedisCluster cluster = RedisCluster.builder().replicas(0).nodeTimeout(FAILURE_TIMEOUT).start();
    return new RedisDeployment(
        cluster.uri(),
        cluster.primaries(),
        () -> ProxyNetwork.ofRedis(cluster.servers()),
        cluster::close);
  }

  @Override
  public String uri() {
    return uri;
  }

  @Override
  public ProxyNetwork createNetwork() {
    return network.get();
  }

  @Override
  public long commands() {
    long commands = 0;
    for (RedisServer server : primaries) {
      try (RawRedis raw = server.raw()) {
        commands += raw.commandStats().values().stream().mapToLong(Long::longValue).sum();
      }
    }
    // Redlock sends every command to each of its nodes.
    return uri.startsWith("redlock:") ? commands / primaries.size() : commands;
  }

  @Override
  public Keys keys() {
    List<String> sessions = new ArrayList<>();
    List<String> locks = new ArrayList<>();
    long expiring = 0;
    for (RedisServer server : primaries) {
      try (RawRedis raw = server.raw()) {
        for (String key : strings(raw, "KEYS", "*")) {
          // A key that repeats the prefix stores a minimum hold time, not a counter. It is removed
          // with its lock, so it counts as a lock key.
          if (key.startsWith(TOKEN_COUNTER_PREFIX)
              && !key.startsWith(TOKEN_COUNTER_PREFIX.repeat(2))) {
            expiring++;
          } else if (!SHARD_BOOKKEEPING_KEY.matcher(key).matches()) {
            locks.add(key);
          } else if (key.endsWith(":s") || key.endsWith(":i")) {
            // The ":s" and ":i" hashes of a shard are never deleted, so their fields are listed to
            // detect leaks. A field that starts with a brace names a lock key.
            for (String field : strings(raw, "HKEYS", key)) {
              (field.startsWith("{") ? locks : sessions).add(key + " " + field);
            }
          } else {
            sessions.add(key);
          }
        }
      }
    }
    return new Keys(sessions, locks, expiring);
  }

  private static List<String> strings(RawRedis raw, String... command) {
    List<?> reply = (List<?>) Objects.requireNonNull(raw.command(command));
    return reply.stream().map(String::valueOf).toList();
  }

  @Override
  public void close() {
    stop.run();
  }
}
