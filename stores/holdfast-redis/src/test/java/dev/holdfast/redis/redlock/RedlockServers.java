package dev.holdfast.redis.redlock;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Independent Redis servers, with direct access that bypasses Holdfast. */
final class RedlockServers implements AutoCloseable {

  private final List<RedisServer> servers = new ArrayList<>();

  private RedlockServers(int count, Supplier<RedisServer> start) {
    for (int i = 0; i < count; i++) {
      servers.add(start.get());
    }
  }

  static RedlockServers start(int count) {
    return new RedlockServers(count, () -> RedisServer.builder().firstStart().start());
  }

  /** Starts servers whose wall clocks can be stepped independently. */
  static RedlockServers startWithSteppableClocks(int count) {
    return new RedlockServers(count, () -> RedisServer.builder().steppableClock().start());
  }

  RedisServer get(int node) {
    return servers.get(node);
  }

  int size() {
    return servers.size();
  }

  /**
   * Builds an address with {@code longestTtl=0s}, so that freshly started servers may vote at once.
   * Unless the options set one, the node timeout is long enough for a busy machine.
   */
  String uri(String options) {
    String hosts =
        servers.stream()
            .map(server -> server.host() + ":" + server.port())
            .collect(Collectors.joining(","));
    String timeout = options.contains("nodeTimeout") ? "" : "&nodeTimeout=5s";
    return "redlock://" + hosts + "?longestTtl=0s" + timeout + options;
  }

  LockClient connect(String options) {
    return LockClient.connect(uri(options));
  }

  @Nullable String value(int node, String key) {
    try (RawRedis raw = servers.get(node).raw()) {
      Object text = raw.command("GET", key);
      return text == null ? null : text.toString();
    }
  }

  Object command(int node, String... arguments) {
    try (RawRedis raw = servers.get(node).raw()) {
      return String.valueOf(raw.command(arguments));
    }
  }

  /** The keys of all locks on a node. */
  Stream<String> keys(int node) {
    try (RawRedis raw = servers.get(node).raw()) {
      return ((List<?>) Objects.requireNonNull(raw.command("KEYS", "*")))
          .stream().map(String::valueOf).filter(key -> !key.startsWith("holdfast:fence:"));
    }
  }

  /** The number of clients subscribed to a lock's releases on a node. */
  int subscribers(int node, String key) {
    try (RawRedis raw = servers.get(node).raw()) {
      List<?> channelAndCount =
          (List<?>) Objects.requireNonNull(raw.command("PUBSUB", "NUMSUB", "holdfast:free:" + key));
      return Integer.parseInt(String.valueOf(channelAndCount.get(1)));
    }
  }

  /** A node's uptime, by its own clock. */
  long uptimeSeconds(int node) {
    try (RawRedis raw = servers.get(node).raw()) {
      return Long.parseLong(raw.info("server").getOrDefault("uptime_in_seconds", "0"));
    }
  }

  /** The number of running nodes that have a key. */
  long countWithKey(String key) {
    return IntStream.range(0, servers.size())
        .filter(node -> servers.get(node).isAlive())
        .filter(node -> value(node, key) != null)
        .count();
  }

  @Override
  public void close() {
    servers.forEach(RedisServer::close);
  }
}
