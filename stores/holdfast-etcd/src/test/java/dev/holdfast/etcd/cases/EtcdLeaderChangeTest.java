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

/** An etcd leader election extends a dead holder's lease by one TTL, and no more. */
@Tag("slow")
class EtcdLeaderChangeTest {

  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration WAIT = Duration.ofSeconds(60);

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
      // Simulates a dead holder: its lease is never renewed.
      raw.call("lease/grant", "{\"ID\":\"4711\",\"TTL\":\"" + TTL.toSeconds() + "\"}");
      raw.put("hf/lock/k/dead", "v=1 units=all", 4711);
      String oldLeaderId = raw.leader();
      cluster.leader().kill();
      // The follower reports the old leader until it detects the failure.
      await()
          .atMost(WAIT)
          .ignoreExceptions()
          .until(() -> !List.of("0", oldLeaderId).contains(raw.leader()));
      await().atMost(WAIT).ignoreExceptions().until(client.lock("k")::isLocked);

      assertThat(client.lock("k").tryLock(Duration.ofSeconds(1))).isFalse();
      // The new leader resets every etcd lease to its TTL plus the election timeout.
      assertThat(client.lock("k").remaining()).isLessThan(TTL.multipliedBy(2));
      try (Lease lease = client.lock("k").acquire(WAIT)) {
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }
}
