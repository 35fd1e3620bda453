package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.verification.scenario.Shards;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Locks spread over a Redis Cluster stay held, even while slots migrate. */
@Tag("slow")
class RenewalDuringMigrationTest {

  /** A session must reach the slot's new server while more than 3 s of it remain. */
  private static final Duration TTL = Duration.ofSeconds(10);

  private static final int LOCKS = 50;

  @Test
  void fiftyLocks_surviveManyRenewals_andTwoSlotMigrations() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start();
        LockClient client = LockClient.builder(cluster.uri()).sessionTtl(TTL).connect()) {
      List<Lease> leases = new ArrayList<>();
      for (int i = 0; i < LOCKS; i++) {
        leases.add(client.lock("k" + i).acquire(TestTimeouts.LONG));
      }
      migrateSlot(cluster, Shards.key(0));
      migrateSlot(cluster, Shards.key(9));
      await()
          .during(TTL.multipliedBy(2))
          .atMost(TTL.multipliedBy(2).plus(TestTimeouts.LONG))
          .until(() -> leases.stream().allMatch(Lease::isHeld));
      leases.forEach(Lease::close);
    }
  }

  private static void migrateSlot(RedisCluster cluster, String key) {
    RedisServer from = cluster.primaryOf(key).orElseThrow();
    RedisServer to =
        cluster.primaries().stream().filter(server -> server != from).findFirst().orElseThrow();
    cluster.slotMigration(key, from, to).begin().complete();
    assertThat(cluster.primaryOf(key)).contains(to);
  }
}
