package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.WAIT;
import static dev.holdfast.redis.crash.Fleet.acquireAll;
import static dev.holdfast.redis.crash.Fleet.names;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under Sentinel, a primary that is cut off with its holder cannot keep renewing its leases. */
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
      assertThat(withoutSession.lock("free").tryAcquire(Duration.ZERO)).isPresent();
    }
  }

  private static void assertStaysHeld(Lease lease) {
    await().during(TTL.plusSeconds(1)).atMost(WAIT).until(lease::isHeld);
  }
}
