package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Renewals on a slow link, where responses can take longer than the default timeout of 2 s. */
@Tag("slow")
class LateRenewalTest {

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final Duration TTL = Duration.ofSeconds(15);
  private static final String WATCHERS = "etcd_debugging_mvcc_watcher_total";

  private final EtcdServer server = EtcdServer.start();
  private final TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
  private final String address = "etcd://127.0.0.1:" + network.port();

  @AfterEach
  void stop() {
    network.close();
    server.close();
  }

  @Test
  void everyResponseIsLate_leaseStaysHeld() throws Exception {
    try (LockClient client = LockClient.builder(address).sessionTtl(TTL).connect()) {
      Lease lease = client.lock("k").acquire(WAIT);
      network.delay(Direction.TO_CLIENT, Duration.ofMillis(2_200));
      assertHeldAfterOneTtl(lease);
    }
  }

  /** The link needs 25 s for these events, so renewals must overtake most of them. */
  @Test
  @Tag("full")
  void watchEventsSaturateTheLink_leaseStaysHeld() throws Exception {
    try (LockClient client = LockClient.builder(address).sessionTtl(TTL).connect()) {
      Lease lease = client.lock("k").acquire(WAIT);
      await().atMost(WAIT).until(() -> server.raw().metric(WATCHERS) > 0);
      String watchedKey = server.raw().keys("hf/session/").get(0).key() + "/filler";
      network.limitBandwidth(60_000);
      for (int i = 0; i < 100; i++) {
        server.raw().put(watchedKey, "x".repeat(15_000), 0);
      }
      assertHeldAfterOneTtl(lease);
    }
  }

  private void assertHeldAfterOneTtl(Lease lease) {
    await().pollDelay(TTL).atMost(WAIT).untilAsserted(() -> assertThat(lease.isHeld()).isTrue());
    assertThat(server.raw().keys("hf/lock/k/")).hasSize(1);
    // Lets the client close quickly.
    network.restore();
    network.cut();
  }

  /** The late response arrives either while the next renewal is pending, or before it is sent. */
  @ParameterizedTest
  @CsvSource({"'', true", "?layout=concurrency, false"})
  @CiCases("'', true")
  void lateResponse_confirmsOneRenewal_countedFromWhenItsCallWasSent(
      String options, boolean arrivesWhilePending) throws Exception {
    TimeSource time = new SystemTime();
    TimerThread timer = new TimerThread("holdfast-late");
    EtcdStore store =
        new EtcdStore(
            EtcdOptions.of(StoreAddress.parse(address + options)),
            new StoreContext("late", "host", 1, time, timer));
    try {
      TestSession.await(store.connect());
      StoreSession session =
          TestSession.await(store.openSession(0, Duration.ofMinutes(1), new SessionLog()));
      network.blackHole(Direction.TO_CLIENT);
      long beforeSendNanos = time.nanos();
      CompletionStage<RenewAnswer> timedOut = session.renew();
      long afterSendNanos = time.nanos();
      assertUnavailable(timedOut);

      // No further keep-alive reaches etcd, so only the first one can be confirmed.
      network.delay(Direction.TO_SERVER, Duration.ofHours(1));
      if (!arrivesWhilePending) {
        network.heal();
        await("the late response")
            .atMost(WAIT)
            .until(() -> session.renewedFrom(time.nanos()) - beforeSendNanos >= 0);
      }
      CompletionStage<RenewAnswer> next = session.renew();
      network.heal();

      assertThat(next).succeedsWithin(WAIT).isEqualTo(RenewAnswer.RENEWED);
      assertThat(session.renewedFrom(time.nanos())).isBetween(beforeSendNanos, afterSendNanos);
      assertUnavailable(session.renew());
    } finally {
      TestSession.await(store.close());
      timer.close();
    }
  }

  private static void assertUnavailable(CompletionStage<RenewAnswer> renewal) {
    assertThat(renewal)
        .failsWithin(WAIT)
        .withThrowableThat()
        .withCauseInstanceOf(StoreUnavailableException.class);
  }
}
