package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.store.support.BatchExtender;
import dev.holdfast.store.support.BatchExtender.Extension;
import dev.holdfast.store.support.CallBurst;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A session combines its concurrent acquires and releases, extensions or checks into batches. */
class BatchingTest {
  private RedisServer server;
  private RawRedis raw;
  private Peer peer;

  @BeforeEach
  void connect() throws Exception {
    server = RedisServer.start();
    raw = server.raw();
    // This can be the JVM's first connection, whose handshake loads many classes.
    peer = Peer.connect(server.uri() + Peer.LONG_TIMEOUT + "&connectTimeout=30s", "a");
  }

  @AfterEach
  void close() throws Exception {
    peer.close();
    raw.close();
    server.close();
  }

  private static List<CompletionStage<RequestAnswer>> acquire(Peer client, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> client.session().request(Peer.waitingRequest("r" + i, "n" + i)))
        .toList();
  }

  private static void assertGranted(List<CompletionStage<RequestAnswer>> replies) throws Exception {
    for (CompletionStage<RequestAnswer> reply : replies) {
      assertThat(Peer.get(reply)).isInstanceOf(RequestAnswer.Granted.class);
    }
  }

  @Test
  void pendingCalls_areSentInBoundedBatches() throws Exception {
    assertGranted(peer.callOnNetworkThread(raw, () -> acquire(peer, 640)));
    assertThat(raw.commandStats())
        .as("ten batches plus the initial blocking call")
        .containsEntry("evalsha", 11L);
  }

  @Test
  void extensionsOfABurst_areSentInBoundedBatches_apartFromOtherCalls() throws Exception {
    assertGranted(acquire(peer, 128));
    raw.resetStats();
    List<CompletionStage<HoldAnswer>> replies = new ArrayList<>();
    CallBurst.run(() -> {
      peer.session().release(Peer.lock("n0"), new RequestId("r0"));
      for (int i = 0; i < 128; i++) {
        RequestId id = new RequestId("r" + i);
        replies.add(peer.session().extendLeaseTime(Peer.lock("n" + i), id, Duration.ofHours(1)));
      }
    });
    for (int i = 0; i < 128; i++) {
      assertThat(Peer.get(replies.get(i)))
          .isEqualTo(i == 0 ? HoldAnswer.NOT_HOLDING : HoldAnswer.STORED);
    }
    assertThat(raw.commandStats()).containsEntry("evalsha", 3L);
  }

  @Test
  void checksOfGrants_areSentInBoundedBatches() throws Exception {
    assertGranted(acquire(peer, 128));
    peer.release("r5", "n5");
    raw.resetStats();
    List<CompletionStage<ShrinkAnswer>> replies = new ArrayList<>();
    CallBurst.run(() -> {
      for (int i = 0; i < 128; i++) {
        replies.add(peer.session().shrink(Peer.lock("n" + i), new RequestId("r" + i), Request.ALL));
      }
    });
    for (int i = 0; i < 128; i++) {
      assertThat(Peer.get(replies.get(i)))
          .isEqualTo(i == 5 ? ShrinkAnswer.NOT_HOLDING : ShrinkAnswer.SHRUNK);
    }
    assertThat(raw.commandStats()).containsEntry("evalsha", 2L);
  }

  @Test
  void batchOfExtensions_isOneCall_withATimeAndAResultForEach() throws Exception {
    // A holder's remaining time is at most that of its session.
    try (Peer holding = Peer.connect(server.uri(), "holding", Duration.ofHours(4))) {
      for (int i = 0; i < 4; i++) {
        holding.request(Peer.leasedRequest("r" + i, "n" + i, Duration.ofMinutes(10)));
      }
      holding.release("r1", "n1");
      BatchExtender session = (BatchExtender) holding.session();
      List<Integer> hours = List.of(1, 1, 3, 3);
      List<Extension> extensions = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        var holder = session.holder(Peer.lock("n" + i), new RequestId("r" + i));
        extensions.add(new Extension(holder, Duration.ofHours(hours.get(i)).toNanos()));
      }
      raw.resetStats();
      assertThat(Peer.get(session.extendLeaseTimes(extensions)).stream()).containsExactly(0, 2, 3);
      assertThat(raw.commandStats()).containsEntry("evalsha", 1L);
      for (int i : List.of(0, 2, 3)) {
        Duration time = Duration.ofHours(hours.get(i));
        assertThat(
                Peer.get(holding.store().inspect(Peer.lock("n" + i)))
                    .holders()
                    .getFirst()
                    .remaining())
            .isBetween(time.minusMinutes(5), time);
      }
    }
  }

  @Test
  void batchOfExtensions_skipsALeaseThatAnOldPrimaryMayEnd() throws Exception {
    peer.request(Peer.leasedRequest("r", "n", Duration.ofMinutes(10)));
    RedisSession session = (RedisSession) peer.session();
    RequestId id = new RequestId("r");
    session.endingSoon().add(id);
    raw.command("HSET", "{hf:0}:s", "@", "9999999999999 9999999999990 9999999999990");
    assertThatThrownBy(() -> peer.request(Peer.leasedRequest("q", "m", Duration.ofMinutes(10))))
        .hasMessageContaining("holders reclaim their leases");
    var extension =
        new Extension(session.holder(Peer.lock("n"), id), Duration.ofHours(1).toNanos());
    assertThat(Peer.get(session.extendLeaseTimes(List.of(extension))).stream()).isEmpty();
  }

  @Test
  void otherScripts_doNotOvertakeABatch() throws Exception {
    assertGranted(
        peer.callOnNetworkThread(
            raw,
            () -> {
              List<CompletionStage<RequestAnswer>> replies = acquire(peer, 10);
              peer.session().close();
              return replies;
            }));
  }

  @Test
  void flushedScript_isResent() throws Exception {
    raw.command("SCRIPT", "FLUSH");
    assertGranted(peer.callOnNetworkThread(raw, () -> acquire(peer, 10)));
    assertThat(raw.commandStats()).containsEntry("eval", 2L);
  }

  @ParameterizedTest
  @CsvSource({"LPUSH {hf:0}:l:n9 x, WRONGTYPE", "ACL SETUSER default resetkeys ~*[^9], NOPERM"})
  void error_reachesOnlyItsCaller(String command, String code) throws Exception {
    raw.command(command.split(" ", -1));
    List<CompletionStage<RequestAnswer>> replies =
        peer.callOnNetworkThread(raw, () -> acquire(peer, 10));
    assertGranted(replies.subList(0, 9));
    assertThatThrownBy(() -> Peer.get(replies.get(9)))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(code);
  }

  @ParameterizedTest
  @CsvSource({"''", "&protocol=resp2"})
  @Tag("slow")
  void closeWithHeldLocks_releasesThem_grantsWaiters_andKeepsMinimumHolds(String option)
      throws Exception {
    try (Peer closing = Peer.connect(server.uri() + Peer.LONG_TIMEOUT + option, "b")) {
      assertGranted(acquire(closing, 500));
      Peer.get(
          closing.session().holdAtLeast(Peer.lock("n2"), new RequestId("r2"), Duration.ofHours(1)));
      peer.request(Peer.waitingRequest("w", "n1"));
      raw.resetStats();

      Peer.get(
          closing
              .session()
              .closeHolding(
                  IntStream.range(0, 500)
                      .mapToObj(i -> new Known(new RequestId("r" + i), Peer.lock("n" + i), true))
                      .toList()));

      assertThat((List<?>) raw.command("KEYS", "{hf:0}:l:*"))
          .map(String::valueOf)
          .containsExactlyInAnyOrder("{hf:0}:l:n1", "{hf:0}:l:n2");
      assertThat(raw.commandStats().get("evalsha")).as("batched").isLessThan(250);
      peer.awaitEvents(SessionLog.Event.Granted.class, 1);
      assertThat(peer.request(Peer.tryOnceRequest("x", "n2")))
          .isInstanceOf(RequestAnswer.Refused.class);
      assertThat(peer.request(Peer.tryOnceRequest("y", "n3")))
          .isInstanceOf(RequestAnswer.Granted.class);
    }
  }

  @Test
  void closeWithHeldLocks_succeeds_whenTheirKeysCannotBeDeleted() throws Exception {
    assertGranted(acquire(peer, 1));
    raw.command("ACL", "SETUSER", "default", "-del");
    Peer.get(
        peer.session()
            .closeHolding(List.of(new Known(new RequestId("r0"), Peer.lock("n0"), true))));
    assertThat(Peer.get(peer.store().inspect(Peer.lock("n0"))).holders()).isEmpty();
  }

  @Test
  void minReplicas_noGrantOfABatchIsReturnedBeforeItIsReplicated() throws Exception {
    raw.command("CONFIG", "SET", "repl-diskless-sync-delay", "0");
    try (RedisServer replica = RedisServer.builder().replicaOf(server).start()) {
      server.awaitReplicas(1);
      try (Peer minReplicasPeer =
          Peer.connect(
              server.uri() + Peer.LONG_TIMEOUT + "&minReplicas=1&minReplicasTimeout=1m", "b")) {
        List<CompletionStage<RequestAnswer>> replies;
        replica.pause();
        try {
          replies = minReplicasPeer.callOnNetworkThread(raw, () -> acquire(minReplicasPeer, 10));
          await().until(() -> raw.info("clients").get("blocked_clients").equals("1"));
          assertThat((List<?>) raw.command("KEYS", "{hf:0}:l:*")).hasSize(10);
          assertThat(raw.commandStats().get("time")).as("batched").isLessThan(10);
          assertThat(replies).noneMatch(reply -> reply.toCompletableFuture().isDone());
        } finally {
          replica.resume();
        }
        assertGranted(replies);
      }
    }
  }

  @Test
  void disconnectBeforeTheReply_failsEveryCallOfTheBatch_andRetriesFindTheirGrants()
      throws Exception {
    try (TcpProxy proxy = TcpProxy.to(server.host(), server.port());
        Peer client = Peer.connect("redis://127.0.0.1:" + proxy.port() + Peer.LONG_TIMEOUT, "b")) {
      proxy.dropReply(MessageMatcher.containing("{hf:0}:l:n9"), AfterDrop.CUT);

      for (var reply : client.callOnNetworkThread(raw, () -> acquire(client, 10))) {
        assertThatThrownBy(() -> Peer.get(reply)).isInstanceOf(StoreUnavailableException.class);
      }

      assertThat((List<?>) raw.command("KEYS", "{hf:0}:l:*")).hasSize(10);
      client.awaitEvents(SessionLog.Event.Attached.class, 1);
      assertGranted(acquire(client, 10));
    }
  }
}
