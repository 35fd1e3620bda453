package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.tryOnceRequest;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The number of Redis commands per operation, also under high concurrency. */
@ParameterizedClass
@EnumSource(RedisVersion.class)
@Tag("slow")
class CommandCountTest {

  @Parameter RedisVersion version;

  private RedisServer server;
  private RawRedis raw;
  private Peer a;
  private Peer b;

  @BeforeEach
  void connect() throws Exception {
    server = RedisServer.start(version.assumeAvailable());
    raw = server.raw();
    // These tests count commands and must not time out on a loaded machine.
    String uri = server.uri() + "?timeout=1m";
    a = Peer.connect(uri + "&longestTtl=30s", "a", Duration.ofMinutes(30));
    b = Peer.connect(uri + "&longestTtl=30s", "b", Duration.ofMinutes(30));
    // Each client joins the common channel after its first session has opened.
    await()
        .until(() ->
            raw.command("PUBSUB", "NUMSUB", "{hf:0}:c:db0").equals(List.of("{hf:0}:c:db0", 2L)));
    raw.resetStats();
  }

  @AfterEach
  void close() throws Exception {
    b.close();
    a.close();
    raw.close();
    server.close();
  }

  /** Returns and resets the command counts, omitting the test's own commands. */
  private Map<String, Long> drainCommandCounts() {
    Map<String, Long> calls = new HashMap<>(raw.commandStats());
    raw.resetStats();
    calls.keySet().removeIf(name -> name.startsWith("config") || name.equals("info"));
    return calls;
  }

  @Test
  void uncontendedAcquireAndRelease_useTwoScriptCalls_thatRunEightCommands() throws Exception {
    a.request(waitingRequest("r1", "n"));
    a.release("r1", "n");
    assertThat(drainCommandCounts())
        .isEqualTo(
            Map.of(
                "evalsha", 2L, "time", 1L, "hdel", 1L, "hmget", 1L, "set", 1L, "hset", 1L, "hget",
                1L, "get", 1L, "del", 1L));
  }

  @Test
  void contended_oneCommandToQueue_oneMessageToHandOff() throws Exception {
    a.request(waitingRequest("r1", "n"));
    b.request(waitingRequest("r2", "n"));
    assertThat(drainCommandCounts()).containsEntry("evalsha", 2L).containsEntry("publish", 1L);
    a.release("r1", "n");
    b.awaitEvents(Event.Granted.class, 1);
    b.release("r2", "n");
    assertThat(drainCommandCounts()).containsEntry("evalsha", 2L).containsEntry("publish", 1L);
  }

  @Test
  void renewal_isOneCommand_regardlessOfHeldLocks() throws Exception {
    List<CompletableFuture<RequestAnswer>> requests = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      requests.add(a.session().request(waitingRequest("r" + i, "n" + i)).toCompletableFuture());
    }
    for (CompletableFuture<RequestAnswer> request : requests) {
      assertThat(Peer.get(request)).isInstanceOf(Granted.class);
    }
    drainCommandCounts();
    Peer.get(a.session().renew());
    assertThat(drainCommandCounts())
        .isEqualTo(Map.of("evalsha", 1L, "time", 1L, "hmget", 1L, "hdel", 1L, "hset", 2L));
  }

  @Test
  void renewalThatVerifiesLocks_isOneCommand() throws Exception {
    List<Known> held = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      a.request(waitingRequest("r" + i, "n" + i));
      held.add(new Known(new RequestId("r" + i), Peer.lock("n" + i), true));
    }
    raw.command("DEL", "{hf:0}:l:n42");
    drainCommandCounts();
    assertThat(Peer.get(a.session().renew(held))).isEqualTo(RenewAnswer.RENEWED);
    assertThat(drainCommandCounts())
        .isEqualTo(
            Map.of("evalsha", 1L, "time", 1L, "hmget", 1L, "get", 100L, "hdel", 1L, "hset", 2L));
    assertThat(a.log.events()).containsExactly(new Event.Missing(Set.of(new RequestId("r42"))));
  }

  @Test
  void tenThousandConcurrentRequests_allComplete() throws Exception {
    int count = 10_000;
    List<CompletableFuture<RequestAnswer>> acquires = new ArrayList<>();
    List<CompletableFuture<RequestAnswer>> waiters = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      acquires.add(a.session().request(waitingRequest("h" + i, "n" + i)).toCompletableFuture());
    }
    for (CompletableFuture<RequestAnswer> request : acquires) {
      assertThat(Peer.get(request)).isInstanceOf(Granted.class);
    }
    for (int i = 0; i < count; i++) {
      waiters.add(b.session().request(waitingRequest("w" + i, "n" + i)).toCompletableFuture());
    }
    for (CompletableFuture<RequestAnswer> request : waiters) {
      assertThat(Peer.get(request)).isInstanceOf(Queued.class);
    }
    List<CompletableFuture<ReleaseAnswer>> releases = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      releases.add(
          a.session().release(Peer.lock("n" + i), new RequestId("h" + i)).toCompletableFuture());
    }
    for (CompletableFuture<ReleaseAnswer> release : releases) {
      assertThat(Peer.get(release).heldByOther()).isTrue();
    }
    b.awaitEvents(Event.Granted.class, count);
    assertThat(a.log.count(Event.Detached.class) + b.log.count(Event.Detached.class)).isZero();
  }

  @Test
  void hundredThousandNames_leaveNoKeys() throws Exception {
    Semaphore inFlight = new Semaphore(500);
    AtomicInteger released = new AtomicInteger();
    for (int i = 0; i < 100_000; i++) {
      inFlight.acquire();
      String name = "name-" + i;
      String id = "r" + i;
      a.session()
          .request(tryOnceRequest(id, name))
          .thenCompose(granted -> a.session().release(Peer.lock(name), new RequestId(id)))
          .whenComplete((reply, failure) -> {
            if (failure == null && reply.outcome() == ReleaseAnswer.Outcome.RELEASED) {
              released.incrementAndGet();
            }
            inFlight.release();
          });
    }
    inFlight.acquire(500);
    assertThat(released).hasValue(100_000);
    assertThat((List<?>) raw.command("KEYS", "*"))
        .map(String::valueOf)
        .containsExactlyInAnyOrder("{hf:0}:s", "{hf:0}:i", "{hf:0}:v", "{hf:0}:g");
    assertThat(raw.command("HLEN", "{hf:0}:s")).isEqualTo(4L);
    assertThat(drainCommandCounts()).containsEntry("set", 100_000L).containsEntry("del", 100_000L);
  }
}
