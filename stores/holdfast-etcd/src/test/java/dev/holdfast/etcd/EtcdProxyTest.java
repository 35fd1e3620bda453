package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Addresses that lead to {@code etcd grpc-proxy} or {@code etcd gateway}. */
@Tag("slow")
class EtcdProxyTest {

  private static final String OPTIONS = "?timeout=30s&connectTimeout=30s&ttl=10m";
  private static final Duration WAIT = Duration.ofSeconds(60);

  @ParameterizedTest
  @ValueSource(strings = {"", "app:pw@"})
  void grpcProxy_isRefusedBeforeAnyGrant_butServesInspections(String login) throws Exception {
    try (EtcdServer server = EtcdServer.start();
        EtcdProxy proxy = EtcdProxy.start("grpc-proxy", server)) {
      if (!login.isEmpty()) {
        server.raw().addUser("app", "pw", "hf/");
        server.raw().enableAuth("root");
      }
      try (LockClient client =
          LockClient.connect("etcd://" + login + proxy.hostAndPort() + OPTIONS)) {
        assertThatThrownBy(() -> client.lock("n").acquire(WAIT).close())
            .isInstanceOf(StoreRefusedException.class)
            .hasMessageContainingAll("etcd grpc-proxy", "etcd gateway");
        assertThat(client.lock("n").inspect().inUse()).isFalse();
      }
    }
  }

  @Test
  void slowGrpcProxy_grantsNothing() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        EtcdProxy proxy = EtcdProxy.start("grpc-proxy", server);
        TcpProxy link =
            TcpProxy.ofBytes("127.0.0.1", URI.create("//" + proxy.hostAndPort()).getPort());
        LockClient client =
            LockClient.connect("etcd://127.0.0.1:" + link.port() + "?connectTimeout=30s")) {
      link.delay(Direction.TO_SERVER, Duration.ofMillis(800));
      assertThatThrownBy(() -> client.lock("n").acquire(WAIT).close())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("etcd grpc-proxy");
    }
  }

  @Test
  @Tag("slow")
  void grpcProxyListedSecond_confirmsNoRenewal() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        EtcdProxy proxy = EtcdProxy.start("grpc-proxy", server);
        TcpProxy link = TcpProxy.ofBytes("127.0.0.1", URI.create(server.uri()).getPort());
        LockClient client =
            LockClient.connect(
                "etcd://127.0.0.1:"
                    + link.port()
                    + ","
                    + proxy.hostAndPort()
                    + "?timeout=30s&connectTimeout=30s&ttl=5s")) {
      Lease held = client.lock("n").acquire(WAIT);
      link.refuse();
      link.cut();
      await().atMost(WAIT).until(() -> !held.isHeld());
      link.restore();
    }
  }

  @Test
  void grpcProxyBesideAGateway_isAvoided_andDiagnosed() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        EtcdProxy proxy = EtcdProxy.start("grpc-proxy", server);
        EtcdProxy gateway = EtcdProxy.start("gateway", server);
        LockClient holder = LockClient.connect(server.uri() + OPTIONS);
        LockClient client =
            LockClient.connect(
                "etcd://" + proxy.hostAndPort() + "," + gateway.hostAndPort() + OPTIONS)) {
      Lease held = holder.lock("n").acquire(WAIT);
      var waiting = client.lock("n").acquireAsync(WAIT).toCompletableFuture();
      await().atMost(WAIT).until(() -> !holder.lock("n").inspect().queue().isEmpty());
      held.close();
      waiting.get().close();
      assertThat(client.diagnose())
          .filteredOn(finding -> finding.detail().contains("grpc-proxy"))
          .extracting(StoreFinding::server)
          .containsExactly(proxy.hostAndPort());
    }
  }
}
