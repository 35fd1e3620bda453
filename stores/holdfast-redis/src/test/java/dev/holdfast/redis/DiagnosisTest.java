package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.SteppableClock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link LockClient#diagnose} on every Redis topology. */
@Tag("slow")
class DiagnosisTest {

  private static List<StoreFinding> diagnose(String uri) {
    try (LockClient client = TestClients.lenientBuilder(uri).lazyConnect(true).connect()) {
      List<StoreFinding> findings = client.diagnose();
      assertThat(findings)
          .filteredOn(it -> it.status() != Status.OK)
          .noneMatch(it -> it.consequence().isEmpty() || it.remedy().isEmpty());
      return findings;
    }
  }

  private static void assertCheck(List<StoreFinding> findings, String check, Status... expected) {
    assertThat(findings.stream().filter(it -> it.check().equals(check)).map(StoreFinding::status))
        .as("%s in %s", check, findings)
        .containsExactlyInAnyOrder(expected);
  }

  private static List<?> keys(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      // The test server begins with a roster.
      return ((List<?>) Objects.requireNonNull(raw.command("KEYS", "*")))
          .stream().filter(key -> !key.equals("{hf:0}:g")).toList();
    }
  }

  private static void enableEviction(RedisServer server, String policy) {
    TestClients.command(server, "CONFIG", "SET", "maxmemory", "1gb");
    TestClients.command(server, "CONFIG", "SET", "maxmemory-policy", policy);
  }

  private static RedisServer startDurableServer() {
    return RedisServer.builder().config("appendonly yes").config("appendfsync always").start();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "redis://%s",
        "redis://%s?protocol=resp2",
        "redis-plain://%s",
        "redis://%s?layout=redisson"
      })
  void safeServer_passesAllChecks_andIsLeftEmpty(String uri) {
    try (RedisServer server = startDurableServer()) {
      assertThat(diagnose(uri.formatted(TestClients.hostAndPort(server))))
          .allMatch(it -> it.status() == Status.OK)
          .extracting(StoreFinding::check)
          .filteredOn(check -> !check.equals("reclaim"))
          .containsExactlyInAnyOrder(
              "version",
              "eviction",
              "persistence",
              "replication",
              "clock",
              "latency",
              "notifications",
              "handoff");
      assertThat(keys(server)).isEmpty();
    }
  }

  @Test
  void serverThatHasJustStarted_passesAllChecks() {
    try (RedisServer server = RedisServer.builder().firstStart().start()) {
      assertThat(diagnose(server.uri())).allMatch(it -> it.status() == Status.OK);
    }
  }

  @Test
  void unusedShard_isLeftWithoutARoster() {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw()) {
      assertCheck(diagnose(server.uri()), "handoff", Status.OK);
      assertThat(raw.command("DBSIZE")).isEqualTo(0L);
    }
  }

  @Test
  void storeInUse_diagnosisKeepsItsExistingKeys() throws Exception {
    try (RedisServer server = RedisServer.start()) {
      try (LockClient client = TestClients.lenientBuilder(server.uri()).connect()) {
        TestClients.assertCanLock(client);
      }
      Set<?> before = Set.copyOf(keys(server));

      assertCheck(diagnose(server.uri()), "handoff", Status.OK);

      assertThat(Set.copyOf(keys(server))).isNotEmpty().isEqualTo(before);
    }
  }

  @Test
  void eviction_dependsOnTheLayout_andCannotBeSilenced() {
    try (RedisServer server = RedisServer.start()) {
      enableEviction(server, "volatile-lru");
      assertCheck(diagnose(server.uri()), "eviction", Status.OK);
      assertCheck(diagnose(server.uri() + "?layout=redisson"), "eviction", Status.UNSAFE);
      assertCheck(
          diagnose("redis-plain://" + TestClients.hostAndPort(server)), "eviction", Status.UNSAFE);
      enableEviction(server, "allkeys-lru");
      assertCheck(diagnose(server.uri() + "?eviction=ignore"), "eviction", Status.UNSAFE);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "maxmemory_policy,eviction",
    "aof_enabled,persistence",
    "connected_slaves,replication"
  })
  void fieldMissingFromInfo_isReportedAsUnknown(String field, String check) throws IOException {
    try (RedisServer server = startDurableServer();
        RewritingProxy proxy = RewritingProxy.hiding(server, field)) {
      assertCheck(diagnose("redis://" + proxy.address() + "?longestTtl=0s"), check, Status.UNKNOWN);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "-config,persistence,UNKNOWN",
    "-pubsub,notifications,WARNING",
    "-zadd,handoff,FAILED",
    "-subscribe,notifications,FAILED",
    "-info,connection,FAILED"
  })
  void missingPermission_isReported(String rule, String check, Status expected) {
    try (RedisServer server = startDurableServer()) {
      TestClients.command(
          server,
          "ACL",
          "SETUSER",
          "app",
          "on",
          ">pw",
          "~{hf:*}:*",
          "resetchannels",
          "&{hf:*}:*",
          "+@all",
          rule);

      String uri = "redis://app:pw@" + TestClients.hostAndPort(server) + "?longestTtl=0s";
      assertCheck(diagnose(uri), check, expected);
      assertThat(keys(server)).isEmpty();
    }
  }

  @Test
  void undeliveredMessages_failTheHandoff() throws IOException {
    try (RedisServer server = RedisServer.start();
        RewritingProxy proxy =
            new RewritingProxy(
                server, reply -> reply.startsWith(">3\r\n$7\r\nmessage") ? "" : reply);
        LockClient client =
            LockClient.builder("redis://" + proxy.address() + "?connectTimeout=30s")
                .lazyConnect(true)
                .connect()) {
      assertThat(client.diagnose())
          .filteredOn(it -> it.status() == Status.FAILED)
          .extracting(StoreFinding::detail)
          .containsExactly(
              "a published message did not arrive",
              "the waiter was not notified within 2s of the release");
      assertThat(keys(server)).isEmpty();
    }
  }

  @Test
  void clockOffsetAndLatency_areWarnings() {
    SteppableClock.assumeAvailable();
    try (RedisServer server = RedisServer.builder().steppableClock().start();
        TcpProxy proxy = TcpProxy.to(server.host(), server.port())) {
      server.stepClock(Duration.ofMinutes(5));
      for (Direction direction : Direction.values()) {
        proxy.delay(direction, Duration.ofMillis(30));
      }

      List<StoreFinding> findings =
          diagnose("redis://" + proxy.host() + ":" + proxy.port() + "?ttl=500ms");

      assertCheck(findings, "clock", Status.WARNING);
      assertCheck(findings, "latency", Status.WARNING);
    }
  }

  @Test
  void serverThatDropsAHeldLock_isUnsafe() throws IOException {
    try (RedisServer server = RedisServer.start();
        RewritingProxy proxy =
            new RewritingProxy(
                server,
                reply -> {
                  if (reply.contains("granted ")) {
                    TestClients.command(server, "FLUSHALL");
                  }
                  return reply;
                })) {
      assertCheck(diagnose("redis-plain://" + proxy.address()), "handoff", Status.UNSAFE);
    }
  }

  @Test
  @Tag("full")
  void runningPause_isReportedWithWhomItAwaits() {
    try (RedisServer server = RedisServer.builder().firstStart().start()) {
      List<StoreFinding> first = diagnose(server.uri() + "?longestTtl=10m&local=false");
      assertCheck(first, "persistence", Status.OK);
      assertCheck(first, "reclaim", Status.OK);
      assertCheck(first, "handoff", Status.WARNING);

      assertThat(diagnose(server.uri()))
          .filteredOn(it -> it.check().equals("grace"))
          .singleElement()
          .extracting(StoreFinding::detail)
          .asString()
          .matches("the pause ends in \\d+s at the latest, and awaits any clients from .*");
    }
  }

  @Test
  void withoutThePause_itIsSuggested() {
    try (RedisServer server = RedisServer.start()) {
      assertThat(diagnose(server.uri() + "?longestTtl=0s"))
          .filteredOn(it -> it.check().equals("persistence"))
          .singleElement()
          .matches(it -> it.remedy().startsWith("Remove longestTtl=0s"));
    }
  }

  /** Runs only the store's own checks, which open no session and so begin no pause. */
  static List<StoreFinding> checkSettings(String uri) throws Exception {
    TimerThread timer = new TimerThread("doctor");
    StoreContext context = new StoreContext("doctor", "host", 1, new SystemTime(), timer);
    LockStore store = new RedisStoreProvider().create(StoreAddress.parse(uri), context);
    try {
      return Peer.get(store.diagnose(Duration.ofSeconds(10)));
    } finally {
      Peer.get(store.close());
      timer.close();
    }
  }

  @Test
  void underSentinel_onlyAShortBacklogIsAProblem() throws Exception {
    try (RedisSentinel group = RedisSentinel.builder().start()) {
      assertCheck(checkSettings(group.uri()), "reclaim", Status.WARNING);
      assertCheck(checkSettings(group.uri()), "failover");
      TestClients.command(group.primary(), "CONFIG", "SET", "repl-backlog-ttl", "29");
      assertCheck(checkSettings(group.uri()), "failover", Status.WARNING);
      for (String seconds : List.of("0", "30")) {
        TestClients.command(group.primary(), "CONFIG", "SET", "repl-backlog-ttl", seconds);
        assertCheck(checkSettings(group.uri()), "failover");
      }
      assertCheck(checkSettings(group.primary().uri()), "failover", Status.UNKNOWN);
    }
  }

  @Test
  @Tag("full")
  void cluster_needsAShortNodeTimeout() throws Exception {
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start()) {
      List<String> timeouts = List.of("2000", "3000", "15000");
      for (int i = 0; i < timeouts.size(); i++) {
        TestClients.command(
            cluster.servers().get(i), "CONFIG", "SET", "cluster-node-timeout", timeouts.get(i));
        // Without a replica to promote, this causes no warning.
        TestClients.command(cluster.servers().get(i), "CONFIG", "SET", "repl-backlog-ttl", "1");
      }
      assertCheck(checkSettings(cluster.uri()), "failover", Status.OK, Status.OK, Status.UNSAFE);
    }
  }

  @Test
  void redlock_checksEveryNode() {
    try (RedisServer a = startDurableServer();
        RedisServer b = RedisServer.builder().config("appendonly no").start();
        RedisServer c = RedisServer.start()) {
      String uri =
          "redlock://"
              + TestClients.hostAndPort(a)
              + ","
              + TestClients.hostAndPort(b)
              + ","
              + TestClients.hostAndPort(c);
      c.kill();

      List<StoreFinding> findings = diagnose(uri);

      assertCheck(findings, "persistence", Status.OK, Status.UNSAFE);
      assertCheck(findings, "connection", Status.FAILED);
      assertCheck(findings, "quorum", Status.WARNING);
      assertCheck(findings, "handoff", Status.OK);
      assertCheck(diagnose(uri + "?longestTtl=1h"), "quorum", Status.FAILED);
      assertThat(List.of(a, b)).allSatisfy(node -> assertThat(keys(node)).isEmpty());
    }
  }

  @ParameterizedTest
  @CsvSource({"EMBEDDED_6_2,native", "DISTRIBUTION,redisson"})
  void cluster_checksEveryPrimary(RedisVersion version, String layout) {
    try (RedisCluster cluster =
        RedisCluster.builder()
            .servers(each -> each.version(version.assumeAvailable()))
            .replicas(0)
            .start()) {
      enableEviction(cluster.primaries().get(2), "allkeys-lru");

      List<StoreFinding> findings =
          diagnose(cluster.uri() + "?eviction=ignore&longestTtl=0s&layout=" + layout);

      assertCheck(findings, "eviction", Status.OK, Status.OK, Status.UNSAFE);
      assertCheck(findings, "notifications", Status.OK, Status.OK, Status.OK);
      assertCheck(findings, "handoff", Status.OK);
      assertThat(cluster.primaries()).allSatisfy(primary -> assertThat(keys(primary)).isEmpty());
    }
  }

  @Test
  void sentinel_checksReplicasAndSentinels() {
    try (RedisSentinel group = RedisSentinel.builder().downAfter(Duration.ofSeconds(30)).start()) {
      RedisServer primary = group.primary();
      enableEviction(group.replicas().get(0), "allkeys-lru");
      group.sentinels().get(2).kill();

      List<StoreFinding> findings = diagnose(group.uri() + "?longestTtl=0s");
      List<StoreFinding> findingsWithMinReplicas =
          diagnose(group.uri() + "?longestTtl=0s&minReplicas=1&minReplicasTimeout=10s");

      assertCheck(findings, "eviction", Status.OK, Status.OK, Status.UNSAFE);
      assertCheck(findings, "sentinel", Status.OK, Status.OK, Status.WARNING);
      assertCheck(findings, "replication", Status.WARNING);
      assertCheck(findingsWithMinReplicas, "replication", Status.OK);
      assertCheck(findingsWithMinReplicas, "handoff", Status.OK);
      assertThat(keys(primary)).isEmpty();
    }
  }
}
