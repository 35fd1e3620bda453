package dev.holdfast.etcd.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Leases survive disconnects and restarts, because renewals do not rely on a long-lived stream. */
@Tag("slow")
class RenewalAfterDisconnectTest {

  private static final Duration TTL = Duration.ofSeconds(6);
  private static final Duration WAIT = Duration.ofSeconds(10);

  private static void assertHeldForTwoTtls(Lease lease) {
    await()
        .pollDelay(TTL.multipliedBy(2))
        .atMost(TTL.multipliedBy(3))
        .untilAsserted(() -> assertThat(lease.isHeld()).isTrue());
  }

  @Test
  @Tag("full")
  void connectionsCut_leaseStaysHeld() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
        LockClient client =
            LockClient.builder("etcd://127.0.0.1:" + network.port()).sessionTtl(TTL).connect();
        Lease lease = client.lock("k").acquire(WAIT)) {
      network.cut();
      assertHeldForTwoTtls(lease);
    }
  }

  @Test
  void memberRestarted_leaseStaysHeld() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient client = LockClient.builder(server.uri()).sessionTtl(TTL).connect();
        Lease lease = client.lock("k").acquire(WAIT)) {
      server.kill();
      server.restart();
      assertHeldForTwoTtls(lease);
    }
  }
}
