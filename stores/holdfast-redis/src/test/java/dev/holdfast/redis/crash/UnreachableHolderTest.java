package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.WAIT;
import static dev.holdfast.redis.crash.Fleet.acquireAll;
import static dev.holdfast.redis.crash.Fleet.names;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * With {@code longestTtl}, a holder that cannot reach the new primary is replaced only after its
 * leases have ended.
 */
@Tag("full")
class UnreachableHolderTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final List<String> EARLY = names("early", 20);
  private static final List<String> LATE = names("late", 20);

  @Test
  void holderThatCannotFindTheNewPrimary_isReplacedAfterItsLeasesEnd() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel();
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient holder = fleet.connect("holder", route);
      List<Lease> leases = new ArrayList<>(acquireAll(holder, EARLY));
      deployment.awaitReplication();
      deployment.stallReplication();
      leases.addAll(acquireAll(holder, LATE));
      route.block();

      deployment.firstPrimary().kill();

      assertReplacedAfterExpiry(deployment, fleet, leases);
    }
  }

  /** The old primary keeps running, so this needs the recommended lag. */
  @ParameterizedTest(name = "minReplicas={0}")
  @ValueSource(ints = {0, 1})
  void holderThatIsCutOffWithThePrimary_isReplacedAfterItsLeasesEnd(int minReplicas)
      throws Exception {
    try (SentinelDeployment deployment = new SentinelDeployment(Duration.ofSeconds(5));
        SentinelRoute route = new SentinelRoute(deployment);
        Fleet fleet = Fleet.of(deployment, TTL, "&minReplicas=" + minReplicas)) {
      LockClient holder = fleet.connect("holder", route);
      List<Lease> leases = new ArrayList<>(acquireAll(holder, EARLY));
      deployment.awaitReplication();
      route.block();

      deployment.isolateFirstPrimary();
      if (minReplicas == 0) {
        leases.addAll(acquireAll(holder, LATE));
      } else {
        Fleet.assertAllRefused(holder, LATE);
      }

      assertReplacedAfterExpiry(deployment, fleet, leases);
    }
  }

  private static void assertReplacedAfterExpiry(
      SentinelDeployment deployment, Fleet fleet, List<Lease> leases) {
    deployment.awaitAgreementOn(deployment.awaitPromotion());
    Rival rival = new Rival(fleet.connect("rival"), leases);
    assertThat(leases).as("leases when the rival arrives").allMatch(Lease::isHeld);

    rival.assertSucceedsEveryHolder();

    List<String> names = leases.stream().map(Lease::name).toList();
    await()
        .atMost(WAIT)
        .untilAsserted(() -> assertThat(fleet.lost()).containsExactlyInAnyOrderElementsOf(names));
    assertThat(fleet.reclaimed()).isEmpty();
  }
}
