package dev.holdfast.tck.latch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.DeliveryFault;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests latches when requests, responses, notifications, connections or sessions are lost. A round
 * is one countdown, from {@code trySetCount} to zero.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class LatchFaultContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final FaultyNetwork network;

  /** Connected through the faulty network. */
  private final DistributedCountDownLatch latch;

  private final DistributedCountDownLatch directLatch;

  LatchFaultContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.network = fixture.network();
    this.latch = fixture.client(network).countDownLatch(fixture.name());
    this.directLatch = fixture.client().countDownLatch(fixture.name());
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /**
   * Injects a fault into the second store call. A method such as {@code countDown} first reads the
   * latch's state, and changes it with a second call.
   */
  private void injectAfterInitialRead(DeliveryFault fault) {
    network.faults().injectNext(CallType.LATCH, DeliveryFault.NONE);
    network.faults().injectNext(CallType.LATCH, fault);
  }

  @Test
  void countDown_responseLost_countsOnce() {
    directLatch.trySetCount(3);
    injectAfterInitialRead(DeliveryFault.RESPONSE_LOST);
    latch.countDown();
    assertThat(directLatch.getCount()).isEqualTo(2);
    injectAfterInitialRead(DeliveryFault.REQUEST_LOST);
    latch.countDown();
    assertThat(directLatch.getCount()).isEqualTo(1);
    directLatch.countDown();
  }

  @Test
  void countDown_responseLost_doesNotAffectTheNextRound() throws Exception {
    directLatch.trySetCount(1);
    injectAfterInitialRead(DeliveryFault.RESPONSE_LOST);
    CompletableFuture<Void> pendingCountDown = fixture.track(latch.countDownAsync());
    Waits.await("zero").until(() -> directLatch.getCount() == 0);
    assertThat(directLatch.trySetCount(2)).isTrue();
    get(pendingCountDown);
    assertThat(directLatch.getCount()).isEqualTo(2);
    directLatch.delete();
  }

  @Test
  void countDown_firstArrivingInTheNextRound_countsInThatRound() throws Exception {
    directLatch.trySetCount(1);
    Duration requestDelay = Duration.ofSeconds(1);
    // Use a longer TTL. Otherwise a renewal could time out while it is queued behind the delayed
    // call, which would cause a reconnect and a retry.
    var client =
        fixture.client(network.uri(), options -> options.sessionTtl(ContractFixture.DEFAULT_TTL));
    DistributedCountDownLatch delayed = client.countDownLatch(fixture.name());
    injectAfterInitialRead(DeliveryFault.delayRequest(requestDelay));
    long startNanos = System.nanoTime();
    CompletableFuture<Void> pendingCountDown = fixture.track(delayed.countDownAsync());
    Waits.await("the initial read").until(() -> network.faults().count(CallType.LATCH) >= 2);
    directLatch.countDown();
    assertThat(directLatch.trySetCount(2)).isTrue();
    boolean ranWithoutStall = System.nanoTime() - startNanos < requestDelay.toNanos();
    get(pendingCountDown);
    ranWithoutStall &= System.nanoTime() - startNanos < requestDelay.toNanos() * 2;
    // If the machine stalled, the call may have arrived in the previous round or been retried.
    if (ranWithoutStall) {
      assertThat(directLatch.getCount()).isEqualTo(1);
    }
    directLatch.delete();
  }

  @Test
  void setCount_responseLost_startsOneRound() throws Exception {
    injectAfterInitialRead(DeliveryFault.RESPONSE_LOST);
    CompletableFuture<Boolean> pendingSetCount =
        fixture.thread().submit(() -> latch.trySetCount(1));
    Waits.await("the round").until(() -> directLatch.getCount() == 1);
    directLatch.countDown();
    assertThat(get(pendingSetCount)).isTrue();
    assertThat(directLatch.getCount()).isZero();
    assertThat(latch.await(Duration.ZERO)).isTrue();
  }

  @Test
  void lostNotification_isRecoveredByPolling() throws Exception {
    directLatch.trySetCount(1);
    network.faults().loseOrDuplicateNotifications(/* lossRate= */ 1, /* duplicationRate= */ 0);
    CompletableFuture<Void> awaited = fixture.track(latch.awaitAsync());
    fixture.awaitLatchWaiters(1);
    directLatch.countDown();
    assertThat(directLatch.trySetCount(1)).isTrue();
    get(awaited);
    directLatch.countDown();
  }

  @Test
  void roundEndingDuringADisconnect_isNotMissed() throws Exception {
    directLatch.trySetCount(1);
    CompletableFuture<Void> awaited = fixture.track(latch.awaitAsync());
    fixture.awaitLatchWaiters(1);
    Waits.await("the response that contains the round number").until(network.store()::isIdle);
    network.store().disconnect();
    directLatch.countDown();
    assertThat(directLatch.trySetCount(1)).isTrue();
    network.store().reconnect();
    get(awaited);
    directLatch.countDown();
  }

  @Test
  void countDown_whileDisconnected_isAppliedOnceAfterTheReconnect() throws Exception {
    directLatch.trySetCount(2);
    assertThat(latch.getCount()).isEqualTo(2);
    network.store().disconnect();
    CompletableFuture<Void> pendingCountDown = fixture.track(latch.countDownAsync());
    assertThat(pendingCountDown).isNotDone();
    network.store().reconnect();
    get(pendingCountDown);
    assertThat(directLatch.getCount()).isEqualTo(1);
    directLatch.countDown();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostSession_failsNeitherAwaitNorCountDown() throws Exception {
    directLatch.trySetCount(2);
    CompletableFuture<Void> awaited = fixture.track(latch.awaitAsync());
    fixture.awaitLatchWaiters(1);
    for (StoreSession session : network.store().sessions()) {
      fixture.store().endSession(session.id());
    }
    latch.countDown();
    fixture.awaitLatchWaiters(1);
    assertThat(awaited).isNotDone();
    directLatch.countDown();
    get(awaited);
  }

  @Test
  void withoutAConnection_throwsStoreUnavailableException() {
    directLatch.trySetCount(1);
    assertThat(latch.getCount()).isEqualTo(1);
    network.store().disconnect();
    Duration wait = Duration.ofMillis(100);
    assertThatThrownBy(latch::getCount).isInstanceOf(StoreUnavailableException.class);
    assertThatThrownBy(() -> latch.await(wait))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining(fixture.name());
    assertThatThrownBy(() -> get(latch.awaitAsync(wait)))
        .hasCauseInstanceOf(StoreUnavailableException.class);
    assertThatThrownBy(() -> latch.await(Duration.ZERO))
        .isInstanceOf(StoreUnavailableException.class);
    network.store().reconnect();
    directLatch.countDown();
  }

  @Test
  void awaitCancelledWhileDisconnected_isRemovedAfterTheReconnect() {
    directLatch.trySetCount(1);
    CompletableFuture<Boolean> awaited = latch.awaitAsync(LONG_WAIT);
    fixture.awaitLatchWaiters(1);
    network.store().disconnect();
    awaited.cancel(false);
    network.store().reconnect();
    fixture.awaitLatchWaiters(0);
    directLatch.countDown();
  }
}
