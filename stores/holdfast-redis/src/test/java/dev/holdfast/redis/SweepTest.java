package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.redis.admin.ShardSweeper;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Clients remove the keys of dead sessions in the background (the sweep), even for lock names that
 * they never use.
 */
class SweepTest {

  private static final String SESSION_TABLE = "{hf:0}:s";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /**
   * The keys that a sweep must keep: a latch that has not reached zero, and a semaphore's permit
   * count.
   */
  private static final List<String> PERMANENT = List.of("d:open", "m:permits");

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void shortLivedClients_withTheDocumentedAcl_eachRemoveSomeDeadKeys(RedisVersion version)
      throws Exception {
    try (RedisServer server =
            RedisServer.builder()
                .version(version.assumeAvailable())
                .user("holdfast", RefusalTest.minimalAcl())
                .start();
        RawRedis raw = server.raw()) {
      String uri =
          "redis://holdfast:s3cret@" + server.host() + ":" + server.port() + Peer.LONG_TIMEOUT;
      simulateCrashedClient(uri, raw, SESSION_TABLE, 80);
      for (int run = 0; run < 2; run++) {
        try (LockClient client = LockClient.connect(uri)) {
          client.lock("job").run(TIMEOUT, lease -> {});
        }
      }
      assertThat(keys(raw)).isEqualTo(PERMANENT);
      assertThat(raw.command("HKEYS", SESSION_TABLE)).isEqualTo(List.of("#"));
      assertThat((List<?>) raw.command("ACL", "LOG")).isEmpty();
    }
  }

  @Test
  void longLivedClient_sweepsAfterAMinute_andKeepsHeldLocks() throws Exception {
    VirtualTime time = new VirtualTime();
    try (RedisServer server = RedisServer.start(RedisVersion.EMBEDDED_6_2.assumeAvailable());
        RawRedis raw = server.raw();
        Peer peer = Peer.connect(server.uri() + "?timeout=5m", "a", Duration.ofHours(1), time)) {
      peer.request(Peer.tryOnceRequest("mine", "held"));
      simulateCrashedClient(server.uri() + Peer.LONG_TIMEOUT, raw, SESSION_TABLE, 200);
      time.advance(Duration.ofMinutes(1));
      Peer.get(peer.session().renew());
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> assertThat(keys(raw)).containsExactly("d:open", "l:held", "m:permits"));
    }
  }

  @Test
  @Tag("slow")
  void shardOfACluster_isSwept() throws Exception {
    String sessionTable = ShardKeys.inCluster("hf", 0).sessions();
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start();
        RawRedis raw = cluster.primaryOf(sessionTable).orElseThrow().raw()) {
      simulateCrashedClient(cluster.uri() + Peer.LONG_TIMEOUT, raw, sessionTable, 80);
      try (Peer peer = Peer.connect(cluster.uri() + Peer.LONG_TIMEOUT, "a")) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(keys(raw)).isEqualTo(PERMANENT));
        assertThat(peer.log.events()).isEmpty();
      }
    }
  }

  @Test
  void foreignDataUnderOneName_isLogged_andTheOtherNamesAreSwept() throws Exception {
    try (LogCapture log = LogCapture.warningsOf(ShardSweeper.class.getName());
        RedisServer server = RedisServer.start(RedisVersion.EMBEDDED_6_2.assumeAvailable());
        RawRedis raw = server.raw()) {
      simulateCrashedClient(server.uri() + Peer.LONG_TIMEOUT, raw, SESSION_TABLE, 1);
      raw.command("LPUSH", "{hf:0}:w:one", "foreign");
      try (Peer peer = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "a")) {
        await().atMost(TIMEOUT).until(() -> !log.messages().isEmpty());
        assertThat(log.messages()).singleElement().asString().contains("WRONGTYPE", "w:one");
        assertThat(keys(raw)).containsExactly("d:open", "l:one", "m:permits", "w:one");
        assertThat(peer.log.events()).isEmpty();
      }
    }
  }

  /** Leaves every kind of key behind, like a client that was killed long ago. */
  private static void simulateCrashedClient(
      String uri, RawRedis raw, String sessionTable, int mutexes) throws Exception {
    try (Peer peer = Peer.connect(uri, "killed")) {
      StoreSession session = peer.session();
      RequestId id = new RequestId("r");
      for (int i = 0; i < mutexes; i++) {
        peer.request(Peer.tryOnceRequest("r" + i, "größe {" + i + "}"));
      }
      Peer.get(
          session.requestTogether(
              List.of(Peer.tryOnceRequest("a", "one"), Peer.tryOnceRequest("b", "two")), true));
      ResourceId permits = new ResourceId(ResourceKind.SEMAPHORE, "permits");
      Peer.get(
          session.changePermits(
              new PermitsChange(id, permits, PermitsChange.Action.SET, 1, Duration.ZERO)));
      peer.request(oneUnit("holder", permits));
      peer.request(oneUnit("waiter", permits));
      peer.request(oneUnit("reader", Peer.lock("read")));
      peer.request(Peer.waitingRequest("writer", "read"));
      ResourceId open = new ResourceId(ResourceKind.LATCH, "open");
      Peer.get(session.latch(new LatchRequest.SetCount(id, open, 0, 1)));
      Peer.get(session.latch(new LatchRequest.Await(id, open)));
      Peer.get(
          session.latch(
              new LatchRequest.SetCount(id, new ResourceId(ResourceKind.LATCH, "ended"), 0, 0)));
      raw.command("HSET", sessionTable, session.id(), "1000000000000 0000030000 1");
    }
    List<?> fields = (List<?>) raw.command("HGETALL", sessionTable);
    for (int i = 0; i < fields.size(); i += 2) {
      String field = fields.get(i).toString();
      if (field.startsWith("{")) {
        raw.command("HSET", sessionTable, field, "910" + fields.get(i + 1).toString().substring(3));
      }
    }
  }

  private static Request oneUnit(String id, ResourceId resource) {
    return new Request(new RequestId(id), resource, 1, true, false, Optional.empty(), "main", "");
  }

  /** Returns the per-resource keys, without the shard's hash tag. */
  private static List<String> keys(RawRedis raw) {
    return ((List<?>) raw.command("KEYS", "*"))
        .stream()
            .map(key -> key.toString().split("}:", 2)[1])
            .filter(key -> key.contains(":"))
            .sorted()
            .toList();
  }
}
