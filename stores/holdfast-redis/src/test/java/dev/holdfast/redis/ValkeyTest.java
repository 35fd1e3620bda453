package dev.holdfast.redis;

import static dev.holdfast.redis.Clients.PATIENCE;
import static dev.holdfast.redis.Clients.at;
import static dev.holdfast.redis.Clients.patient;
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

/** Valkey reports its mode in another field of INFO than Redis does. */
@Tag("slow")
class ValkeyTest {

  private static void assertExcludes(String uri) throws Exception {
    try (LockClient a = patient(uri).connect();
        LockClient b = patient(uri).connect()) {
      try (Lease lease = a.lock("n").acquire(PATIENCE)) {
        assertThat(b.lock("n").tryLock()).isFalse();
      }
      try (Lease lease = b.lock("n").acquire(PATIENCE)) {
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }

  private static void assertRefused(String uri, String advice) {
    assertThatThrownBy(() -> patient(uri).connect())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(advice);
  }

  @Test
  void cluster_isAccepted_onlyAsACluster() throws Exception {
    Path valkey = Valkey.assumeAvailable();
    try (RedisCluster cluster =
        RedisCluster.builder().replicas(0).servers(server -> server.executable(valkey)).start()) {
      assertExcludes(cluster.uri());
      for (RedisServer node : cluster.servers()) {
        assertRefused(node.uri(), "redis-cluster://");
        assertRefused("redis-plain://" + at(node), "need standalone servers");
      }
    }
  }

  @Test
  void sentinel_isAccepted_onlyAsASentinel() throws Exception {
    Path valkey = Valkey.assumeAvailable();
    try (RedisSentinel group =
        RedisSentinel.builder().servers(server -> server.executable(valkey)).start()) {
      assertExcludes(group.uri() + "?minReplicas=1&minReplicasTimeout=10s");
      assertRefused(group.sentinels().get(0).uri(), "redis-sentinel://");
    }
  }
}
