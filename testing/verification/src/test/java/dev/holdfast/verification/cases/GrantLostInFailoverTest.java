package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A failover promotes a replica that lacks a grant. If clients do not wait for replication, two of
 * them can briefly hold the lock. The former holder is notified once it finds the new primary
 * ({@code STORE_SAID}: the store reported the loss), and the new holder has the higher fencing
 * token. If a client waits for replication ({@code minReplicas}), its acquisition fails instead.
 */
@Tag("slow")
class GrantLostInFailoverTest {

  private static final Duration TTL = Duration.ofSeconds(20);

  @Test
  void withoutThePause_failoverToALaggingReplica_reportsTheLoss_andTheNextTokenIsHigher()
      throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    try (RedisSentinel group = RedisSentinel.builder().start();
        LockClient a =
            LockClient.builder(group.uri() + "?longestTtl=0s").sessionTtl(TTL).connect();
        LockClient b =
            LockClient.builder(group.uri() + "?longestTtl=0s").sessionTtl(TTL).connect()) {
      Lease replicated = a.lock("known").acquire(TestTimeouts.LONG);
      b.semaphore("k").trySetPermits(1);
      RedisServer primary = group.primary();
      try (RawRedis raw = primary.raw()) {
        raw.command("PING");
        assertThat(raw.command("WAIT", "2", "10000")).isEqualTo(2L);
        // Forbid replication, and disconnect the replicas.
        raw.command("ACL", "SETUSER", "default", "-psync", "-sync");
        raw.command("CLIENT", "KILL", "TYPE", "replica");
      }
      Lease unreplicated = a.lock("k").acquire(TestTimeouts.LONG);
      Lease readLease = a.readWriteLock("read").readLock().acquire(TestTimeouts.LONG);
      Permits permit = a.semaphore("k").acquire(1, TestTimeouts.LONG);
      primary.kill();
      group.awaitNewPrimary(primary);

      await().atMost(TestTimeouts.LONG).until(() -> !unreplicated.isHeld());
      assertThat(unreplicated.lossReason()).contains(LossReason.STORE_SAID);
      assertThatThrownBy(unreplicated::close).isInstanceOf(LockLostException.class);
      await().atMost(TestTimeouts.LONG).until(() -> !readLease.isHeld() && !permit.isHeld());
      assertThat(permit.lossReason()).contains(LossReason.STORE_SAID);
      try (Lease next = b.lock("k").acquire(TestTimeouts.LONG);
          Lease writeLease = b.readWriteLock("read").writeLock().acquire(TestTimeouts.LONG);
          Permits nextPermit = b.semaphore("k").acquire(1, TestTimeouts.LONG)) {
        assertThat(next.fencingToken()).isGreaterThan(unreplicated.fencingToken());
        assertThat(writeLease.fencingToken()).isGreaterThan(readLease.fencingToken());
        assertThat(nextPermit.isHeld()).isTrue();
      }
      assertThat(replicated.isHeld()).isTrue();
      replicated.close();
    }
  }

  @Test
  void withMinReplicas_theGrantIsRefused_andLeavesNothing() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    try (RedisSentinel group = RedisSentinel.builder().start();
        LockClient a = LockClient.connect(group.uri() + "?minReplicas=1&longestTtl=0s");
        LockClient b = LockClient.connect(group.uri() + "?longestTtl=0s")) {
      List<RedisServer> replicas = group.replicas();
      replicas.forEach(RedisServer::pause);
      assertThatThrownBy(() -> a.lock("k").acquire(TestTimeouts.LONG))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("minReplicas=1");
      assertThatThrownBy(() -> a.lock("k").lock()).isInstanceOf(StoreRefusedException.class);
      assertThat(a.lock("k").getHoldCount()).isZero();
      assertThat(a.status().held()).isEmpty();
      RedisServer primary = group.primary();
      try (RawRedis raw = primary.raw()) {
        await()
            .atMost(TestTimeouts.LONG)
            .until(() -> raw.command("KEYS", "*:k"), List.of()::equals);
      }
      replicas.forEach(RedisServer::resume);
      // Late replication must not restore the refused grant.
      group.awaitHealthy();
      group.failOver();
      await().atMost(TestTimeouts.LONG).ignoreExceptions().until(() -> acquireAndRelease(b));
    }
  }

  private static boolean acquireAndRelease(LockClient client) throws Exception {
    client.lock("k").acquire(TestTimeouts.LONG).close();
    return true;
  }
}
