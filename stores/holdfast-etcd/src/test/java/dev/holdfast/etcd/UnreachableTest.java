package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.Ports;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every call terminates, even if the server does not respond. */
@Tag("slow")
class UnreachableTest {

  @Test
  void closedPort_isReportedImmediately() {
    String uri = "etcd://127.0.0.1:" + Ports.free();
    assertThatThrownBy(
            () -> LockClient.builder(uri).connectWait(Duration.ofSeconds(20)).connect().close())
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("connection refused");
  }

  @Test
  void hangingServer_connectFailsAfterTheConnectTimeout() {
    try (EtcdServer server = EtcdServer.start()) {
      server.pause();
      String uri = server.uri() + "?timeout=50ms&connectTimeout=300ms";
      assertThatThrownBy(
              () -> LockClient.builder(uri).connectWait(Duration.ofSeconds(20)).connect().close())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContainingAll("no answer in 300ms", "option connectTimeout");
    }
  }

  @Test
  void hangingServer_callsTimeOut_andClientRecovers() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient client = LockClient.connect(server.uri() + "?timeout=2s&ttl=1m")) {
      client.lock("n").acquire(Duration.ofSeconds(5)).close();
      server.pause();
      assertThatThrownBy(() -> client.lock("n").tryLock())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContainingAll("no answer in 2s", "option timeout");
      server.resume();
      client.lock("n").acquire(Duration.ofSeconds(10)).close();
    }
  }
}
