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
  void followerThatStillAnswersReads_doesNotKeepALeaseValid() throws Exception {
    try (ZooKeeperEnsemble three = ZooKeeperEnsemble.startPartitionable("syncLimit=600")) {
      ZooKeeperNode leader = three.leader();
      ZooKeeperNode follower =
          three.members().stream()
              .filter(member -> !member.equals(leader))
              .findFirst()
              .orElseThrow();
      try (LockClient next = LockClient.connect(leader.uri() + "?connectTimeout=1m&timeout=10s");
          LockClient cut = LockClient.connect(follower.uri() + "?connectTimeout=1m&ttl=5s")) {
        Lease lease = cut.lock("k").acquire(WAIT);
        assertThat(next.lock("k").tryAcquire(Duration.ofSeconds(5))).isEmpty();
        assertThat(lease.isHeld()).isTrue();
        three.isolate(follower);
        assertThat(next.lock("k").acquireAsync(WAIT).thenApply(taken -> lease.isHeld()).get())
            .isFalse();
        assertThat(follower.mode()).isEqualTo("follower");
        three.heal();
      }
    }
  }
}
