package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static java.time.Duration.ZERO;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisServerOptions;
import dev.holdfast.testing.server.RedisVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** A restart of a single server never allows two holders. */
@Tag("full")
@Timeout(120)
@ParameterizedClass
@MethodSource(RedisVersion.BY_DEPTH)
class GuaranteedRestartTest {

  private static final String OPTIONS = "?ttl=10s&longestTtl=10s&local=false";

  @Parameter RedisVersion version;
  @AutoClose RestartFixture redis;

  private RedisServerOptions.Builder server() {
    return RedisServer.builder().version(version.assumeAvailable());
  }

  /** After its first pause, it is too old for a failover to look like a restart. */
  private RedisServer agingServer() {
    return server().firstStart().start();
  }

  @Test
  void fullServer_thatANewProcessReachesFirst_letsHoldersReclaim() throws Exception {
    RedisServer server = server().user("holdfast", RefusalTest.minimalAcl()).start();
    redis = new RestartFixture(server, "holdfast:s3cret@", OPTIONS);
    List<Lease> leases = redis.hold("n", 40);
    redis.disconnect();
    server.restartWithoutData();
    redis.command("CONFIG", "SET", "maxmemory", "1");
    LockClient rival = redis.rival();
    var _ = rival.lock("n0").acquireAsync();
    await().until(redis::isPaused);
    redis.reconnect();
    redis.command("CONFIG", "SET", "maxmemory", "0");

    assertThatThrownBy(() -> rival.lock("free").tryLock())
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("at the latest, and awaits any clients from before the server");
    TestClients.assertCanLock(rival);
    redis.assertKept(leases, rival);
  }

  @Test
  void holderThatCannotReconnect_isReplacedOnlyAfterItsLeasesHaveEnded() throws Exception {
    redis = new RestartFixture(server().start(), OPTIONS);
    List<Lease> leases = redis.hold("n", 40);
    redis.disconnect();
    redis.server.restartWithoutData();

    LockClient rival = redis.rival();
    for (Lease old : leases) {
      try (Lease next = rival.lock(old.name()).acquire(WAIT_TIMEOUT)) {
        assertThat(old.isHeld()).isFalse();
        assertThat(next.fencingToken()).isGreaterThan(old.fencingToken());
      }
    }
  }

  @Test
  void holderWithThreeSecondsLeft_survivesARestart_butGivesUpAfterAFailover() throws Exception {
    redis = new RestartFixture(server().start(), "?ttl=3s&longestTtl=3s");
    List<Lease> leases = redis.hold("n", 1);
    redis.server.restartWithData();
    redis.assertKept(leases, redis.rival());
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast")) {
      simulateFailover();
      redis.proxy.restore();

      redis.assertLost(leases);
      assertThat(log.messages())
          .anyMatch(line -> line.matches(".*with only \\d\\S*s of its TTL left.*"));
    }
  }

  @Test
  void withMinReplicas_holderKeepsItsLocks() throws Exception {
    RedisServer primary = server().config("repl-diskless-sync-delay 0").start();
    redis = new RestartFixture(primary, "?ttl=20s&longestTtl=20s&minReplicas=1");
    try (RedisServer replica = server().replicaOf(primary).start()) {
      primary.awaitReplicas(1);
      List<Lease> leases = redis.hold("n", 40);
      redis.restartEmpty();

      LockClient rival = redis.rival();
      TestClients.assertCanLock(rival);
      redis.assertKept(leases, rival);
    }
  }

  /** A changed replication id on a promoted server looks like a failover with nothing lost. */
  private void simulateFailover() {
    redis.disconnect();
    redis.command("REPLICAOF", "127.0.0.1", "" + redis.proxy.port());
    redis.command("REPLICAOF", "NO", "ONE");
  }

  @Test
  void failover_namesTheAwaitedClient_andEndsWhenItReturnsWithoutASession() throws Exception {
    redis = new RestartFixture(agingServer(), "?ttl=4s&longestTtl=20s&local=false");
    Lease lease = redis.hold("n", 1).get(0);
    simulateFailover();
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast")) {
      CompletableFuture<Lease> next = redis.rival().lock("n0").acquireAsync();
      await().until(() -> !lease.isHeld());
      assertThat(log.messages()).anyMatch(line -> line.contains("awaits holder (pid "));
      assertThat(next).isNotDone();
      redis.command("CONFIG", "SET", "min-replicas-to-write", "1");
      long refusedBefore = redis.proxy.requests("EVALSHA");
      redis.proxy.restore();
      await().until(() -> redis.proxy.requests("EVALSHA") > refusedBefore + 1);
      redis.command("CONFIG", "SET", "min-replicas-to-write", "0");

      next.get(30, SECONDS).close();
      assertThat(redis.command("HKEYS", "{hf:0}:g")).as("reported").isEqualTo(List.of("#"));
    }
  }

  @Test
  void clientThatBeginsNoPause_thatHasRecoveredFirst_causesNoLongPause() throws Exception {
    redis = new RestartFixture(server().start(), "?ttl=10s&longestTtl=0s");
    String guaranteed = redis.server.uri() + OPTIONS;
    try (LockClient first = LockClient.connect(guaranteed)) {
      TestClients.assertCanLock(first);
    }
    List<Lease> leases = redis.hold("n", 1);
    simulateFailover();
    redis.reconnect();

    redis.assertKept(leases, redis.connect(guaranteed, "newcomer"));
  }

  @Test
  void leaseTime_isExtendedOnlyIfItOutlastsAnOldPrimary() throws Exception {
    redis = new RestartFixture(server().start(), OPTIONS + "&timeout=500ms");
    DistributedLock longLock = redis.holder.lock("long");
    DistributedLock shortLock = redis.holder.lock("short");
    assertThat(longLock.tryLock(30, 30, SECONDS)).isTrue();
    assertThat(shortLock.tryLock(30, 3, SECONDS)).isTrue();
    simulateFailover();
    redis.reconnect();

    assertThatThrownBy(() -> shortLock.tryLock(0, 300, SECONDS))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("holders reclaim their leases");
    assertThat(longLock.tryLock(30, 300, SECONDS)).isTrue();
    assertThat(longLock.getHoldCount()).isEqualTo(2);
  }

  @Test
  void acquisitionWithoutWaitTime_outlastsAnOrdinaryPause_whateverItsTimeout() throws Exception {
    redis = new RestartFixture(agingServer(), OPTIONS + "&timeout=500ms");
    TestClients.assertCanLock(redis.holder);
    simulateFailover();
    redis.reconnect();

    assertThat(redis.isPaused()).isTrue();
    redis.holder.lock("n").acquire(ZERO).close();
  }
}
