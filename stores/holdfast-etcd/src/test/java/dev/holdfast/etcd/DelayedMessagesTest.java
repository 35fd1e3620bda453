package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests and responses that arrive after the caller has timed out or retried. */
class DelayedMessagesTest {

  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final String TRANSACTIONS =
      "grpc_server_started_total{grpc_method=\"Txn\",grpc_service=\"etcdserverpb.KV\","
          + "grpc_type=\"unary\"}";

  private final EtcdServer server = EtcdServer.start();
  private final TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());

  @AfterEach
  void stop() {
    network.close();
    server.close();
  }

  /** Connects with two addresses, as if to a cluster. The first goes through the proxy. */
  private LockClient client(String timeout) {
    return LockClient.connect(
        "etcd://127.0.0.1:"
            + network.port()
            + ","
            + server.hostAndPort()
            + "?ttl=60s&timeout="
            + timeout);
  }

  private void awaitTransactionCountAbove(long countBefore) {
    await().atMost(WAIT).until(() -> server.raw().metric(TRANSACTIONS) > countBefore);
  }

  @Test
  @Tag("slow")
  void delayedCopyOfRefusedTryAcquire_acquiresNoPermit() throws Exception {
    try (LockClient client = client("6s");
        LockClient other = LockClient.connect(server.uri())) {
      other.semaphore("s").trySetPermits(1);
      client.semaphore("s").tryAcquire().orElseThrow().close();
      network.blackHole(Direction.TO_CLIENT);
      long countBefore = server.raw().metric(TRANSACTIONS);
      CompletableFuture<Optional<Permits>> attempt =
          CompletableFuture.supplyAsync(() -> client.semaphore("s").tryAcquire());
      // The read sees a free permit; the write that follows is delayed.
      awaitTransactionCountAbove(countBefore);
      network.delay(Direction.TO_SERVER, Duration.ofSeconds(7));
      network.heal();
      Permits held = other.semaphore("s").tryAcquire().orElseThrow();
      assertThat(attempt.get(10, TimeUnit.SECONDS)).isEmpty();
      held.close();

      awaitTransactionCountAbove(server.raw().metric(TRANSACTIONS));

      assertThat(other.semaphore("s").tryAcquire()).isPresent();
    }
  }

  @Test
  void releaseWithDelayedResponse_isNotReportedAsLoss() throws Exception {
    try (LockClient client = client("2s")) {
      Lease lease = client.lock("r").acquire(WAIT);
      network.delay(Direction.TO_CLIENT, Duration.ofMillis(1500));
      assertThatCode(lease::close).doesNotThrowAnyException();
    }
  }

  /**
   * A client such as etcdctl reuses one key for all lock requests of its session, so a repeated
   * release must not delete by key alone.
   */
  @Test
  void repeatedForcedRelease_doesNotDeleteForeignClientsReacquiredLock() {
    server.raw().call("lease/grant", "{\"TTL\":60,\"ID\":4711}");
    String key = "f/" + Long.toHexString(4711);
    server.raw().put(key, "", 4711);
    TimerThread timer = new TimerThread("holdfast-late");
    EtcdStore store =
        new EtcdStore(
            EtcdOptions.of(StoreAddress.parse(server.uri() + "?layout=concurrency")),
            new StoreContext("late", "host", 1, new SystemTime(), timer));
    ResourceId lock = new ResourceId(ResourceKind.LOCK, "f");
    try {
      // Connect first, because the first call is slow on a busy machine and only connect() has the
      // longer timeout.
      TestSession.await(store.connect());
      StoreSession session =
          TestSession.await(store.openSession(0, Duration.ofSeconds(60), new SessionLog()));
      long sequence = server.raw().keys(key).get(0).createRevision();
      RequestId holder =
          ((RevokeAnswer.Noted)
                  TestSession.await(store.revoke(lock, sequence, OptionalLong.empty(), true)))
              .holder();
      assertThat(TestSession.await(session.release(lock, holder)).outcome())
          .isEqualTo(ReleaseAnswer.Outcome.RELEASED);
      server.raw().put(key, "", 4711);
      TestSession.await(session.release(lock, holder));
      assertThat(server.raw().keys(key)).hasSize(1);
    } finally {
      TestSession.await(store.close());
      timer.close();
    }
  }
}
