package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.VirtualSession;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests releasing some of a lease's permits (units) during network faults. The outcome {@code
 * SHRUNK} means that such a partial release succeeded, and the loss reason {@code STORE_SAID} that
 * the store reported the loss.
 */
class PartialReleaseTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "s");

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "partial-release-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, time);
  private final FaultyNetwork network = FaultyNetwork.to("memory://" + name, Faults.scriptedOnly());
  private final LockClient client =
      LockClient.builder(network.uri())
          .sessionTtl(TTL)
          .time(time, time)
          .shutdownHook(false)
          .callbackExecutor(time)
          .lazyConnect(true)
          .connect();

  private EngineLease acquire() {
    CompletableFuture<Permits> pending = client.semaphore(SEMAPHORE.name()).acquireAsync(4);
    assertThat(time.runUntil(pending::isDone, SHORT)).isTrue();
    return HandleInternals.engineLease(pending.join());
  }

  @BeforeEach
  void setPermits() {
    VirtualSession operator = new VirtualSession(time, "memory://" + name, "operator");
    operator.await(
        operator.session.changePermits(
            new PermitsChange(new RequestId("operator-1"), SEMAPHORE, Action.SET, 4)));
    operator.await(operator.session.close());
  }

  @AfterEach
  void close() {
    assertThat(network.store().violations()).isEmpty();
    network.close();
    storeState.close();
  }

  private CompletableFuture<ReleaseOutcome> releaseUnits(EngineLease lease, int units) {
    CompletableFuture<ReleaseOutcome> release = lease.queue().release(lease, units);
    if (release == null) {
      throw new AssertionError("The lease holds fewer units than are to be released");
    }
    return release;
  }

  private int unitsInTheStore() {
    return storeState.inspect(SEMAPHORE).holders().stream().mapToInt(LockView.Holder::units).sum();
  }

  private void assertOutcome(CompletableFuture<ReleaseOutcome> release, ReleaseOutcome outcome) {
    assertThat(time.runUntil(release::isDone, SHORT)).isTrue();
    assertThat(release.join()).isEqualTo(outcome);
  }

  @Test
  void releaseWhileDisconnected_isSentAfterTheReconnect() {
    EngineLease lease = acquire();
    network.store().disconnect();
    CompletableFuture<ReleaseOutcome> first = releaseUnits(lease, 1);
    CompletableFuture<ReleaseOutcome> second = releaseUnits(lease, 2);
    time.advance(SHORT);
    assertThat(first.isDone()).isFalse();
    assertThat(lease.units()).isEqualTo(1);
    assertThat(unitsInTheStore()).isEqualTo(4);

    network.store().reconnect();

    assertOutcome(first, ReleaseOutcome.SHRUNK);
    assertOutcome(second, ReleaseOutcome.SHRUNK);
    assertThat(unitsInTheStore()).isEqualTo(1);
    assertThat(lease.held(time.nanos())).isTrue();
  }

  @Test
  void lostResponse_isRetried() {
    EngineLease lease = acquire();
    CompletableFuture<ReleaseOutcome> release = releaseUnits(lease, 3);
    network.store().disconnect(Duration.ofMillis(100));

    assertOutcome(release, ReleaseOutcome.SHRUNK);
    assertThat(unitsInTheStore()).isEqualTo(1);
  }

  @Test
  void fullRelease_alsoCompletesAPendingPartialRelease() {
    EngineLease lease = acquire();
    network.store().disconnect();
    CompletableFuture<ReleaseOutcome> partialRelease = releaseUnits(lease, 1);
    CompletableFuture<ReleaseOutcome> fullRelease = lease.queue().release(lease);
    network.store().reconnect();

    assertOutcome(fullRelease, ReleaseOutcome.RELEASED);
    assertOutcome(partialRelease, ReleaseOutcome.SHRUNK);
    assertThat(unitsInTheStore()).isZero();
    assertThat(storeState.resources()).isEmpty();
  }

  @Test
  void releaseAfterAServerRestart_isStillApplied() {
    EngineLease lease = acquire();
    network.store().loseData(0);
    CompletableFuture<ReleaseOutcome> release = releaseUnits(lease, 2);

    assertOutcome(release, ReleaseOutcome.SHRUNK);
    assertThat(unitsInTheStore()).isEqualTo(2);
    assertThat(lease.held(time.nanos())).isTrue();
  }

  @Test
  void sessionEndsBeforeTheReleaseIsSent_leaseIsLost() {
    EngineLease lease = acquire();
    network.store().disconnect();
    CompletableFuture<ReleaseOutcome> release = releaseUnits(lease, 2);
    storeState.endSession(network.store().sessions().get(0).id());
    network.store().reconnect();

    assertOutcome(release, ReleaseOutcome.UNKNOWN);
    assertThat(lease.lossReason()).isEqualTo(LossReason.STORE_SAID);
  }

  @Test
  void releasingMoreThanIsHeld_isRefused() {
    EngineLease lease = acquire();
    assertThat(lease.queue().release(lease, 5)).isNull();
    assertOutcome(releaseUnits(lease, 3), ReleaseOutcome.SHRUNK);
    assertThat(lease.queue().release(lease, 2)).isNull();
    assertOutcome(releaseUnits(lease, 1), ReleaseOutcome.RELEASED);
    assertThat(lease.queue().release(lease, 1)).isNull();
  }
}
