package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * With {@code layout=redisson}, a held lock is also stored as a Redis hash in Redisson's format.
 * That hash survives failovers and slot migrations.
 */
@Tag("slow")
class RedissonLayoutTopologyTest {

  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final Duration TTL = Duration.ofMinutes(10);
  private static final String OPTIONS =
      "?layout=redisson&timeout=20s&connectTimeout=30s&minReplicas=1&minReplicasTimeout=2s";

  private static final String NAME = "orders";

  private static long hashTtlMillis(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      return (Long) raw.command("PTTL", NAME);
    }
  }

  private static void assertRenewsOn(RedisServer primary, Peer peer) {
    TestClients.command(primary, "PEXPIRE", NAME, "120000");
    await()
        .atMost(WAIT)
        .ignoreExceptions()
        .until(() -> Peer.get(peer.session().renew()) == RenewAnswer.RENEWED);
    assertThat(hashTtlMillis(primary)).isGreaterThan(120_000);
  }

  @Test
  void sentinel_keepsTheHashThroughAFailover() throws Exception {
    try (RedisSentinel group = RedisSentinel.builder().downAfter(TTL).start();
        Peer peer = Peer.connect(group.uri() + OPTIONS, "a", TTL)) {
      assertThat(peer.request(Peer.tryOnceRequest("r1", NAME)))
          .isInstanceOf(RequestAnswer.Granted.class);
      RedisServer promoted = group.failOver();
      peer.awaitEvents(SessionLog.Event.Attached.class, 1);
      assertRenewsOn(promoted, peer);
      peer.release("r1", NAME);
      assertThat(hashTtlMillis(promoted)).isEqualTo(-2);
    }
  }

  @Test
  @Tag("full")
  void cluster_followsTheHash_andWaitsForTheReplicasOfItsPrimary() throws Exception {
    try (RedisCluster cluster = RedisCluster.builder().replicas(1).nodeTimeout(WAIT).start();
        Peer peer = Peer.connect(cluster.uri() + OPTIONS, "a", TTL)) {
      assertThat(peer.request(Peer.tryOnceRequest("r1", NAME)))
          .isInstanceOf(RequestAnswer.Granted.class);
      RedisServer source = cluster.primaryOf(NAME).orElseThrow();
      RedisServer target = cluster.primaryOf("{hf:15.2}").orElseThrow();
      var migration = cluster.slotMigration(NAME, source, target).begin();
      assertRenewsOn(source, peer);
      migration.complete();
      assertRenewsOn(target, peer);

      RedisServer promoted = cluster.replicasOf(target).get(0);
      cluster.failOverTo(promoted);
      assertRenewsOn(promoted, peer);

      target.kill();
      assertThatThrownBy(() -> Peer.get(peer.session().renew()))
          .hasMessageContaining("minReplicas=1");
      assertThat(peer.release("r1", NAME).outcome()).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
      assertThatThrownBy(() -> peer.request(Peer.tryOnceRequest("r2", NAME)))
          .hasMessageContaining("minReplicas=1");
      peer.release("r2", NAME);
      assertThat(hashTtlMillis(promoted)).isEqualTo(-2);
    }
  }
}
