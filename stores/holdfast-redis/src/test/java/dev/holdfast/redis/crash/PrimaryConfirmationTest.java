package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.TAG;
import static dev.holdfast.redis.crash.Deployment.WAIT;
import static dev.holdfast.redis.crash.Fleet.acquireAll;
import static dev.holdfast.redis.crash.Fleet.names;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A primary that is cut off with some clients cannot keep their sessions and grants valid. */
@Tag("slow")
class PrimaryConfirmationTest {

  private static final Duration TTL = Duration.ofSeconds(6);

  @Test
  void primaryThatIsCutOffWithItsHolder_stopsRenewingBeforeItsSuccessorGrants() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient holder = fleet.connect("holder", route);
      List<Lease> leases = new ArrayList<>(acquireAll(holder, names("early", 20)));
      deployment.awaitReplication();
      route.block();
      deployment.isolateFirstPrimary();
      leases.addAll(acquireAll(holder, names("late", 20)));
      deployment.awaitAgreementOn(deployment.awaitPromotion());

      new Rival(fleet.connect("rival"), leases).assertSucceedsEveryHolder();

      assertThatThrownBy(() -> holder.lock("new session").acquire(Duration.ofSeconds(3)))
          .isInstanceOf(StoreUnavailableException.class);
    }
  }

  /** The other replica keeps acknowledging the former primary's writes. */
  @Test
  @Tag("full")
  void oneOfTwoReplicas_doesNotConfirmThePrimary() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      Lease lease = fleet.connect("holder", route).lock("n").acquire(WAIT);
      route.block();
      deployment.stallReplication(deployment.replicas().get(0));

      await().atMost(TTL.plusSeconds(2)).until(() -> !lease.isHeld());
    }
  }

  @Test
  @Tag("full")
  void listedSentinelThatHasLostItsPeers_doesNotConfirmThePrimary() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel()) {
      List<RedisServer> sentinels = deployment.group().sentinels();
      String uri = "redis-sentinel://127.0.0.1:%d/main?ttl=6s".formatted(sentinels.get(0).port());
      try (LockClient holder = LockClient.connect(uri)) {
        Lease lease = holder.lock("n").acquire(WAIT);
        deployment.stallReplication();
        assertStaysHeld(lease);
        sentinels.subList(1, 3).forEach(RedisServer::kill);

        await().atMost(WAIT).until(() -> !lease.isHeld());
      }
    }
  }

  @Test
  @Tag("full")
  void oneOfTwoListedSentinels_confirmsThePrimary_ifItReachesTheThird() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel()) {
      List<RedisServer> sentinels = deployment.group().sentinels();
      String uri =
          "redis-sentinel://127.0.0.1:%d,127.0.0.1:%d/main?ttl=6s"
              .formatted(sentinels.get(0).port(), sentinels.get(1).port());
      try (LockClient holder = LockClient.connect(uri)) {
        Lease lease = holder.lock("n").acquire(WAIT);
        sentinels.get(0).kill();
        deployment.replicas().get(0).kill();

        assertStaysHeld(lease);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"replicas", "sentinels"})
  void deadReplicasOrSentinelsAlone_costNoLease(String dead) throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      Lease lease = fleet.connect("holder").lock("n").acquire(WAIT);
      LockClient withoutSession = fleet.connect("other");
      (dead.equals("replicas") ? deployment.replicas() : deployment.group().sentinels())
          .forEach(RedisServer::kill);

      assertStaysHeld(lease);
      assertThat(withoutSession.lock("free").tryAcquire(WAIT)).isPresent();
    }
  }

  /** The old primary expires the holder's session while the waiter's is still valid. */
  @Test
  @Tag("full")
  void primaryThatIsCutOffWithAWaiter_doesNotGiveItTheLockOfAHolderThatHasMoved() throws Exception {
    Duration ttl = Duration.ofSeconds(24);
    try (SentinelDeployment deployment = Topology.startSentinel();
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, ttl, "")) {
      List<RedisServer> servers = new ArrayList<>(deployment.replicas());
      servers.add(deployment.firstPrimary());
      Lease lease = fleet.connectAsUser("holder", servers).lock("n").acquire(WAIT);
      await().atMost(WAIT).until(() -> lease.remaining().compareTo(ttl.minusSeconds(6)) < 0);
      LockClient waiter = fleet.connect("waiter", route);
      var _ = waiter.lock("own").acquire(WAIT);
      var call = waiter.lock("n").acquireAsync(WAIT);
      deployment.awaitReplication();
      route.block();
      deployment.isolateFirstPrimary();
      Deployment.command(deployment.firstPrimary(), "ACL", "DELUSER", "holder");

      await().during(ttl).atMost(WAIT).failFast(call::isDone).until(lease::isHeld);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"replicas", "sentinels"})
  @Tag("full")
  void slowLinks_costNoLease_evenWithOnlyOneProof(String dead) throws Exception {
    Duration ttl = Duration.ofSeconds(15);
    try (SentinelDeployment deployment = Topology.startSentinel();
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, ttl, "")) {
      LockClient client = fleet.connect("holder", route);
      route.delay(Duration.ofMillis(400));
      deployment.group().delayFirstPrimary(Duration.ofMillis(400));
      (dead.equals("replicas") ? deployment.replicas() : deployment.group().sentinels())
          .forEach(RedisServer::kill);

      Lease lease = client.lock("n").acquire(WAIT);

      await().during(ttl.plusSeconds(1)).atMost(WAIT).until(lease::isHeld);
    }
  }

  /** With Redis's default node timeout, the primary accepts writes for at least 15 s. */
  @Test
  void clusterPrimaryThatIsCutOffWithItsClients_renewsAndOpensNoSession() throws Exception {
    try (ClusterDeployment deployment = new ClusterDeployment(Duration.ofSeconds(15), 1);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      List<RedisServer> servers = deployment.cluster().servers();
      Lease lease = fleet.connectAsUser("cut-off", servers).lock(TAG + "n").acquire(WAIT);
      LockClient withoutSession = fleet.connectAsUser("cut-off", servers);
      deployment.isolateFirstPrimary();
      servers.stream()
          .filter(server -> !server.equals(deployment.firstPrimary()))
          .forEach(server -> Deployment.command(server, "ACL", "DELUSER", "cut-off"));

      assertThatThrownBy(() -> withoutSession.lock(TAG + "late").acquire(Duration.ZERO))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("may have been replaced");
      await().atMost(TTL.plusSeconds(2)).until(() -> !lease.isHeld());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"its replica", "the other primaries"})
  @Tag("full")
  void inACluster_eitherProofKeepsALease(String dead) throws Exception {
    try (ClusterDeployment deployment = new ClusterDeployment(WAIT, 1);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      Lease lease = fleet.connect("holder").lock(TAG + "n").acquire(WAIT);
      LockClient withoutSession = fleet.connect("other");
      (dead.equals("its replica") ? deployment.replicas() : deployment.cluster().primaries())
          .stream()
              .filter(server -> !server.equals(deployment.firstPrimary()))
              .forEach(RedisServer::kill);

      assertStaysHeld(lease);
      assertThat(withoutSession.lock(TAG + "free").tryAcquire(Duration.ZERO)).isPresent();
    }
  }

  @Test
  @Tag("full")
  void primariesThatHaveLeftTheCluster_areNoLongerAsked() throws Exception {
    try (ClusterDeployment deployment = new ClusterDeployment(WAIT, 1);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      RedisCluster cluster = deployment.cluster();
      RedisServer last = deployment.firstPrimary();
      for (int shard = 0; shard < ShardKeys.shardCount(true); shard++) {
        String key = ShardKeys.inCluster("hf", shard).sessions();
        RedisServer owner = cluster.primaryOf(key).orElseThrow();
        if (!owner.equals(last)) {
          cluster.slotMigration(key, owner, last).begin().complete();
        }
      }
      Lease lease = fleet.connect("holder").lock("n").acquire(WAIT);
      for (RedisServer server : cluster.primaries()) {
        if (!server.equals(last)) {
          String id = RedisCluster.id(server);
          server.kill();
          Deployment.command(last, "CLUSTER", "FORGET", id);
        }
      }
      deployment.replicas().forEach(RedisServer::kill);

      assertStaysHeld(lease);
    }
  }

  private static void assertStaysHeld(Lease lease) {
    await().during(TTL.plusSeconds(1)).atMost(WAIT).until(lease::isHeld);
  }
}
