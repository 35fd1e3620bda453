package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.WAIT;
import static dev.holdfast.redis.crash.Fleet.acquireAll;
import static dev.holdfast.redis.crash.Fleet.names;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * With {@code longestTtl}, a holder keeps its locks when the primary is killed and the promoted
 * replica lacks them. The early locks are replicated, and the late ones are taken after the stall.
 */
@Tag("slow")
class LossyFailoverTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final List<String> EARLY = names("early", 20);
  private static final List<String> LATE = names("late", 20);

  /** The holder arrives last, so that only the pause can keep the rival from the late locks. */
  @Test
  void stalledReplicas_andAHolderThatReturnsAfterTheShortestPause_loseNoLock() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient holder = fleet.connect("holder", route);
      List<Lease> leases = acquireReplicated(deployment, holder);
      deployment.stallReplication();
      leases.addAll(acquireAll(holder, LATE));
      route.block();

      Rival rival = crash(deployment, fleet, leases);
      awaitEndOfShortestPause(deployment);
      route.unblock();

      assertKept(fleet, rival, leases, LATE);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void healthyReplicas_loseNoLock_andNeedNoReclaim(Topology topology) throws Exception {
    try (Deployment deployment = topology.start();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      List<Lease> leases = acquireReplicated(deployment, fleet.connect("holder"));

      assertKept(fleet, crash(deployment, fleet, leases), leases, List.of());
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void stalledReplicas_loseNoLock(Topology topology) throws Exception {
    try (Deployment deployment = topology.start();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient holder = fleet.connect("holder");
      List<Lease> leases = acquireReplicated(deployment, holder);
      deployment.stallReplication();
      leases.addAll(acquireAll(holder, LATE));

      assertKept(fleet, crash(deployment, fleet, leases), leases, LATE);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void stalledReplicas_thatLackTheSession_loseNoLock(Topology topology) throws Exception {
    try (Deployment deployment = topology.start();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      // Without any session, a recently started replica would look like an empty restart.
      acquireReplicated(deployment, fleet.connect("bystander"));
      deployment.stallReplication();
      LockClient holder = fleet.connect("holder");
      List<Lease> leases = acquireAll(holder, LATE);

      assertKept(fleet, crash(deployment, fleet, leases), leases, LATE);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void stalledReplicas_withMinReplicas_grantNoLateLock_andLoseNoEarlyOne(Topology topology)
      throws Exception {
    try (Deployment deployment = topology.start();
        Fleet fleet = Fleet.of(deployment, TTL, "&minReplicas=1")) {
      LockClient holder = fleet.connect("holder");
      List<Lease> leases = acquireReplicated(deployment, holder);
      deployment.stallReplication();
      Fleet.assertAllRefused(holder, LATE);

      assertKept(fleet, crash(deployment, fleet, leases), leases, List.of());
    }
  }

  @Test
  @Tag("full")
  void stalledReplica_promotedByPriority_losesNoLockThatTheOtherConfirmed() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        Fleet fleet = Fleet.of(deployment, TTL, "&minReplicas=1")) {
      RedisServer preferred = deployment.replicas().get(0);
      deployment.prefer(preferred);
      LockClient holder = fleet.connect("holder");
      List<Lease> leases = acquireReplicated(deployment, holder);
      deployment.stallReplication(preferred);
      leases.addAll(acquireAll(holder, LATE));

      Rival rival = crash(deployment, fleet, leases);

      assertThat(deployment.awaitPromotion()).isSameAs(preferred);
      assertKept(fleet, rival, leases, LATE);
    }
  }

  private static List<Lease> acquireReplicated(Deployment deployment, LockClient holder) {
    List<Lease> leases = new ArrayList<>(acquireAll(holder, EARLY));
    deployment.awaitReplication();
    return leases;
  }

  /** Kills the primary. The rival's requests wait for its successor. */
  private static Rival crash(Deployment deployment, Fleet fleet, List<Lease> leases) {
    LockClient rival = fleet.connect("rival");
    deployment.firstPrimary().kill();
    return new Rival(rival, leases);
  }

  /** Waits until a pause that awaited nobody would have ended, with a second to spare. */
  private static void awaitEndOfShortestPause(Deployment deployment) {
    try (RawRedis raw = deployment.awaitPromotion().raw()) {
      Object pause =
          await()
              .atMost(WAIT)
              .until(
                  () -> raw.command("HGET", deployment.shard().sessions(), "@"),
                  field -> field != null);
      long earliestEnd = Long.parseLong(pause.toString().split(" ", -1)[1]);
      await().atMost(WAIT).until(() -> System.currentTimeMillis() > earliestEnd + 1_000);
    }
  }

  private static void assertKept(
      Fleet fleet, Rival rival, List<Lease> leases, List<String> unreplicated) throws Exception {
    rival.assertWaitsBehindEveryHolder();
    await()
        .atMost(WAIT)
        .untilAsserted(
            () -> assertThat(fleet.reclaimed()).containsExactlyInAnyOrderElementsOf(unreplicated));

    Fleet.releaseAll(leases);

    rival.assertSucceedsEveryHolder();
    assertThat(fleet.lost()).isEmpty();
  }
}
