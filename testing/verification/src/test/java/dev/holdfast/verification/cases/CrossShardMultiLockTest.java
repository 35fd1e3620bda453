package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.verification.scenario.Shards;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a multi-lock whose locks are on different primaries of a Redis Cluster. */
@Tag("full")
class CrossShardMultiLockTest {

  private static final Duration TTL = Duration.ofSeconds(6);

  private static final int FIRST_SERVER_SHARD = 0;
  private static final int SECOND_SERVER_SHARD = 7;
  private static final int THIRD_SERVER_SHARD = 15;

  @Test
  void locksOnThreeServers_areHeldTogether_andRolledBackWhenOneIsDown() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    try (RedisCluster cluster =
            RedisCluster.builder().replicas(0).nodeTimeout(Duration.ofMinutes(2)).start();
        LockClient client = LockClient.builder(cluster.uri()).sessionTtl(TTL).connect();
        LockClient other = LockClient.builder(cluster.uri()).sessionTtl(TTL).connect()) {
      DistributedLock a = client.lock(Shards.name("a", FIRST_SERVER_SHARD));
      DistributedLock b = client.lock(Shards.name("b", SECOND_SERVER_SHARD));
      DistributedLock c = client.lock(Shards.name("c", THIRD_SERVER_SHARD));
      DistributedLock all = client.multiLock(a, b, c);

      Lease lease = all.acquire(TestTimeouts.LONG);
      await()
          .during(TTL.multipliedBy(2))
          .atMost(TTL.multipliedBy(2).plus(TestTimeouts.LONG))
          .until(lease::isHeld);
      lease.close();
      assertThat(all.isLocked()).isFalse();

      cluster.primaryOf(Shards.key(THIRD_SERVER_SHARD)).orElseThrow().kill();
      assertThatThrownBy(() -> all.tryLock(Duration.ofSeconds(1)))
          .isInstanceOf(StoreUnavailableException.class);
      // The failed attempt releases a and b without waiting for the replies, so poll.
      await().atMost(TestTimeouts.LONG).until(() -> !a.isLocked() && !b.isLocked());
      other
          .multiLock(other.lock(a.name()), other.lock(b.name()))
          .acquire(TestTimeouts.LONG)
          .close();
    }
  }
}
