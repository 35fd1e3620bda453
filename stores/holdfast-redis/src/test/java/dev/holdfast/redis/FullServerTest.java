package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.command;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Holders keep, renew and release their locks on a server that other data has filled. */
@Tag("slow")
class FullServerTest {

  private static final String LIMIT = "maxmemory 8mb";
  private static final Duration TTL = Duration.ofSeconds(12);

  /**
   * A lock name that maps to shard 9 in a Cluster, and so to the slot of {@link #SHARD_HASH_TAG}.
   */
  private static final String NAME = "orders";

  private static final String SHARD_HASH_TAG = "{hf:9.42}";
  private static final String FILLER = SHARD_HASH_TAG + "filler";
  private static final String QUEUE = "{hf:0}:q:" + NAME;

  @BeforeAll
  static void requireServer() {
    RedisVersion.DISTRIBUTION.assumeAvailable();
  }

  private static RedisServer start() {
    return RedisServer.builder().version(RedisVersion.DISTRIBUTION).config(LIMIT).start();
  }

  private static LockClient connect(String uri) {
    return lenientBuilder(uri + (uri.contains("?") ? "&" : "?") + "ttl=" + TTL.toSeconds() + "s")
        .connect();
  }

  @ParameterizedTest
  @CsvSource({
    "redis, '', reconnect",
    "redis, ?protocol=resp2, reconnect",
    "redis, '', restart",
    "redis, ?layout=redisson, reconnect",
    "redis, ?layout=redisson, restart",
    "redis-plain, '', reconnect",
    "redis-plain, '', restart"
  })
  @CiCases({
    "redis, '', reconnect",
    "redis, ?layout=redisson, restart",
    "redis-plain, '', reconnect"
  })
  void standaloneServer_renewsAndReleases(String scheme, String options, String fault)
      throws Exception {
    try (RedisServer server = start();
        LockClient client = connect(scheme + "://" + TestClients.hostAndPort(server) + options)) {
      Lease lease = client.lock(NAME).acquire(WAIT_TIMEOUT);
      exhaustMemory(server);
      if (fault.equals("restart")) {
        server.restartWithData();
      } else {
        command(server, "CLIENT", "KILL", "USER", "default");
      }
      assertRenewedAndReleased(lease, List.of(server));
    }
  }

  @Test
  void redlock_renewsAndReleases_evenWithoutFencingCounterKeys() throws Exception {
    try (RedisServer a = start();
        RedisServer b = start();
        RedisServer c = start();
        LockClient client =
            connect(
                "redlock://"
                    + TestClients.hostAndPort(a)
                    + ","
                    + TestClients.hostAndPort(b)
                    + ","
                    + TestClients.hostAndPort(c))) {
      Lease lease = client.lock(NAME).acquire(WAIT_TIMEOUT);
      for (RedisServer node : List.of(a, b, c)) {
        exhaustMemory(node);
        for (String key : keys(node)) {
          if (!key.equals(NAME)) {
            command(node, "DEL", key);
          }
        }
        command(node, "CLIENT", "KILL", "USER", "default");
      }
      assertRenewedAndReleased(lease, List.of(a, b, c));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @CiCases("1")
  void sentinelFailover_renewsAndReleases(int minReplicas) throws Exception {
    // A long timeout keeps the Sentinels from starting a second failover.
    RedisSentinel.Builder builder = RedisSentinel.builder().downAfter(Duration.ofMinutes(1));
    try (RedisSentinel group = builder.servers(s -> s.config(LIMIT)).start();
        LockClient client = connect(group.uri() + "?minReplicas=" + minReplicas)) {
      Lease lease = client.lock(NAME).acquire(WAIT_TIMEOUT);
      exhaustMemory(group.primary());
      group.replicas().forEach(FullServerTest::awaitFilled);
      assertRenewedAndReleased(lease, List.of(group.failOver()));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @Tag("full")
  void clusterFailover_renewsAndReleases(int minReplicas) throws Exception {
    try (RedisCluster cluster = RedisCluster.builder().servers(s -> s.config(LIMIT)).start();
        LockClient client = connect(cluster.uri() + "?minReplicas=" + minReplicas)) {
      Lease lease = client.lock(NAME).acquire(WAIT_TIMEOUT);
      RedisServer primary = cluster.primaryOf(SHARD_HASH_TAG).orElseThrow();
      RedisServer replica = cluster.replicasOf(primary).get(0);
      exhaustMemory(primary);
      awaitFilled(replica);
      cluster.failOverTo(replica);
      assertRenewedAndReleased(lease, List.of(replica));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&protocol=resp2"})
  void refusedSubscription_fallsBackToPolling_andIsRestored(String protocol) throws Exception {
    try (RedisServer server = start();
        RawRedis raw = server.raw();
        Peer holder = Peer.connect(server.uri() + Peer.LONG_TIMEOUT + protocol, "holder");
        Peer waiter = Peer.connect(server.uri() + Peer.LONG_TIMEOUT + protocol, "waiter")) {
      assumeSubscribeNeedsMemory(raw);
      holder.request(Peer.waitingRequest("h", NAME));
      waiter.request(Peer.waitingRequest("w", NAME));
      exhaustMemory(server);
      raw.command("CLIENT", "KILL", "USER", "default");
      holder.awaitEvents(Event.Attached.class, 1);
      waiter.awaitEvents(Event.Attached.class, 1);
      String channel = "{hf:0}:c:" + waiter.session().id();
      assertThat(raw.command("PUBSUB", "NUMSUB", channel)).isEqualTo(List.of(channel, 0L));

      assertThat(waiter.request(Peer.waitingRequest("w", NAME)))
          .isEqualTo(new RequestAnswer.Queued(1, Duration.ofSeconds(1)));
      holder.release("h", NAME);
      assertThat(waiter.request(Peer.waitingRequest("w", NAME)))
          .isInstanceOfSatisfying(
              RequestAnswer.Granted.class, g -> assertThat(g.grant().othersWait()).isTrue());

      raw.command("DEL", FILLER);
      waiter.awaitEvents(Event.Attached.class, 2);
      holder.awaitEvents(Event.Attached.class, 2);
      assertThat(waiter.request(Peer.tryOnceRequest("other", "other")))
          .isInstanceOfSatisfying(
              RequestAnswer.Granted.class, g -> assertThat(g.grant().othersWait()).isFalse());
      holder.request(Peer.waitingRequest("next", NAME));
      waiter.release("w", NAME);
      holder.awaitEvents(Event.Granted.class, 1);
    }
  }

  @Test
  void queuedWaiters_acquireAfterAReconnect_whileTheServerStaysFull() throws Exception {
    // The TTL exceeds the test's timeout, so that the waiters cannot acquire through periodic
    // polling.
    String ttl = "?ttl=10m";
    try (RedisServer server = start();
        RawRedis raw = server.raw();
        LockClient holder = lenientBuilder(server.uri() + ttl).connect();
        LockClient waiter = lenientBuilder(server.uri() + ttl).connect()) {
      Lease lease = holder.lock(NAME).acquire(WAIT_TIMEOUT);
      var first = waiter.fairLock(NAME).acquireAsync();
      await().atMost(WAIT_TIMEOUT).until(() -> Long.valueOf(1).equals(raw.command("ZCARD", QUEUE)));
      var second = waiter.fairLock(NAME).acquireAsync();
      await().atMost(WAIT_TIMEOUT).until(() -> Long.valueOf(2).equals(raw.command("ZCARD", QUEUE)));
      exhaustMemory(server);
      raw.resetStats();
      raw.command("CLIENT", "KILL", "USER", "default");
      await().atMost(WAIT_TIMEOUT).until(() -> raw.commandStats().getOrDefault("zrank", 0L) >= 2);
      lease.close();
      assertThat(first).succeedsWithin(WAIT_TIMEOUT);
      first.join().close();
      assertThat(second).succeedsWithin(WAIT_TIMEOUT);
      assertFull(server);
    }
  }

  @Test
  void redisPlainWaiter_subscribesOnceMemoryIsAvailable() throws Exception {
    try (RedisServer server = start();
        RawRedis raw = server.raw();
        LockClient holder =
            lenientBuilder("redis-plain://" + TestClients.hostAndPort(server)).connect();
        LockClient waiter =
            lenientBuilder("redis-plain://" + TestClients.hostAndPort(server)).connect()) {
      assumeSubscribeNeedsMemory(raw);
      Lease lease = holder.lock(NAME).acquire(WAIT_TIMEOUT);
      exhaustMemory(server);
      var waiting = waiter.lock(NAME).acquireAsync();
      await().atMost(WAIT_TIMEOUT).until(() -> raw.commandStats().containsKey("subscribe"));
      raw.command("DEL", FILLER);
      String channel = "holdfast:free:" + NAME;
      await()
          .atMost(WAIT_TIMEOUT)
          .until(() -> List.of(channel, 1L).equals(raw.command("PUBSUB", "NUMSUB", channel)));
      lease.close();
      assertThat(waiting).succeedsWithin(WAIT_TIMEOUT);
    }
  }

  @Test
  void diagnose_attributesARefusedSubscriptionToMemory() {
    try (RedisServer server = start();
        RawRedis raw = server.raw();
        LockClient client = lenientBuilder(server.uri()).connect()) {
      assumeSubscribeNeedsMemory(raw);
      exhaustMemory(server);
      assertThat(client.diagnose())
          .filteredOn(finding -> finding.check().equals("notifications"))
          .singleElement()
          .satisfies(finding -> assertThat(finding.remedy()).contains("maxmemory"));
    }
  }

  private static void assumeSubscribeNeedsMemory(RawRedis raw) {
    assumeTrue(
        String.valueOf(raw.command("COMMAND", "INFO", "SUBSCRIBE")).contains("denyoom"),
        "skipped: this server subscribes without memory; run dev/test-servers redis8");
  }

  private static void exhaustMemory(RedisServer server) {
    command(server, "SETRANGE", FILLER, "9000000", "x");
    assertFull(server);
  }

  private static void awaitFilled(RedisServer replica) {
    try (RawRedis raw = replica.raw()) {
      await()
          .atMost(WAIT_TIMEOUT)
          .until(() -> String.valueOf(raw.command("KEYS", "*filler")).contains("filler"));
    }
  }

  private static void assertFull(RedisServer server) {
    assertThatThrownBy(() -> command(server, "SET", SHARD_HASH_TAG + "probe", ""))
        .hasMessageContaining("OOM");
  }

  private static List<String> keys(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      List<?> keys = (List<?>) Objects.requireNonNull(raw.command("KEYS", "*" + NAME + "*"));
      return keys.stream().map(String::valueOf).toList();
    }
  }

  /** Waits for a renewal sent after this call began, then releases the lease. */
  private static void assertRenewedAndReleased(Lease lease, List<RedisServer> servers) {
    long oldDeadlineNanos = System.nanoTime() + TTL.toNanos();
    await()
        .atMost(WAIT_TIMEOUT)
        .until(() ->
            !lease.isHeld() || System.nanoTime() + lease.remaining().toNanos() > oldDeadlineNanos);
    assertThat(lease.lossReason()).isEmpty();
    assertThat(lease.isHeld()).isTrue();
    servers.forEach(FullServerTest::assertFull);
    assertThat(servers).anyMatch(FullServerTest::hasLock);
    lease.close();
    await()
        .atMost(TTL.dividedBy(2))
        .until(() -> servers.stream().noneMatch(FullServerTest::hasLock));
  }

  private static boolean hasLock(RedisServer server) {
    return keys(server).stream().anyMatch(key -> key.equals(NAME) || key.endsWith(":l:" + NAME));
  }
}
