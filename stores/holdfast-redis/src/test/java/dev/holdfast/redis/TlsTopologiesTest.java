package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.lock;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * TLS with full verification: issuer, client certificate and host name. The certificate lists no IP
 * address. Discovered servers are verified like configured ones.
 */
@Tag("slow")
class TlsTopologiesTest {

  private static final String HOST_NAME_WITHOUT_IP = "DNS:localhost";

  @TempDir private Path folder;

  private TestCertificates certificates;

  @BeforeEach
  void createCertificates() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    certificates = TestCertificates.create(folder, HOST_NAME_WITHOUT_IP);
  }

  private String trustOptions() {
    return "?timeout=10s&connectTimeout=20s&ca=" + certificates.caCertificate();
  }

  private String identityOptions() {
    return "&cert=%s&key=%s".formatted(certificates.clientCertificate(), certificates.clientKey());
  }

  private static void awaitReplication(RedisServer primary, long replicas) {
    try (RawRedis raw = primary.raw()) {
      raw.command("PING");
      assertThat(raw.command("WAIT", Long.toString(replicas), "10000")).isEqualTo(replicas);
    }
  }

  private static void acquireAndTrack(Peer peer, String name) throws Exception {
    assertThat(peer.request(waitingRequest("r1", name))).isInstanceOf(Granted.class);
    peer.log.setKnown(new Known(new RequestId("r1"), lock(name), true));
  }

  private static void assertNothingLostAndRelease(Peer peer, String name) throws Exception {
    assertThat(peer.log.events())
        .filteredOn(Event.Attached.class::isInstance)
        .allSatisfy(event -> assertThat(((Event.Attached) event).missing()).isEmpty());
    assertThat(peer.release("r1", name).outcome()).isEqualTo(Outcome.RELEASED);
  }

  private static void assertRefused(String uri) {
    assertThatThrownBy(() -> Peer.connect(uri, "a"))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("failed the TLS handshake");
  }

  @Test
  void sentinelsAndPrimaries_areVerified_alsoAfterAFailover() throws Exception {
    try (RedisSentinel group =
        RedisSentinel.builder()
            .servers(server -> server.tlsWithClientCertificates(certificates).password("of-data"))
            .announceHostnames()
            .sentinelPassword("of-sentinels")
            .start()) {
      String login = "&sentinelPassword=of-sentinels";
      try (Peer peer =
          Peer.connect(group.uri() + trustOptions() + identityOptions() + login, "a")) {
        acquireAndTrack(peer, "n");
        awaitReplication(group.primary(), 2);
        group.failOver();
        peer.awaitEvents(Event.Attached.class, 1);
        assertNothingLostAndRelease(peer, "n");
      }
      assertRefused(group.uri() + "?verify=full" + login);
      assertRefused(
          group.uri().replace("localhost", "127.0.0.1")
              + trustOptions()
              + identityOptions()
              + login);
      assertThatThrownBy(() -> Peer.connect(group.uri() + trustOptions() + login, "a"))
          .isInstanceOfAny(StoreRefusedException.class, StoreUnavailableException.class);
    }
  }

  @Test
  @Tag("full")
  void clusterNodes_areVerified_includingDiscoveredOnes() throws Exception {
    String sessionTable = ShardKeys.inCluster("hf", 0).sessions();
    String name = nameInShardZero();
    try (RedisCluster cluster =
        RedisCluster.builder()
            .servers(server -> server.tlsWithClientCertificates(certificates).password("of-data"))
            .announceHostnames()
            .start()) {
      try (Peer peer = Peer.connect(cluster.uri() + trustOptions() + identityOptions(), "a")) {
        acquireAndTrack(peer, name);
        RedisServer primary = cluster.primaryOf(sessionTable).orElseThrow();
        awaitReplication(primary, 1);
        cluster.failOverTo(cluster.replicasOf(primary).get(0));
        assertThat(peer.requestWithRetry(waitingRequest("r1", name))).isInstanceOf(Granted.class);
        assertNothingLostAndRelease(peer, name);
      }
      assertRefused(cluster.uri() + "?verify=full");
      assertRefused(
          cluster.uri().replace("localhost", "127.0.0.1") + trustOptions() + identityOptions());
      assertThatThrownBy(() -> Peer.connect(cluster.uri() + trustOptions(), "a"))
          .isInstanceOfAny(StoreRefusedException.class, StoreUnavailableException.class);
    }
  }

  private static String nameInShardZero() {
    for (int i = 0; ; i++) {
      if (ShardKeys.shardOf("n" + i, ShardKeys.shardCount(true)) == 0) {
        return "n" + i;
      }
    }
  }
}
