package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class IsolatedFollowerTest {
  private static final Duration WAIT = Duration.ofMinutes(1);

  @Test
  void followerThatStillServesReads_doesNotKeepALeaseValid() throws Exception {
    try (ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.startPartitionable("syncLimit=600")) {
      ZooKeeperNode leader = ensemble.leader();
      ZooKeeperNode follower =
          ensemble.members().stream()
              .filter(member -> !member.equals(leader))
              .findFirst()
              .orElseThrow();
      try (LockClient next = LockClient.connect(leader.uri() + "?connectTimeout=1m&timeout=10s");
          LockClient isolated = LockClient.connect(follower.uri() + "?connectTimeout=1m&ttl=5s")) {
        Lease lease = isolated.lock("k").acquire(WAIT);
        assertThat(next.lock("k").tryAcquire(Duration.ofSeconds(5))).isEmpty();
        assertThat(lease.isHeld()).isTrue();
        ensemble.isolate(follower);
        assertThat(next.lock("k").acquireAsync(WAIT).thenApply(acquired -> lease.isHeld()).get())
            .isFalse();
        assertThat(follower.mode()).isEqualTo("follower");
        ensemble.heal();
      }
    }
  }
}
