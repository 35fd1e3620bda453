package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests what callers observe while the store has not confirmed a release, a renewal or a minimum
 * hold ({@code atLeast}).
 *
 * <p>A step of the wall clock may mean that the machine was suspended, so the client trusts its
 * session again only after a renewal.
 */
class UnconfirmedOperationsTest {

  private static final Duration LONG = Duration.ofSeconds(20);

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "unconfirmed-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, time);
  private final FaultyNetwork network = FaultyNetwork.to("memory://" + name, Faults.scriptedOnly());
  private final LockClient client =
      LockClient.builder(network.uri())
          .time(time, time)
          .callbackExecutor(time)
          .lazyConnect(true)
          .shutdownHook(false)
          .connect();

  @AfterEach
  void close() {
    network.close();
    storeState.close();
  }

  @Test
  void multiLockWhoseRollbackFails_throwsStoreUnavailable() {
    assertThat(time.runUntil(client.lock("b").acquireAsync()::isDone, LONG)).isTrue();
    network.faults().dropCalls(call -> call == CallType.RELEASE);

    CompletableFuture<Lease> both =
        client.multiLock(client.lock("a"), client.lock("b")).acquireAsync(Duration.ofSeconds(1));

    assertThat(time.runUntil(both::isDone, LONG)).isTrue();
    assertThatThrownBy(both::join)
        .hasCauseInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("rollback of 'a'");
  }

  @Test
  void ownershipCheckAfterAClockStep_waitsForTheStore_andKeepsTheLock() throws Exception {
    DistributedLock lock = client.lock("k");
    ExecutorService owner = Executors.newSingleThreadExecutor();
    try {
      Future<?> locked = owner.submit(() -> lock.lock());
      await().until(() -> time.runUntil(locked::isDone, Duration.ZERO));
      time.advance(Duration.ofSeconds(1));
      time.stepWallClock(Duration.ofSeconds(2));
      Future<Boolean> held = owner.submit(lock::isHeldByCurrentThread);
      await().until(() -> time.runUntil(held::isDone, Duration.ZERO));

      assertThat(held.get()).isTrue();
    } finally {
      owner.shutdownNow();
    }
  }

  @Test
  void clockStepWithoutRenewal_releasesTheLockWithoutUnlock() throws Exception {
    DistributedLock lock = client.lock("k");
    ExecutorService owner = Executors.newSingleThreadExecutor();
    try {
      Future<?> locked = owner.submit(() -> lock.lock());
      await().until(() -> time.runUntil(locked::isDone, Duration.ZERO));
      time.stepWallClock(Duration.ofHours(1));
      assertThat(owner.submit(lock::isHeldByCurrentThread).get()).isFalse();

      CompletableFuture<Lease> next = lock.acquireAsync(LONG);
      assertThat(time.runUntil(next::isDone, LONG)).isTrue();
      assertThat(next).isCompleted();
    } finally {
      owner.shutdownNow();
    }
  }

  @Test
  void unconfirmedMinimumHold_failsTheAcquisition_andIsRemoved() {
    network.faults().injectNext(CallType.SET_MINIMUM_HOLD, DeliveryFault.RESPONSE_LOST);
    network.faults().dropCalls(call -> call == CallType.SET_MINIMUM_HOLD);
    CompletableFuture<Lease> job = client.lock("k").atLeast(Duration.ofDays(1)).acquireAsync();
    assertThat(time.runUntil(job::isDone, LONG)).isTrue();
    assertThatThrownBy(job::join).hasCauseInstanceOf(StoreUnavailableException.class);

    network.faults().clear();
    CompletableFuture<Lease> next = client.lock("k").acquireAsync(LONG);
    assertThat(time.runUntil(next::isDone, LONG)).isTrue();
    assertThat(next).isCompleted();
  }

  @Test
  void grantLostWhileAwaitingARenewal_isRequestedAgain() {
    assertThat(time.runUntil(client.lock("other").acquireAsync()::isDone, LONG)).isTrue();
    time.advance(Duration.ofSeconds(1));
    network.faults().injectNext(CallType.RENEW, DeliveryFault.delayRequest(Duration.ofMillis(200)));
    CompletableFuture<Lease> lease = client.lock("k").acquireAsync(LONG);
    time.stepWallClock(Duration.ofSeconds(2));
    assertThat(time.runUntil(lease::isDone, Duration.ofMillis(50))).isFalse();

    SessionListener sessionListener =
        ((FaultySession) network.store().sessions().get(0)).storeListener();
    sessionListener.known().stream()
        .filter(known -> known.resource().name().equals("k"))
        .forEach(known -> sessionListener.onMissing(Set.of(known.id())));

    assertThat(time.runUntil(lease::isDone, LONG)).isTrue();
    assertThat(network.faults().count(CallType.RELEASE)).isOne();
    assertThat(lease.join().isHeld()).isTrue();
  }

  @Test
  void minimumHoldThatTimesOut_failsInsteadOfReportingTheLeaseAsEnded() {
    CompletableFuture<Lease> acquired = client.lock("k").acquireAsync();
    assertThat(time.runUntil(acquired::isDone, LONG)).isTrue();
    Lease lease = acquired.join();
    // Each response arrives within its timeout, but the last call also waits for the earlier ones.
    DeliveryFault slow =
        DeliveryFault.delayResponse(network.store().commandTimeout().minusMillis(1));
    List<FutureTask<Boolean>> calls = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      network.faults().injectNext(CallType.SET_MINIMUM_HOLD, slow);
      calls.add(new FutureTask<>(() -> lease.holdAtLeast(LONG)));
      Thread caller = new Thread(calls.get(i));
      caller.start();
      await().until(() -> caller.getState() == Thread.State.WAITING);
    }
    time.advance(LONG);

    assertThat(lease.isHeld()).isTrue();
    assertThatThrownBy(calls.get(3)::get).hasCauseInstanceOf(StoreUnavailableException.class);
  }
}
