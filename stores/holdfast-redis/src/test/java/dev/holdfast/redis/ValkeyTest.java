package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.hostAndPort;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.Valkey;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Cluster and Sentinel detection on Valkey, which reports its mode in a different INFO field than
 * Redis.
 */
@Tag("slow")
class ValkeyTest {

  private static void assertMutualExclusion(String uri) throws Exception {
    try (LockClient a = lenientBuilder(uri).connect();
        LockClient b = lenientBuilder(uri).connect()) {
      try (Lease lease = a.lock("n").acquire(WAIT_TIMEOUT)) {
        assertThat(b.lock("n").tryLock()).isFalse();
      }
      try (Lease lease = b.lock("n").acquire(WAIT_TIMEOUT)) {
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }

  private static void assertRefused(String uri, String advice) {
    assertThatThrownBy(() -> lenientBuilder(uri).connect())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(advice);
  }

  @Test
  void cluster_isAccepted_onlyAsACluster() throws Exception {
    Path valkey = Valkey.assumeAvailable();
    try (RedisCluster cluster =
        RedisCluster.builder().replicas(0).servers(server -> server.executable(valkey)).start()) {
      assertMutualExclusion(cluster.uri());
      for (RedisServer node : cluster.servers()) {
        assertRefused(node.uri(), "redis-cluster://");
        assertRefused("redis-plain://" + hostAndPort(node), "need standalone servers");
      }
    }
  }

  @Test
  void sentinel_isAccepted_onlyAsASentinel() throws Exception {
    Path valkey = Valkey.assumeAvailable();
    try (RedisSentinel group =
        RedisSentinel.builder().servers(server -> server.executable(valkey)).start()) {
      assertMutualExclusion(group.uri() + "?minReplicas=1&minReplicasTimeout=10s");
      assertRefused(group.sentinels().get(0).uri(), "redis-sentinel://");
    }
  }
}
