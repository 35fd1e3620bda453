package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.arena.SessionLog;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many operations of one session at once. */
class BatchingTest {
  private RedisServer server;
  private RawRedis raw;
  private Peer peer;

  @BeforeEach
  void connect() throws Exception {
    server = RedisServer.start();
    raw = server.raw();
    peer = Peer.connect(server.uri() + Peer.PATIENT, "a");
  }

  @AfterEach
  void close() throws Exception {
    peer.close();
    raw.close();
    server.close();
  }

  /** Makes calls from the network thread, so that all are waiting when it sends the first. */
  private <T> T together(Supplier<T> calls) throws Exception {
    raw.resetStats();
    raw.command("CLIENT", "PAUSE", "20000", "WRITE");
    CompletionStage<T> made = peer.session().renew().thenApply(renewed -> calls.get());
    raw.command("CLIENT", "UNPAUSE");
    return Peer.get(made);
  }

  private static List<CompletionStage<RequestAnswer>> acquire(Peer client, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> client.session().request(Peer.waiting("r" + i, "n" + i)))
        .toList();
  }

  private static void assertGranted(List<CompletionStage<RequestAnswer>> replies) throws Exception {
    for (CompletionStage<RequestAnswer> reply : replies) {
      assertThat(Peer.get(reply)).isInstanceOf(RequestAnswer.Granted.class);
    }
  }

  @Test
  void waitingCalls_areSentInBoundedBatches() throws Exception {
    assertGranted(together(() -> acquire(peer, 640)));
    assertThat(raw.commandStats()).as("ten batches and the renewal").containsEntry("evalsha", 11L);
  }

  @Test
  void otherScripts_doNotOvertakeABatch() throws Exception {
    assertGranted(
        together(
            () -> {
              List<CompletionStage<RequestAnswer>> replies = acquire(peer, 10);
              peer.session().close();
              return replies;
            }));
  }

  @Test
  void flushedScript_isSentAgain() throws Exception {
    raw.command("SCRIPT", "FLUSH");
    assertGranted(together(() -> acquire(peer, 10)));
    assertThat(raw.commandStats()).containsEntry("eval", 2L);
  }

  @ParameterizedTest
  @CsvSource({"LPUSH {hf:0}:l:n9 x, WRONGTYPE", "ACL SETUSER default resetkeys ~*[^9], NOPERM"})
  void error_reachesOnlyItsCaller(String command, String code) throws Exception {
    raw.command(command.split(" ", -1));
    List<CompletionStage<RequestAnswer>> replies = together(() -> acquire(peer, 10));
    assertGranted(replies.subList(0, 9));
    assertThatThrownBy(() -> Peer.get(replies.get(9)))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(code);
  }

  @ParameterizedTest
  @CsvSource({"''", "&protocol=resp2"})
  void closeHolding_freesAll_servesWaiters_andKeepsMinimumHolds(String option) throws Exception {
    try (Peer closing = Peer.connect(server.uri() + Peer.PATIENT + option, "b")) {
      assertGranted(acquire(closing, 500));
      Peer.get(
          closing.session().holdAtLeast(Peer.lock("n2"), new RequestId("r2"), Duration.ofHours(1)));
      peer.request(Peer.waiting("w", "n1"));
      raw.resetStats();

      Peer.get(
          closing
              .session()
              .closeHolding(
                  IntStream.range(0, 500)
                      .mapToObj(i -> new Known(new RequestId("r" + i), Peer.lock("n" + i), true))
                      .toList()));

      assertThat(raw.commandStats()).containsEntry("evalsha", 4L);
      peer.awaitEvents(SessionLog.Event.Granted.class, 1);
      assertThat(peer.request(Peer.once("x", "n2"))).isInstanceOf(RequestAnswer.Refused.class);
      assertThat(peer.request(Peer.once("y", "n3"))).isInstanceOf(RequestAnswer.Granted.class);
    }
  }
}
