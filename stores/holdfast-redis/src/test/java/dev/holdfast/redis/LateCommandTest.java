package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.lock;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A command that was delayed on an old connection has no effect if the server executes it after the
 * session has moved to a newer connection.
 */
class LateCommandTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private RedisServer server;
  private TcpProxy proxy;
  private Peer peer;

  @BeforeEach
  void connect() throws Exception {
    server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
    proxy = TcpProxy.to(server.host(), server.port());
    peer = Peer.connect("redis://127.0.0.1:" + proxy.port() + Peer.LONG_TIMEOUT, "a");
  }

  @AfterEach
  void close() throws Exception {
    if (peer != null) {
      peer.close();
    }
    proxy.close();
    server.close();
  }

  /** Sends a request that the proxy delays, and forces the client to reconnect. */
  private HeldRequest delayRequestAndReconnect(String id) {
    HeldRequest delayed = proxy.hold(MessageMatcher.containing(id));
    CompletionStage<RequestAnswer> lost = peer.session().request(waitingRequest(id, "n"));
    delayed.awaitIntercepted(TIMEOUT);
    proxy.cut();
    await().until(() -> lost.toCompletableFuture().isCompletedExceptionally());
    peer.awaitEvents(Event.Attached.class, 1);
    return delayed;
  }

  private long evalshaCalls() {
    try (RawRedis raw = server.raw()) {
      return raw.commandStats().getOrDefault("evalsha", 0L);
    }
  }

  private void forwardAndAwaitExecution(HeldRequest delayed) {
    long before = evalshaCalls();
    delayed.release();
    await().atMost(TIMEOUT).until(() -> evalshaCalls() > before);
  }

  @Test
  void lateAcquire_afterItsCancellation_grantsNothing() throws Exception {
    HeldRequest delayed = delayRequestAndReconnect("req-1");
    assertThat(peer.release("req-1", "n").outcome()).isEqualTo(Outcome.NOT_HOLDING);
    forwardAndAwaitExecution(delayed);
    assertFree();
  }

  @Test
  void lateAcquire_afterRetryAndRelease_grantsNothing() throws Exception {
    HeldRequest delayed = delayRequestAndReconnect("req-1");
    assertThat(peer.request(waitingRequest("req-1", "n"))).isInstanceOf(Granted.class);
    assertThat(peer.release("req-1", "n").outcome()).isEqualTo(Outcome.RELEASED);
    forwardAndAwaitExecution(delayed);
    assertFree();
  }

  @Test
  void lateAcquire_afterTheSessionWasClosed_grantsNothing() throws Exception {
    HeldRequest delayed = delayRequestAndReconnect("req-1");
    Peer.get(peer.session().close());
    forwardAndAwaitExecution(delayed);
    assertFree();
  }

  @Test
  void lateRenewal_doesNotReattachTheOldConnection() throws Exception {
    HeldRequest delayed = proxy.hold(MessageMatcher.containing(peer.session().id()));
    CompletionStage<?> lost = peer.session().renew();
    delayed.awaitIntercepted(TIMEOUT);
    proxy.cut();
    await().until(() -> lost.toCompletableFuture().isCompletedExceptionally());
    peer.awaitEvents(Event.Attached.class, 1);
    forwardAndAwaitExecution(delayed);
    assertThat(peer.request(waitingRequest("req-1", "n"))).isInstanceOf(Granted.class);
  }

  private void assertFree() throws Exception {
    assertThat(Peer.get(peer.store().inspect(lock("n"))).holders()).isEmpty();
    try (RawRedis raw = server.raw()) {
      assertThat(raw.command("EXISTS", "{hf:0}:l:n")).isEqualTo(0L);
      assertThat(raw.command("EXISTS", "{hf:0}:q:n")).isEqualTo(0L);
    }
  }
}
