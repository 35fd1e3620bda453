package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Grants that too few replicas confirm leave no state in the store or the client. */
class UnreplicatedGrantTest {

  private static final int ATTEMPTS = 5;

  @Test
  void attemptsWhileTheReplicaIsPaused_fail_andLeaveTheLockFree() throws Exception {
    try (RedisServer primary = RedisServer.start();
        RedisServer replica = RedisServer.builder().replicaOf(primary).start()) {
      primary.awaitReplicas(1);
      // Without a pause after the start, which a short wait would report instead of the replica.
      String uri = primary.uri() + "?minReplicas=1&minReplicasTimeout=200ms&longestTtl=0s";
      try (LockClient a = LockClient.connect(uri);
          // Client b has no minReplicas option, because the resumed replica may be slow to catch
          // up.
          LockClient b = LockClient.connect(primary.uri())) {
        DistributedLock lock = a.lock("k");
        replica.pause();
        for (int i = 0; i < ATTEMPTS; i++) {
          assertThatThrownBy(() -> lock.tryLock(Duration.ofMillis(200)))
              .isInstanceOf(StoreRefusedException.class);
        }
        replica.resume();
        assertThat(lock.getHoldCount()).isZero();
        assertThat(b.lock("k").tryLock(TestTimeouts.LONG)).isTrue();
      }
    }
  }
}
