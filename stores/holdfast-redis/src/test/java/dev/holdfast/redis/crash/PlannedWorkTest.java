package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.TAG;
import static dev.holdfast.redis.crash.Deployment.WAIT;
import static dev.holdfast.redis.crash.Deployment.command;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restarts of replicas and orderly departures of clients do not cause the long pause. */
@Tag("slow")
class PlannedWorkTest {

  /** A long pause outlasts every wait of these tests, and no session is renewed. */
  private static final Duration TTL = ofMinutes(10);

  @ParameterizedTest
  @CsvSource({"SENTINEL, false", "SENTINEL, true", "CLUSTER, true"})
  @CiCases("SENTINEL, false")
  void rollingRestart_pausesBriefly(Topology topology, boolean keepData) throws Exception {
    try (Deployment deployment = topology.start();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      List<Lease> leases = Fleet.acquireAll(fleet.connect("holder"), Fleet.names("held", 5));
      for (RedisServer replica : deployment.replicas()) {
        if (keepData) {
          replica.restartWithData();
        } else {
          replica.restartWithoutData();
        }
        await().atMost(WAIT).until(() -> command(replica, "ROLE").contains("connected"));
      }
      deployment.awaitReplication();

      if (deployment instanceof SentinelDeployment sentinel) {
        sentinel.awaitAgreementOn(sentinel.group().failOver());
      } else if (deployment instanceof ClusterDeployment nodes) {
        nodes.cluster().awaitHealthy();
        nodes.cluster().failOverTo(deployment.replicas().get(0));
      }

      new Rival(fleet.connect("rival"), leases).assertWaitsBehindEveryHolder();
    }
  }

  /** A primary changes its replication id when its first replica attaches. */
  @Test
  @Tag("full")
  void rollingRestart_pausesBriefly_ifTheClientConnectedBeforeTheReplicas() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel()) {
      deployment.replicas().forEach(RedisServer::kill);
      deployment.firstPrimary().restartWithoutData();
      try (LockClient early = LockClient.connect(deployment.uri() + "?ttl=5s&longestTtl=5s")) {
        deployment.replicas().forEach(RedisServer::restartWithoutData);
        deployment.awaitReplication();
        early.lock("job").acquire(WAIT).close();
      }
      deployment.awaitReplication();

      deployment.awaitAgreementOn(deployment.group().failOver());

      try (LockClient next = LockClient.connect(deployment.uri() + "?longestTtl=10m")) {
        assertThat(next.lock("job").tryAcquire(WAIT)).isPresent();
      }
    }
  }

  @Test
  @Tag("full")
  void clientsThatShutDownAfterACrash_areNotAwaited() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient idle = withSession(fleet.connect("idle"));
      LockClient working = fleet.connect("working");
      Lease lease = working.lock("job").acquire(WAIT);
      deployment.awaitReplication();
      deployment.firstPrimary().kill();

      var _ = lease.closeAsync();
      var shutdown =
          CompletableFuture.runAsync(() -> idle.shutdown(WAIT), run -> new Thread(run).start());
      working.shutdown(WAIT);
      shutdown.join();

      deployment.awaitAgreementOn(deployment.awaitPromotion());
      assertThat(fleet.connect("next").lock("job").tryAcquire(WAIT)).isPresent();
    }
  }

  @Test
  @Tag("full")
  void clientThatShutsDownInAPlannedFailover_isNotAwaited() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient idle = withSession(fleet.connect("idle"));
      deployment.awaitReplication();
      command(deployment.group().sentinels().get(0), "SENTINEL", "FAILOVER", RedisSentinel.MASTER);
      RedisServer promoted = deployment.awaitPromotion();

      idle.shutdown(WAIT);

      deployment.awaitAgreementOn(promoted);
      assertThat(fleet.connect("next").lock("job").tryAcquire(WAIT)).isPresent();
    }
  }

  @Test
  @Tag("full")
  void firstPauseOfACluster_beginsInEveryShard_andSoDoesThatAfterAFailover() throws Exception {
    try (ClusterDeployment deployment = new ClusterDeployment(ofSeconds(5), 1);
        LockClient client = LockClient.connect(deployment.uri() + "?local=false")) {
      AtomicLong pausedNanos = new AtomicLong();
      client.addListener(
          new LockListener() {
            @Override
            public void onGrantsPaused(Duration interval) {
              pausedNanos.addAndGet(interval.toNanos());
            }
          });
      long startNanos = System.nanoTime();
      var first =
          Stream.of(TAG, "a", "b").map(name -> client.lock(name).acquireAsync(WAIT)).toList();
      first.forEach(call -> call.join().close());
      assertThat(pausedNanos.get())
          .as("counted once")
          .isBetween(1L, System.nanoTime() - startNanos);
      awaitEveryShardPastItsPause(deployment.cluster());

      deployment.cluster().failOverTo(deployment.replicas().get(0));
      client.lock(TAG).acquire(WAIT).close();

      awaitEveryShardPastItsPause(deployment.cluster());
      assertThat(client.status().sessions()).hasSizeLessThanOrEqualTo(3);
    }
  }

  private static void awaitEveryShardPastItsPause(RedisCluster cluster) {
    for (int shard = 0; shard < ShardKeys.shardCount(true); shard++) {
      ShardKeys keys = ShardKeys.inCluster("hf", shard);
      String roster = keys.withRoster(new String[0])[0];
      try (RawRedis raw = cluster.primaryOf(roster).orElseThrow().raw()) {
        String runId = raw.info("server").get("run_id");
        await()
            .atMost(WAIT)
            .pollDelay(Duration.ZERO)
            .untilAsserted(() -> {
              assertThat(raw.command("HGET", roster, "#")).as(roster).asString().contains(runId);
              assertThat(raw.command("HGET", keys.sessions(), "@")).isNull();
            });
      }
    }
  }

  private static LockClient withSession(LockClient client) throws InterruptedException {
    client.lock(TAG + "used").acquire(WAIT).close();
    return client;
  }
}
