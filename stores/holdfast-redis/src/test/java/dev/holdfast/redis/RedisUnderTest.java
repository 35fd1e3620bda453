package dev.holdfast.redis;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Feature;
import dev.holdfast.tck.RestartableServer;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Redis topologies on which the store contract tests run. Their state is inspected through raw
 * connections; {@code docs/protocol/redis.md} describes the key names and value formats.
 */
public abstract sealed class RedisUnderTest implements StoreUnderTest {

  /** The oldest supported version. */
  public static final class Embedded extends RedisUnderTest {

    /** Called by the suite. */
    public Embedded() {
      this(RedisServer.start(RedisVersion.EMBEDDED_6_2));
    }

    private Embedded(RedisServer server) {
      super(server.uri(), List.of(server), server::close);
    }
  }

  /** The version that the operating system's distribution provides. */
  public static final class Distribution extends RedisUnderTest {

    /** Called by the suite. */
    public Distribution() {
      this(RedisServer.start(RedisVersion.DISTRIBUTION));
    }

    private Distribution(RedisServer server) {
      super(server.uri(), List.of(server), server::close);
    }
  }

  /** A primary whose replica must confirm each grant. */
  public static final class Replicated extends RedisUnderTest {

    /** Called by the suite. */
    public Replicated() {
      this(
          RedisServer.builder()
              .version(RedisVersion.DISTRIBUTION)
              .config("repl-diskless-sync-delay 0")
              .start());
    }

    private Replicated(RedisServer primary) {
      this(
          primary,
          RedisServer.builder().version(RedisVersion.DISTRIBUTION).replicaOf(primary).start());
    }

    private Replicated(RedisServer primary, RedisServer replica) {
      super(
          primary.uri() + "?minReplicas=1&minReplicasTimeout=5s",
          List.of(primary),
          () -> {
            replica.close();
            primary.close();
          });
      primary.awaitReplicas(1);
      awaitFirstGrant(uri());
    }

    @Override
    public Set<Capability> capabilities() {
      return EnumSet.complementOf(EnumSet.of(Capability.TOGETHER, Capability.SERVES_AT_END));
    }
  }

  /** A primary with replicas, discovered through sentinels. */
  public static final class Sentinel extends RedisUnderTest {

    private static final Duration NO_FAILOVER_TIMEOUT = Duration.ofMinutes(10);

    /** Called by the suite. */
    public Sentinel() {
      this(RedisSentinel.builder().downAfter(NO_FAILOVER_TIMEOUT).start());
    }

    private Sentinel(RedisSentinel group) {
      super(group.uri(), List.of(group.primary()), group::close);
      awaitFirstGrant(uri());
    }
  }

  /** A Cluster with sharded pub/sub. */
  public static final class Cluster extends RedisUnderTest {

    /** Called by the suite. */
    public Cluster() {
      this(RedisCluster.builder().start());
    }

    private Cluster(RedisCluster cluster) {
      super(cluster.uri(), cluster.primaries(), cluster::close);
    }
  }

  /** A Cluster of the oldest version, which broadcasts messages to all nodes. */
  public static final class Cluster62 extends RedisUnderTest {

    /** Called by the suite. */
    public Cluster62() {
      this(
          RedisCluster.builder()
              .servers(server -> server.version(RedisVersion.EMBEDDED_6_2))
              .start());
    }

    private Cluster62(RedisCluster cluster) {
      super(cluster.uri(), cluster.primaries(), cluster::close);
    }
  }

  /**
   * Matches the keys that outlive all locks, including a semaphore's permit count, which remains
   * until it is deleted.
   */
  private static final Pattern PERMANENT_KEY =
      Pattern.compile("\\{hf:[\\d.]+}:([sivrg]|m:.*)", Pattern.DOTALL);

  private static final Pattern KEY =
      Pattern.compile("(\\{hf:[\\d.]+}:)(\\w+):(.*)", Pattern.DOTALL);

  private final String uri;
  private final List<RedisServer> primaries;
  private final Runnable shutdown;

  private RedisUnderTest(String uri, List<RedisServer> primaries, Runnable shutdown) {
    // A long timeout, because dozens of clients connect while other suites start their servers.
    this.uri = uri + (uri.contains("?") ? "&" : "?") + "connectTimeout=1m";
    this.primaries = primaries;
    this.shutdown = shutdown;
  }

  /** The contracts of a bare session do not wait for the pause after a first start. */
  private static void awaitFirstGrant(String uri) {
    try (LockClient client = LockClient.connect(uri)) {
      client.lock("first").acquireAsync(TestClients.WAIT_TIMEOUT).join().close();
    }
  }

  @Override
  public String uri() {
    return uri;
  }

  @Override
  public boolean hasFloor() {
    return true;
  }

  @Override
  public Set<Feature> requiredFeatures() {
    return EnumSet.allOf(Feature.class);
  }

  @Override
  public Set<Capability> capabilities() {
    return EnumSet.complementOf(EnumSet.of(Capability.SERVES_AT_END));
  }

  private <T> List<T> onEachPrimary(Function<RawRedis, List<T>> query) {
    List<T> all = new ArrayList<>();
    for (RedisServer primary : primaries) {
      try (RawRedis raw = primary.raw()) {
        all.addAll(query.apply(raw));
      }
    }
    return all;
  }

  private static List<String> keys(RawRedis raw, String pattern) {
    return ((List<?>) raw.command("KEYS", pattern)).stream().map(String::valueOf).toList();
  }

  /**
   * Omits the keys of dead sessions that are listed in the sweep index, the list of resources that
   * the background cleanup (the sweep) checks. Such keys have no effect, and are documented to
   * remain until the next request or the sweep removes them.
   */
  @Override
  public List<String> leftovers() {
    return onEachPrimary(raw -> {
      // Cache the live sessions. Their Redis hash also holds the sweep index, so reading it
      // once per key would be quadratic.
      Map<String, List<String>> liveSessionsByTable = new HashMap<>();
      return keys(raw, "*").stream()
          .filter(key ->
              !PERMANENT_KEY.matcher(key).matches()
                  && !isAllowedLeftover(raw, key, liveSessionsByTable))
          .toList();
    });
  }

  private static boolean isAllowedLeftover(
      RawRedis raw, String key, Map<String, List<String>> liveSessionsByTable) {
    Matcher parts = KEY.matcher(key);
    if (!parts.matches()) {
      return false;
    }
    String tag = parts.group(1);
    String name = parts.group(3);
    char keyKind = parts.group(2).charAt(0);
    String recordKey = tag + (keyKind == 'm' || keyKind == 'd' ? keyKind : 'l') + ":" + name;
    if (raw.command("HEXISTS", tag + "s", recordKey).equals(0L)) {
      return raw.command("EXISTS", key).equals(0L);
    }
    List<String> liveSessionIds =
        liveSessionsByTable.computeIfAbsent(tag + "s", table -> liveSessions(raw, table));
    return switch (parts.group(2)) {
      case "l" -> {
        Object text = raw.command("GET", key);
        String holder = text == null ? "" : text.toString().split(" ", 6)[4];
        yield holder.isEmpty()
            ? hasOnlyDeadSharedHolders(raw, tag + "w:" + name, liveSessionIds)
            : !liveSessionIds.contains(holder);
      }
      case "w", "h" -> hasOnlyDeadSharedHolders(raw, tag + "w:" + name, liveSessionIds);
      case "mw", "mh" -> hasOnlyDeadSharedHolders(raw, tag + "mw:" + name, liveSessionIds);
      case "d" -> hasEnded(raw, key);
      case "dw" -> awaiting(raw, key, liveSessionIds) == 0;
      default -> false;
    };
  }

  /** A latch has ended if the third field of its value, the count, is zero. */
  private static boolean hasEnded(RawRedis raw, String latch) {
    Object text = raw.command("GET", latch);
    return text == null || text.toString().split(" ", 4)[2].equals("0".repeat(16));
  }

  private static int awaiting(RawRedis raw, String key, List<String> liveSessionIds) {
    List<?> sessions = (List<?>) raw.command("HVALS", key);
    return (int)
        sessions.stream().filter(session -> liveSessionIds.contains(session.toString())).count();
  }

  @Override
  public int awaiting(ResourceId latch) {
    return onEachPrimary(raw ->
            keysOf(raw, "dw", latch).stream()
                .map(key ->
                    awaiting(
                        raw, key, liveSessions(raw, key.substring(0, key.indexOf("}:") + 2) + "s")))
                .toList())
        .stream()
        .mapToInt(Integer::intValue)
        .sum();
  }

  private static List<String> keysOf(RawRedis raw, String keyKind, ResourceId resource) {
    return keys(raw, "{hf:*}:" + keyKind + ":*").stream()
        .filter(key -> key.endsWith("}:" + keyKind + ":" + resource.name()))
        .toList();
  }

  private static boolean hasOnlyDeadSharedHolders(
      RawRedis raw, String waiters, List<String> liveSessionIds) {
    List<?> table = (List<?>) raw.command("HGETALL", waiters);
    for (int i = 0; i < table.size(); i += 2) {
      String[] fields = table.get(i + 1).toString().split(" ", 3);
      if (!table.get(i).equals("#")
          && (!fields[0].equals("h") || liveSessionIds.contains(fields[1]))) {
        return false;
      }
    }
    return true;
  }

  private static List<String> liveSessions(RawRedis raw, String tableKey) {
    long now = Long.parseLong(((List<?>) raw.command("TIME")).get(0).toString()) * 1_000;
    List<?> table = (List<?>) raw.command("HGETALL", tableKey);
    List<String> liveSessionIds = new ArrayList<>();
    for (int i = 0; i < table.size(); i += 2) {
      String entry = table.get(i + 1).toString();
      boolean session = table.get(i).toString().matches("[^#!{].*");
      if (session && Long.parseLong(entry.substring(0, 13)) > now) {
        liveSessionIds.add(table.get(i).toString());
      }
    }
    return liveSessionIds;
  }

  @Override
  public List<String> sessions() {
    return onEachPrimary(raw ->
        keys(raw, "{hf:*}:s").stream().flatMap(key -> liveSessions(raw, key).stream()).toList());
  }

  @Override
  public void endSession(String sessionId) {
    onEachPrimary(raw -> {
      keys(raw, "{hf:*}:s").forEach(key -> raw.command("HDEL", key, sessionId));
      return List.of();
    });
  }

  @Override
  public void forget(ResourceId resource) {
    List<String> kinds =
        switch (resource.kind()) {
          case LOCK -> List.of("l", "q", "w", "h");
          case SEMAPHORE -> List.of("m", "mq", "mw", "mh");
          case LATCH -> List.of("d", "dc", "dw");
        };
    onEachPrimary(raw -> {
      kinds.stream()
          .flatMap(keyKind -> keysOf(raw, keyKind, resource).stream())
          .forEach(key -> raw.command("DEL", key));
      return List.of();
    });
  }

  /** Starts the same topology, of which the primaries restart. */
  @Override
  public Optional<RestartableServer> startRestartable() {
    RedisUnderTest other;
    try {
      other = getClass().getConstructor().newInstance();
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException(failure);
    }
    return Optional.of(RestartableServer.of(other.uri, other::restart, other::close));
  }

  private void restart() {
    primaries.forEach(RedisServer::restartWithData);
    // A Cluster must form again, and a replica must reconnect.
    Waits.await("all primaries to accept writes")
        .ignoreExceptionsInstanceOf(HoldfastException.class)
        .until(() -> {
          try (LockClient client = LockClient.connect(uri)) {
            client.raiseTokens(1);
            return true;
          }
        });
  }

  @Override
  public void close() {
    shutdown.run();
  }
}
