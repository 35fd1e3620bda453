package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.fairRequest;
import static dev.holdfast.redis.Peer.get;
import static dev.holdfast.redis.Peer.lock;
import static dev.holdfast.redis.Peer.tryOnceRequest;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockView;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Session recovery when the server process changes, with all, some or none of its data. The client
 * opens a new session and moves to it the requests that it still tracks (set here with {@code
 * setKnown}); untracked requests are released. Reclaiming is off; {@link RestartTest} covers it.
 */
class FailoverRecoveryTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private RedisServer server;
  private TcpProxy proxy;
  private Peer peer;

  @BeforeEach
  void connect() throws Exception {
    server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
    proxy = TcpProxy.to(server.host(), server.port());
    String options = Peer.LONG_TIMEOUT + "&longestTtl=0s";
    peer = Peer.connect("redis://127.0.0.1:" + proxy.port() + options, "a");
  }

  @AfterEach
  void close() throws Exception {
    if (peer != null) {
      peer.close();
    }
    proxy.close();
    server.close();
  }

  private static Known heldRequest(String id, String name) {
    return new Known(new RequestId(id), lock(name), true);
  }

  private static Known queuedRequest(String id, String name) {
    return new Known(new RequestId(id), lock(name), false);
  }

  private Event.Attached lastAttached() {
    return peer.log.events().stream()
        .filter(Event.Attached.class::isInstance)
        .map(Event.Attached.class::cast)
        .reduce((first, second) -> second)
        .orElseThrow();
  }

  @Test
  void restartWithData_trackedRequestsMoveToANewSession() throws Exception {
    String oldSession = peer.session().id();
    Granted granted = (Granted) peer.request(waitingRequest("r1", "n"));
    try (Peer other = Peer.connect(server.uri(), "b")) {
      other.request(waitingRequest("r2", "m"));
      peer.request(fairRequest("r3", "m"));
      peer.log.setKnown(heldRequest("r1", "n"), queuedRequest("r3", "m"));
      other.log.setKnown(heldRequest("r2", "m"));
      server.restartWithData();
      peer.awaitEvents(Event.Attached.class, 1);
      other.awaitEvents(Event.Attached.class, 1);
      assertThat(lastAttached().processChanged()).isTrue();
      assertThat(lastAttached().missing()).isEmpty();
      assertThat(peer.session().id()).isNotEqualTo(oldSession);
      assertThat(peer.request(waitingRequest("r1", "n"))).isEqualTo(granted);
      assertThat(((Queued) peer.request(fairRequest("r3", "m"))).place()).isEqualTo(1);
      other.release("r2", "m");
      peer.awaitEvents(Event.Granted.class, 1);
    }
    try (RawRedis raw = server.raw()) {
      assertThat(raw.command("HGET", "{hf:0}:s", oldSession)).isNull();
      assertThat(raw.command("HGET", "{hf:0}:i", oldSession)).isNull();
    }
  }

  @Test
  void grantMessageOfTheOldServer_thatIsDelayedPastARecovery_isDropped() throws Exception {
    RedisSession session = (RedisSession) peer.session();
    String oldChannel = "{hf:0}:c:" + session.id();
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);

    session.messages(oldChannel).dispatch("grant late 0000000000000007 alone {hf:0}:l:n");
    session
        .messages("{hf:0}:c:" + session.id())
        .dispatch("grant current 0000000000000008 alone {hf:0}:l:n");

    peer.awaitEvents(Event.Granted.class, 1);
    assertThat(peer.log.events())
        .filteredOn(Event.Granted.class::isInstance)
        .singleElement()
        .asString()
        .contains("current");
  }

  @Test
  void restartWithData_untrackedRequestsAreReleased() throws Exception {
    peer.request(waitingRequest("forgotten", "n"));
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(peer.request(tryOnceRequest("r2", "n"))).isInstanceOf(Granted.class);
  }

  @Test
  void restartWithoutData_heldLocksAreReportedMissing_andSequencesIncrease() throws Exception {
    Granted before = (Granted) peer.request(waitingRequest("r1", "n"));
    peer.log.setKnown(heldRequest("r1", "n"), queuedRequest("r2", "m"));
    server.restartWithoutData();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().processChanged()).isTrue();
    assertThat(lastAttached().missing()).containsExactly(new RequestId("r1"));
    assertThat(peer.log.count(Event.Gone.class)).isZero();
    Granted after = (Granted) peer.request(waitingRequest("r3", "n"));
    assertThat(after.grant().sequence()).isGreaterThan(before.grant().sequence());
  }

  @Test
  void dataOlderThanTheGrant_requestIsReportedMissingAndDequeued() throws Exception {
    peer.request(waitingRequest("r1", "n"));
    peer.request(waitingRequest("r2", "n"));
    peer.log.setKnown(heldRequest("r2", "n"));
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().missing()).containsExactly(new RequestId("r2"));
    await().untilAsserted(() -> assertThat(get(peer.store().inspect(lock("n"))).queue()).isEmpty());
    assertThat(peer.request(tryOnceRequest("r3", "n"))).isInstanceOf(Granted.class);
  }

  @Test
  void restartWithData_trackedSharedHoldersMove_andUntrackedAreReleased() throws Exception {
    ResourceId permits = new ResourceId(ResourceKind.SEMAPHORE, "n");
    RequestId set = new RequestId("set");
    get(peer.session().changePermits(new PermitsChange(set, permits, Action.SET, 5)));
    Granted reader = (Granted) peer.request(unitsRequest("r1", lock("n"), 1));
    peer.request(unitsRequest("r2", lock("n"), 1));
    peer.request(unitsRequest("p1", permits, 2));
    peer.request(unitsRequest("p2", permits, 3));
    peer.log.setKnown(heldRequest("r1", "n"), new Known(new RequestId("p1"), permits, true));
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().missing()).isEmpty();
    assertThat(peer.request(unitsRequest("r1", lock("n"), 1))).isEqualTo(reader);
    assertThat(get(peer.store().inspect(lock("n"))).holders()).hasSize(1);
    assertThat(get(peer.store().permits(permits))).contains(new Permits(5, 3));
  }

  @Test
  void dataOlderThanAPartialRelease_releaseIsRepeated() throws Exception {
    peer.request(waitingRequest("r1", "n"));
    peer.log.setKnown(new Known(new RequestId("r1"), lock("n"), true, 1));
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().missing()).isEmpty();
    assertThat(get(peer.store().inspect(lock("n"))).holders())
        .extracting(LockView.Holder::units)
        .containsExactly(1);
  }

  private static Request unitsRequest(String id, ResourceId resource, int units) {
    return new Request(
        new RequestId(id), resource, units, true, false, Optional.empty(), "main", "");
  }

  @Test
  void sessionThatEndedBeforeTheReconnect_isStillReplaced() throws Exception {
    peer.request(waitingRequest("r1", "n"));
    peer.log.setKnown(heldRequest("r1", "n"));
    proxy.refuse();
    proxy.cut();
    peer.awaitEvents(Event.Detached.class, 1);
    server.restartWithData();
    try (RawRedis raw = server.raw()) {
      raw.command("HDEL", "{hf:0}:s", peer.session().id());
    }
    proxy.restore();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().missing()).isEmpty();
    assertThat(peer.request(waitingRequest("r1", "n"))).isInstanceOf(Granted.class);
  }

  @Test
  void flushAll_onTheSameProcess_endsTheSession_andSequencesIncrease() throws Exception {
    Granted before = (Granted) peer.request(waitingRequest("r1", "n"));
    try (RawRedis raw = server.raw()) {
      raw.command("FLUSHALL");
      raw.command("HSET", "{hf:0}:s", "#", "0000000000000001");
    }
    assertThat(get(peer.session().renew()).name()).isEqualTo("GONE");
    peer.awaitEvents(Event.Gone.class, 1);
    get(peer.store().openSession(0, Peer.TTL, peer.log));
    try (RawRedis raw = server.raw()) {
      assertThat(Long.parseLong(String.valueOf(raw.command("HGET", "{hf:0}:s", "#"))))
          .isEqualTo(before.grant().sequence());
    }
  }

  @Test
  @Tag("slow")
  void interruptedRecovery_restarts_andLosesNoLock() throws Exception {
    List<Known> tracked = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      peer.request(waitingRequest("held-" + i, "n" + i));
      tracked.add(heldRequest("held-" + i, "n" + i));
    }
    peer.log.setKnown(tracked.toArray(Known[]::new));
    for (int nth : List.of(1, 2, 5, 20, 21, 22)) {
      long attachments = peer.log.count(Event.Attached.class);
      FaultTrap disconnect =
          proxy.cutAfter(new MessageMatcher(nth, request -> request.contains("EVALSHA"), "call"));
      server.restartWithData();
      disconnect.awaitTriggered(TIMEOUT);
      peer.awaitEvents(Event.Attached.class, attachments + 1);
      assertThat(lastAttached().processChanged()).isTrue();
      assertThat(lastAttached().missing()).as("after disconnect " + nth).isEmpty();
    }
    for (int i = 0; i < 20; i++) {
      assertThat(peer.request(waitingRequest("held-" + i, "n" + i))).isInstanceOf(Granted.class);
    }
    try (Peer other = Peer.connect(server.uri(), "b")) {
      for (int i = 0; i < 20; i++) {
        assertThat(other.request(tryOnceRequest("other", "n" + i))).isEqualTo(new Refused());
      }
    }
    try (RawRedis raw = server.raw()) {
      Set<String> fields = Set.of("#", peer.session().id());
      List<String> live = new ArrayList<>();
      for (Object field : (List<?>) raw.command("HKEYS", "{hf:0}:s")) {
        live.add(field.toString());
      }
      assertThat(live).contains(fields.toArray(String[]::new));
    }
  }

  @Test
  void pendingRevocation_isDeliveredToTheNewSession() throws Exception {
    Granted granted = (Granted) peer.request(waitingRequest("r1", "n"));
    peer.log.setKnown(heldRequest("r1", "n"));
    try (Peer operator = Peer.connect(server.uri(), "b")) {
      get(
          operator
              .store()
              .revoke(lock("n"), granted.grant().sequence(), OptionalLong.empty(), false));
    }
    peer.awaitEvents(Event.Revoked.class, 1);
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    get(peer.session().renew());
    peer.awaitEvents(Event.Revoked.class, 2);
    get(peer.session().acknowledge(new RequestId("r1")));
    get(peer.session().renew());
    assertThat(peer.log.count(Event.Revoked.class)).isEqualTo(2);
  }

  @Test
  void delayedCommandOfAnEarlierRecoveryAttempt_hasNoEffect() throws Exception {
    Granted granted = (Granted) peer.request(waitingRequest("req-1", "n"));
    peer.log.setKnown(heldRequest("req-1", "n"));
    HeldRequest late = proxy.hold(MessageMatcher.containing("req-1"));
    server.restartWithData();
    late.awaitIntercepted(TIMEOUT);
    proxy.cut();
    peer.awaitEvents(Event.Attached.class, 1);
    String session = peer.session().id();
    long before = evalshaCalls();
    late.release();
    await().until(() -> evalshaCalls() > before);
    try (RawRedis raw = server.raw()) {
      assertThat(String.valueOf(raw.command("GET", "{hf:0}:l:n"))).contains(" " + session + " ");
    }
    assertThat(peer.request(waitingRequest("req-1", "n"))).isEqualTo(granted);
  }

  private long evalshaCalls() {
    try (RawRedis raw = server.raw()) {
      return raw.commandStats().getOrDefault("evalsha", 0L);
    }
  }

  @Test
  void manyHeldLocks_areMovedInChunks() throws Exception {
    List<Known> tracked = new ArrayList<>();
    for (int i = 0; i < 1_234; i++) {
      tracked.add(heldRequest("held-" + i, "n" + i));
    }
    for (Known request : tracked) {
      peer.session().request(waitingRequest(request.id().value(), request.resource().name()));
    }
    peer.request(waitingRequest("last", "last"));
    peer.log.setKnown(tracked.toArray(Known[]::new));
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().missing()).isEmpty();
    assertThat(peer.request(waitingRequest("held-1233", "n1233"))).isInstanceOf(Granted.class);
  }

  @Test
  void scriptsAreLoadedIntoTheNewProcess() throws Exception {
    server.restartWithData();
    peer.awaitEvents(Event.Attached.class, 1);
    try (RawRedis raw = server.raw()) {
      for (Script script : Script.NATIVE) {
        assertThat(raw.command("SCRIPT", "EXISTS", script.digest())).isEqualTo(List.of(1L));
      }
      raw.command("SCRIPT", "FLUSH");
    }
    long evalCallsBefore = proxy.requests("EVAL");
    assertThat(peer.request(waitingRequest("r1", "n"))).isInstanceOf(Granted.class);
    assertThat(proxy.requests("EVAL")).isEqualTo(evalCallsBefore + 1);
  }

  @Test
  void replyLostDuringRecovery_losesNoLock() throws Exception {
    peer.request(waitingRequest("req-1", "n"));
    peer.log.setKnown(heldRequest("req-1", "n"));
    FaultTrap lost = proxy.dropReply(MessageMatcher.containing("req-1"), AfterDrop.CUT);
    server.restartWithData();
    lost.awaitTriggered(TIMEOUT);
    peer.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached().missing()).isEmpty();
    assertThat(peer.request(waitingRequest("req-1", "n"))).isInstanceOf(Granted.class);
  }
}
