package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests failures of members in a three-member etcd cluster. */
@Tag("slow")
class EtcdClusterTest {

  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String REVOKED_AS_EXPIRED = "etcd_debugging_server_lease_expired_total";

  private static EtcdCluster cluster;

  @BeforeAll
  static void start() {
    cluster = EtcdCluster.start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static LockClient client() {
    return LockClient.builder(cluster.uri()).sessionTtl(TTL).connect();
  }

  private static void awaitLeader() {
    await().atMost(WAIT).ignoreExceptions().until(() -> cluster.leader() != null);
  }

  /** Since 3.4.31 and 3.5.13, a member checks its leadership first: see etcd-io/etcd#15247. */
  private static boolean revokesAsFormerLeader(String version) {
    String[] parts = version.split("\\D", -1);
    int patch = Integer.parseInt(parts[2]);
    return (version.startsWith("3.4.") && patch < 31) || (version.startsWith("3.5.") && patch < 13);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  @CiCases("0")
  void memberFrozenForThreeTtls_noSessionIsLost_andOthersAreServed(int index) throws Exception {
    awaitLeader();
    EtcdServer frozen = cluster.members().get(index);
    try (LockClient a = client();
        LockClient b = client()) {
      Lease held = a.lock("held").acquire(WAIT);
      long revokedBefore = frozen.raw().metric(REVOKED_AS_EXPIRED);
      boolean mayRevoke = revokesAsFormerLeader(frozen.raw().version());
      frozen.pause();
      try {
        long start = System.nanoTime();
        long lastToken = 0;
        while (System.nanoTime() - start < TTL.multipliedBy(3).toNanos()) {
          try (Lease lease = b.lock("contended").acquire(WAIT)) {
            assertThat(lease.fencingToken()).isGreaterThan(lastToken);
            lastToken = lease.fencingToken();
          }
          assertThat(held.isHeld()).isTrue();
        }
      } finally {
        frozen.resume();
      }
      // A former leader may wrongly report leases as expired, since it missed their renewals.
      // Older releases can also revoke them, which no client can prevent. The metric counts only
      // the revocations that this member has proposed and the cluster has applied.
      await()
          .during(TTL)
          .atMost(TTL.multipliedBy(2))
          .until(() ->
              held.isHeld()
                  || (mayRevoke && frozen.raw().metric(REVOKED_AS_EXPIRED) > revokedBefore));
    }
  }

  @Test
  void leaderKilled_lockStaysHeld_andWaiterAcquiresAfterRelease() throws Exception {
    awaitLeader();
    EtcdServer leader = cluster.leader();
    try (LockClient a = client();
        LockClient b = client()) {
      Lease held = a.lock("n").acquire(WAIT);
      var waiting = b.lock("n").acquireAsync(WAIT).toCompletableFuture();
      await().atMost(WAIT).until(() -> a.lock("n").inspect().queue().size() == 1);
      leader.kill();
      try {
        await().atMost(WAIT).ignoreExceptions().until(a.lock("n")::isLocked);
        assertThat(held.isHeld()).isTrue();
        held.close();
        try (Lease next = waiting.get()) {
          assertThat(next.fencingToken()).isGreaterThan(held.fencingToken());
        }
      } finally {
        leader.restart();
        awaitLeader();
      }
    }
  }

  @Test
  void wholeClusterDown_callsFail_andClientRecoversAfterRestart() throws Exception {
    awaitLeader();
    try (LockClient client = client()) {
      client.lock("n").acquire(WAIT).close();
      cluster.members().forEach(EtcdServer::kill);
      try {
        assertThatThrownBy(() -> client.lock("n").tryLock())
            .isInstanceOf(StoreUnavailableException.class);
        assertThatThrownBy(() -> client.lock("n").acquire(Duration.ofSeconds(1)))
            .isInstanceOf(StoreUnavailableException.class);
      } finally {
        cluster.members().forEach(EtcdServer::restart);
      }
      awaitLeader();
      client.lock("n").acquire(WAIT).close();
    }
  }

  @Test
  void historyCompacted_waitersAreServed() throws Exception {
    awaitLeader();
    try (LockClient a = client();
        LockClient b = client()) {
      Lease held = a.lock("n").acquire(WAIT);
      var waiting = b.lock("n").acquireAsync(WAIT).toCompletableFuture();
      await().atMost(WAIT).until(() -> a.lock("n").inspect().queue().size() == 1);
      cluster.members().get(0).raw().compact();
      held.close();
      waiting.get().close();
    }
  }
}
