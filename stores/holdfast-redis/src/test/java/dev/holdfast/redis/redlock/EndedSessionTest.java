package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Requests that are pending when a session ends. */
class EndedSessionTest {

  private static final Request WAITING_REQUEST =
      new Request(
          new RequestId("r"),
          new ResourceId(ResourceKind.LOCK, "n"),
          true,
          false,
          Optional.empty(),
          "main",
          "");

  /**
   * The result must be {@code Gone} (session ended), not {@code Refused}. A refusal is final, so a
   * blocking {@code lock()} would return as if it had acquired the lock.
   */
  @Test
  void sessionClosed_pendingRequestReportsSessionEnded() throws Exception {
    try (RedlockServers nodes = RedlockServers.start(3);
        TimerThread timer = new TimerThread("ended-session")) {
      LockStore store =
          new RedlockStoreProvider()
              .create(
                  StoreAddress.parse(nodes.uri("")),
                  new StoreContext("a", "host", 42, new SystemTime(), timer));
      store.connect().toCompletableFuture().get(20, TimeUnit.SECONDS);
      StoreSession session =
          store
              .openSession(0, Duration.ofSeconds(30), new SessionLog())
              .toCompletableFuture()
              .get(20, TimeUnit.SECONDS);
      for (int node = 0; node < nodes.size(); node++) {
        nodes.get(node).pause();
      }
      CompletableFuture<RequestAnswer> pending =
          session.request(WAITING_REQUEST).toCompletableFuture();
      assertThat(pending).isNotDone();
      var _ = session.close();
      assertThat(pending.get(20, TimeUnit.SECONDS)).isEqualTo(new RequestAnswer.Gone());
      assertThat(session.request(WAITING_REQUEST).toCompletableFuture().get(20, TimeUnit.SECONDS))
          .isEqualTo(new RequestAnswer.Gone());
      for (int node = 0; node < nodes.size(); node++) {
        nodes.get(node).resume();
      }
      store.close().toCompletableFuture().get(20, TimeUnit.SECONDS);
    }
  }
}
