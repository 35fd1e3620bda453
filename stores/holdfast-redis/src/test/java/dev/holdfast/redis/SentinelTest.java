package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.lock;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.Ports;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Discovery of the primary through sentinels, and failover. */
@Tag("slow")
class SentinelTest {

  private static RedisSentinel group;

  @BeforeAll
  static void start() {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    // The sentinels' failure detection timeout must exceed both the pauses of a loaded machine and
    // the client's command timeout.
    group =
        RedisSentinel.builder()
            .sentinelPassword("s3ntinel")
            .downAfter(Duration.ofSeconds(3))
            .start();
  }

  @AfterAll
  static void stop() {
    if (group != null) {
      group.close();
    }
  }

  @BeforeEach
  void awaitHealthy() {
    group.awaitHealthy();
  }

  private static String uri() {
    return group.uri() + "?sentinelPassword=s3ntinel";
  }

  private static String uri(RedisServer sentinel) {
    return "redis-sentinel://%s:%d/%s".formatted(sentinel.host(), sentinel.port(), "main");
  }

  private static void awaitReplication(RedisServer primary) {
    try (RawRedis raw = primary.raw()) {
      raw.command("PING");
      assertThat(raw.command("WAIT", "2", "10000")).isEqualTo(2L);
    }
  }

  private static Event.Attached lastAttached(Peer peer) {
    return peer.log.events().stream()
        .filter(Event.Attached.class::isInstance)
        .map(Event.Attached.class::cast)
        .reduce((first, second) -> second)
        .orElseThrow();
  }

  private static void assertStoredOn(RedisServer primary, String name) {
    try (RawRedis raw = primary.raw()) {
      assertThat(raw.command("EXISTS", "{hf:0}:l:" + name)).isEqualTo(1L);
    }
  }

  @Test
  void failover_isFollowed_andLocksStayHeld() throws Exception {
    try (Peer peer = Peer.connect(uri(), "a")) {
      Granted granted = (Granted) peer.request(waitingRequest("r1", "orderly"));
      peer.log.setKnown(new Known(new RequestId("r1"), lock("orderly"), true));
      awaitReplication(group.primary());
      RedisServer next = group.failOver();
      peer.awaitEvents(Event.Attached.class, 1);
      assertThat(lastAttached(peer).processChanged()).isTrue();
      assertThat(lastAttached(peer).missing()).isEmpty();
      assertThat(peer.requestWithRetry(waitingRequest("r1", "orderly"))).isEqualTo(granted);
      assertStoredOn(next, "orderly");
      assertThat(peer.release("r1", "orderly").outcome()).isEqualTo(Outcome.RELEASED);
    }
  }

  @Test
  void killedPrimary_isReplacedByAReplica() throws Exception {
    try (Peer peer = Peer.connect(uri(), "a")) {
      Granted granted = (Granted) peer.request(waitingRequest("r1", "killed"));
      peer.log.setKnown(new Known(new RequestId("r1"), lock("killed"), true));
      RedisServer primary = group.primary();
      awaitReplication(primary);
      primary.kill();
      RedisServer next = group.awaitNewPrimary(primary);
      peer.awaitEvents(Event.Attached.class, 1);
      assertThat(lastAttached(peer).missing()).isEmpty();
      assertStoredOn(next, "killed");
      peer.release("r1", "killed");
      Granted later = (Granted) peer.requestWithRetry(waitingRequest("r2", "killed"));
      assertThat(later.grant().sequence()).isGreaterThan(granted.grant().sequence());
      peer.release("r2", "killed");
      primary.restartWithData();
    }
  }

  /** The connection stays open, so only the sentinels' notification reveals the failover. */
  @Test
  void primaryUnreachableOnlyForSentinels_isAbandoned() throws Exception {
    try (Peer peer = Peer.connect(uri(), "a")) {
      peer.request(waitingRequest("r1", "cut-off"));
      peer.log.setKnown(new Known(new RequestId("r1"), lock("cut-off"), true));
      RedisServer former = group.primary();
      awaitReplication(former);
      try (RawRedis raw = former.raw()) {
        raw.command("CONFIG", "SET", "requirepass", "not-for-sentinels");
        String clients = String.valueOf(raw.command("CLIENT", "LIST"));
        clients
            .lines()
            .filter(line -> line.contains("name=sentinel-"))
            .map(line -> line.replaceAll("^id=(\\d+) .*$", "$1"))
            .forEach(id -> raw.command("CLIENT", "KILL", "ID", id));
        RedisServer next = group.awaitNewPrimary(former);
        peer.awaitEvents(Event.Attached.class, 1);
        await().until(() -> !String.valueOf(raw.command("CLIENT", "LIST")).contains("holdfast:a"));
        assertStoredOn(next, "cut-off");
        assertThat(peer.release("r1", "cut-off").outcome()).isEqualTo(Outcome.RELEASED);
        raw.command("CONFIG", "SET", "requirepass", "");
      }
    }
  }

  @Test
  void frozenPrimary_clientSwitchesToThePromotedReplica() throws Exception {
    try (Peer peer = Peer.connect(uri(), "a")) {
      RedisServer primary = group.primary();
      primary.pause();
      try {
        assertThatThrownBy(() -> peer.request(waitingRequest("r1", "frozen")))
            .isInstanceOf(StoreUnavailableException.class);
        group.awaitNewPrimary(primary);
        assertThat(peer.requestWithRetry(waitingRequest("r1", "frozen")))
            .isInstanceOf(Granted.class);
      } finally {
        primary.resume();
      }
    }
  }

  @Test
  void unreachableOrFrozenSentinels_areSkipped() throws Exception {
    List<RedisServer> sentinels = group.sentinels();
    sentinels.get(0).pause();
    try (Peer peer = Peer.connect(uri(), "a")) {
      assertThat(peer.request(waitingRequest("r1", "frozen-sentinel"))).isInstanceOf(Granted.class);
      peer.release("r1", "frozen-sentinel");
    } finally {
      sentinels.get(0).resume();
    }
    String withDeadSentinel = uri().replace("/main", ",127.0.0.1:" + Ports.free() + "/main");
    try (Peer peer = Peer.connect(withDeadSentinel, "a")) {
      assertThat(peer.request(waitingRequest("r1", "dead-sentinel"))).isInstanceOf(Granted.class);
      peer.release("r1", "dead-sentinel");
    }
  }

  @Test
  void noSentinel_isUnavailable() {
    assertThatThrownBy(
            () -> Peer.connect("redis-sentinel://127.0.0.1:" + Ports.free() + "/main", "a"))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("connection refused");
  }

  @Test
  void unknownMaster_isRefused() {
    assertThatThrownBy(() -> Peer.connect(uri().replace("/main", "/other"), "a"))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("no sentinel knows a master named 'other'");
  }

  @Test
  void missingOrWrongSentinelPassword_isRefused() {
    for (String login :
        List.of("", "?sentinelPassword=wrong", "?sentinelUser=x&sentinelPassword=y")) {
      assertThatThrownBy(() -> Peer.connect(uri(group.sentinels().get(0)) + login, "a"))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("sentinelPassword")
          .hasMessageNotContaining("wrong password of")
          .satisfies(refused -> assertThat(refused.toString()).doesNotContain("=wrong"));
    }
  }

  @Test
  @Tag("full")
  void schemeThatDoesNotMatchTheServerMode_isRefused() {
    RedisServer server = group.servers().get(0);
    assertThatThrownBy(() -> Peer.connect(uri(server), "a"))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("make sure that they are sentinels");
    RedisServer sentinel = group.sentinels().get(0);
    assertThatThrownBy(() -> Peer.connect("redis://:s3ntinel@127.0.0.1:" + sentinel.port(), "a"))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("it runs as a sentinel")
        .hasMessageContaining("redis-sentinel://HOSTS/MASTER");
  }

  @Test
  void database_isSelected() throws Exception {
    try (Peer peer = Peer.connect(uri() + "&db=3", "a");
        RawRedis raw = group.primary().raw()) {
      peer.request(waitingRequest("r1", "in-three"));
      raw.command("SELECT", "3");
      assertThat(raw.command("EXISTS", "{hf:0}:l:in-three")).isEqualTo(1L);
      peer.release("r1", "in-three");
    }
  }

  @Test
  void closedClient_leavesNoConnectionBehind() throws Exception {
    Peer.connect(uri(), "leaver").close();
    for (RedisServer server : group.sentinels()) {
      await()
          .atMost(Duration.ofSeconds(10))
          .untilAsserted(() -> {
            try (RawRedis raw = server.raw()) {
              assertThat(String.valueOf(raw.command("CLIENT", "LIST")))
                  .doesNotContain("holdfast:leaver");
            }
          });
    }
  }

  @Test
  void lostConnections_areClosedOnce_andMessagesNameTheirServer() throws Exception {
    RedisServer primary = group.primary();
    String server = "Redis at " + primary.host() + ":" + primary.port();
    try (LogCapture driverLog = LogCapture.warningsOf("io.lettuce")) {
      try (Peer a = Peer.connect(uri(), "a")) {
        a.request(waitingRequest("r1", "closed-once"));
        for (RedisServer each : group.sentinels()) {
          try (RawRedis raw = each.raw()) {
            raw.command("CLIENT", "KILL", "TYPE", "pubsub");
          }
        }
        primary.pause();
        try {
          assertThatThrownBy(() -> a.request(waitingRequest("r2", "closed-once")))
              .isInstanceOf(StoreUnavailableException.class)
              .hasMessageStartingWith(server + " can't be reached: ");
        } finally {
          primary.resume();
        }
        assertThat(a.requestWithRetry(waitingRequest("r1", "closed-once")))
            .isInstanceOf(Granted.class);
        a.release("r1", "closed-once");
      }
      assertThat(driverLog.messages()).isEmpty();
    }
  }
}
