package dev.holdfast.redis;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.Stores;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisErrorException;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client follows what real sentinels announce, even while the former primary still answers. */
class SentinelAnnouncementsTest {

  /** After a stall of 2 s, a sentinel suspends its failover for 30 s (TILT mode). */
  private static final Duration WAIT = ofMinutes(1);

  private static RedisSentinel group;
  @AutoClose private static RedisServer former;
  @AutoClose private static RedisServer promoted;

  private final String name = "primary-" + UUID.randomUUID();

  @BeforeAll
  static void start() {
    group = RedisSentinel.builder().downAfter(ofMinutes(5)).start();
    former = RedisServer.start();
    promoted = RedisServer.start();
    // No sentinel may turn it into a replica.
    command(former, "ACL", "SETUSER", "default", "-slaveof");
  }

  /** Runs before the other servers close, so that no sentinel monitors a freed port. */
  @AfterAll
  static void stopSentinels() {
    if (group != null) {
      group.close();
    }
  }

  @Test
  void switchOfThePrimary_revealsAGrantThatTheNewOneLacks() throws Exception {
    RedisServer sentinel = monitorFormerPrimary(1);
    try (Peer peer = Peer.connect(uri(name, sentinel.port()), "a")) {
      peer.request(Peer.tryOnceRequest("r", name));
      peer.log.setKnown(new Known(new RequestId("r"), Peer.lock(name), true));
      announcePromotion(sentinel);
      peer.awaitEvents(Event.Missing.class, 1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sentinelsDisagree_theHigherEpochWins(boolean outdatedAnswersFirst) throws Exception {
    RedisServer fast = monitorFormerPrimary(1);
    RedisServer slow = monitorFormerPrimary(2);
    announcePromotion(outdatedAnswersFirst ? slow : fast);
    try (TcpProxy proxy = TcpProxy.to(slow.host(), slow.port())) {
      proxy.delay(Direction.TO_SERVER, ofMillis(20));
      try (Peer peer = Peer.connect(uri(name, fast.port(), proxy.port()), "a")) {
        peer.request(Peer.tryOnceRequest("r", name));
        assertThat(command(promoted, "EXISTS", "{hf:0}:l:" + name)).isEqualTo(1L);
      }
    }
  }

  /** The clients' time is virtual, so their limit on holding calls back never passes. */
  @Test
  void plannedFailover_holdsCallsBack_andFailsThemAtThePromotion() throws Exception {
    RedisServer sentinel = group.sentinels().get(0);
    List<RedisServer> replicas = group.replicas();
    String oldPort = primaryPort(sentinel);
    // Otherwise the sentinel aborts unless it sees the promotion within 2 s.
    command(sentinel, "SENTINEL", "SET", RedisSentinel.MASTER, "failover-timeout", "300000");
    // The sentinel can neither promote a replica nor finish its failover.
    for (RedisServer replica : replicas) {
      command(replica, "ACL", "SETUSER", "default", "-slaveof");
    }
    VirtualTime time = new VirtualTime();
    StoreContext context = new StoreContext("a", "host", 42, time, time);
    LockStore early = Stores.create(uri(RedisSentinel.MASTER, sentinel.port()), context);
    LockStore late = Stores.create(uri(RedisSentinel.MASTER, sentinel.port()), context);
    try {
      StoreSession session = Peer.get(early.openSession(0, Peer.TTL, new SessionLog()));
      // The sentinel refuses until it has inspected a replica.
      await()
          .atMost(WAIT)
          .ignoreException(RedisErrorException.class)
          .until(
              () -> "OK".equals(command(sentinel, "SENTINEL", "FAILOVER", RedisSentinel.MASTER)));
      await().atMost(WAIT).until(early::isSwitchingServers);
      var request = session.request(Peer.tryOnceRequest("r", name)).toCompletableFuture();
      Peer.get(late.connect());
      var opening = late.openSession(0, Peer.TTL, new SessionLog()).toCompletableFuture();

      RedisServer chosen =
          await()
              .atMost(WAIT)
              .until(
                  () ->
                      replicas.stream()
                          .filter(it -> !List.of().equals(command(it, "ACL", "LOG")))
                          .findAny(),
                  Optional::isPresent)
              .orElseThrow();
      command(chosen, "REPLICAOF", "NO", "ONE");
      await().atMost(WAIT).until(() -> !primaryPort(sentinel).equals(oldPort));
      await()
          .atMost(WAIT)
          .until(() -> {
            if (time.elapsedNanos() < ofSeconds(4).toNanos()) {
              time.advance(ofMillis(100));
            }
            return request.isDone() && opening.isDone();
          });
      assertThat(request).isCompletedExceptionally();
      assertThat(opening).isCompletedExceptionally();
    } finally {
      Peer.get(early.close());
      Peer.get(late.close());
    }
  }

  private static String primaryPort(RedisServer sentinel) {
    Object address = command(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", RedisSentinel.MASTER);
    return (String) ((List<?>) address).get(1);
  }

  private RedisServer monitorFormerPrimary(int index) {
    RedisServer sentinel = group.sentinels().get(index);
    command(sentinel, "SENTINEL", "MONITOR", name, former.host(), "" + former.port(), "2");
    return sentinel;
  }

  /** Sends the message by which the leader of a failover informs the other sentinels. */
  private void announcePromotion(RedisServer sentinel) {
    RedisServer leader = group.sentinels().get(0);
    String hello =
        "%s,%d,%s,1,%s,%s,%d,1"
            .formatted(
                leader.host(),
                leader.port(),
                command(leader, "SENTINEL", "MYID"),
                name,
                promoted.host(),
                promoted.port());
    command(sentinel, "PUBLISH", "__sentinel__:hello", hello);
  }

  private static String uri(String primary, int... ports) {
    return IntStream.of(ports)
        .mapToObj(port -> former.host() + ":" + port)
        .collect(Collectors.joining(",", "redis-sentinel://", "/" + primary + Peer.LONG_TIMEOUT));
  }

  private static Object command(RedisServer server, String... words) {
    try (RawRedis raw = server.raw()) {
      return raw.command(words);
    }
  }
}
