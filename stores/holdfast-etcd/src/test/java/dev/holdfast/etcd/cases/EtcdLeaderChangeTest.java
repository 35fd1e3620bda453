package dev.holdfast.etcd.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** C017: an election gives a dead holder its whole TTL again, and no more than that. */
@Tag("slow")
class EtcdLeaderChangeTest {

  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofSeconds(60);

  @Test
  void leaderKilled_deadHoldersLockIsFreeOneTtlAfterTheElection() throws Exception {
    try (EtcdCluster cluster = EtcdCluster.start();
        LockClient client = LockClient.builder(cluster.uri()).sessionTtl(TTL).connect()) {
      EtcdServer follower =
          cluster.members().stream()
              .filter(member -> !member.raw().leader().equals(member.raw().member()))
              .findFirst()
              .orElseThrow();
      RawEtcd raw = follower.raw();
      // A holder that has died: nobody renews its lease.
      raw.call("lease/grant", "{\"ID\":\"4711\",\"TTL\":\"" + TTL.toSeconds() + "\"}");
      raw.put("hf/lock/k/dead", "v=1 units=all", 4711);
      String before = raw.leader();
      cluster.leader().kill();
      // Until it notices, it names the one that was killed.
      await()
          .atMost(LONG)
          .ignoreExceptions()
          .until(() -> !List.of("0", before).contains(raw.leader()));
      await().atMost(LONG).ignoreExceptions().until(client.lock("k")::isLocked);

      assertThat(client.lock("k").tryLock(Duration.ofSeconds(1))).isFalse();
      // The new leader grants one TTL plus its election timeout.
      assertThat(client.lock("k").remaining()).isLessThan(TTL.multipliedBy(2));
      try (Lease lease = client.lock("k").acquire(LONG)) {
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }
}
