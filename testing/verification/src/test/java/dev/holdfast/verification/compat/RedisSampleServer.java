package dev.holdfast.verification.compat;

import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.SteppableClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Redis servers whose clocks are set to before the sample was written. Only a stored counter can
 * then give a higher token. A row is the number of a server, and a command.
 */
final class RedisSampleServer implements SampleServer {

  private final List<RedisServer> nodes = new ArrayList<>();

  RedisSampleServer(int count, Sample sample) {
    this(count, /* cluster= */ false, sample);
  }

  /** One primary has all slots, which gives the same keys as a larger Cluster. */
  static RedisSampleServer cluster(Sample sample) {
    return new RedisSampleServer(1, /* cluster= */ true, sample);
  }

  private RedisSampleServer(int count, boolean cluster, Sample sample) {
    SteppableClock.assumeAvailable();
    for (int index = 0; index < count; index++) {
      RedisServer node =
          RedisServer.builder()
              .version(RedisVersion.EMBEDDED_6_2)
              .steppableClock()
              .config("cluster-enabled " + (cluster ? "yes" : "no"))
              .start();
      nodes.add(node);
      if (!sample.rows().isEmpty()) {
        node.stepClock(Duration.between(Instant.now(), sample.written()).minusMinutes(10));
        // Clients read the uptime, which the step has falsified.
        node.restartWithoutData();
      }
    }
    if (cluster) {
      assignAllSlots();
    }
    for (List<String> row : sample.rows()) {
      try (RawRedis redis = raw(Integer.parseInt(row.getFirst()))) {
        redis.command(row.stream().skip(1).toArray(String[]::new));
      }
    }
  }

  private void assignAllSlots() {
    try (RawRedis redis = raw(0)) {
      Stream<String> slots = IntStream.range(0, 16_384).mapToObj(Integer::toString);
      redis.command(Stream.concat(Stream.of("CLUSTER", "ADDSLOTS"), slots).toArray(String[]::new));
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> redis.command("CLUSTER", "INFO").toString().contains("cluster_state:ok"));
    }
  }

  RawRedis raw(int node) {
    return nodes.get(node).raw();
  }

  @Override
  public String address() {
    return nodes.stream().map(node -> node.host() + ":" + node.port()).collect(joining(","));
  }

  @Override
  public List<List<String>> dump() {
    List<List<String>> rows = new ArrayList<>();
    for (int index = 0; index < nodes.size(); index++) {
      try (RawRedis redis = raw(index)) {
        for (String key : strings(redis, "KEYS", "*").stream().sorted().toList()) {
          for (List<String> command : commandsThatWrite(key, redis)) {
            rows.add(Stream.concat(Stream.of("" + index), command.stream()).toList());
          }
        }
      }
    }
    return rows;
  }

  private static List<List<String>> commandsThatWrite(String key, RawRedis redis) {
    List<List<String>> commands = new ArrayList<>();
    switch ((String) redis.command("TYPE", key)) {
      case "string" -> commands.add(List.of("SET", key, (String) redis.command("GET", key)));
      case "set" ->
          strings(redis, "SMEMBERS", key).forEach(it -> commands.add(List.of("SADD", key, it)));
      case "hash" -> {
        for (String field : strings(redis, "HKEYS", key)) {
          commands.add(List.of("HSET", key, field, (String) redis.command("HGET", key, field)));
        }
      }
      case "zset" -> {
        for (String member : strings(redis, "ZRANGE", key, "0", "-1")) {
          commands.add(List.of("ZADD", key, (String) redis.command("ZSCORE", key, member), member));
        }
      }
      default -> throw new IllegalStateException("Unknown type of " + key);
    }
    long left = (Long) redis.command("PTTL", key);
    if (left >= 0) {
      commands.add(List.of("PEXPIREAT", key, "" + (System.currentTimeMillis() + left)));
    }
    return commands;
  }

  private static List<String> strings(RawRedis redis, String... command) {
    return ((List<?>) redis.command(command)).stream().map(String.class::cast).toList();
  }

  @Override
  public void endSessions() {
    nodes.forEach(node -> node.stepClock(DOWNTIME));
  }

  @Override
  public void close() {
    nodes.forEach(RedisServer::close);
  }
}
