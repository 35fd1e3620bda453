package dev.holdfast.tck.semaphore;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Releasing permits: once, in parts, from any thread, or through expiry. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class PermitsReleaseContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedSemaphore semaphore;
  private final DistributedSemaphore otherClientSemaphore;

  PermitsReleaseContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.semaphore = fixture.client().semaphore(fixture.name());
    this.otherClientSemaphore = fixture.client().semaphore(fixture.name());
    semaphore.trySetPermits(4);
  }

  @Test
  void permits_canBeReleasedByAnyThread() throws Exception {
    Permits two = semaphore.acquire(2);
    fixture.thread().run(two::close);
    assertThat(two.isHeld()).isFalse();
    assertThat(two.count()).isZero();
    assertThat(two.remaining()).isZero();
    assertThat(otherClientSemaphore.availablePermits()).isEqualTo(4);
  }

  @Test
  void partialRelease_keepsTheRest() throws Exception {
    Permits all = semaphore.acquire(4);
    CompletableFuture<Permits> waiting =
        fixture.track(otherClientSemaphore.acquireAsync(3, LONG_WAIT));
    await("the waiter").until(() -> semaphore.inspect().queue().size() == 1);
    all.release(1);
    assertThat(all.count()).isEqualTo(3);
    assertThat(waiting.isDone()).isFalse();
    all.release(2);
    assertThat(all.count()).isEqualTo(1);
    assertThat(all.isHeld()).isTrue();
    try (Permits three = waiting.get(10, TimeUnit.SECONDS)) {
      assertThat(three.count()).isEqualTo(3);
      assertThat(semaphore.availablePermits()).isZero();
      assertThatThrownBy(() -> all.release(2))
          .isInstanceOf(NotHeldException.class)
          .hasMessageContaining(fixture.name());
      assertThat(all.count()).isEqualTo(1);
      all.release(1);
      assertThat(all.isHeld()).isFalse();
      assertThat(semaphore.availablePermits()).isEqualTo(1);
    }
  }

  @Test
  void release_requiresAPositiveCount() throws Exception {
    try (Permits two = semaphore.acquire(2)) {
      assertThatThrownBy(() -> two.release(0)).isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> two.release(-1)).isInstanceOf(IllegalArgumentException.class);
      assertThat(two.count()).isEqualTo(2);
    }
  }

  @Test
  void concurrentPartialReleases_areAllCounted() throws Exception {
    Permits all = semaphore.acquire(4);
    List<CompletableFuture<Boolean>> threads = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      threads.add(fixture.thread().start(() -> all.release(1)));
    }
    for (CompletableFuture<Boolean> thread : threads) {
      thread.get(10, TimeUnit.SECONDS);
    }
    assertThat(all.count()).isZero();
    assertThatThrownBy(() -> all.release(1)).isInstanceOf(NotHeldException.class);
    assertThat(otherClientSemaphore.availablePermits()).isEqualTo(4);
  }

  @Test
  void expiredPermits_goToTheNextWaiter() throws Exception {
    Permits expiring = semaphore.leaseTime(Duration.ofMillis(600)).acquire(3);
    AtomicInteger notifications = new AtomicInteger();
    expiring.onLost(notifications::incrementAndGet);
    try (Permits next = otherClientSemaphore.acquire(4, LONG_WAIT)) {
      assertThat(expiring.isHeld()).isFalse();
      assertThat(next.isHeld()).isTrue();
      await("the loss notification").until(() -> notifications.get() == 1);
      assertThat(expiring.lossReason()).contains(LossReason.EXPIRED);
      assertThatThrownBy(expiring::close)
          .isInstanceOfSatisfying(
              LockLostException.class,
              lost -> assertThat(lost.reason()).isEqualTo(LossReason.EXPIRED))
          .hasMessageContaining(fixture.name());
      expiring.close();
      assertThat(semaphore.availablePermits()).isZero();
    }
    assertThat(semaphore.availablePermits()).isEqualTo(4);
  }

  @Test
  void requireRemaining_tooLittleLeft_throwsLockLostException() throws Exception {
    try (Permits two = semaphore.leaseTime(LONG_WAIT).acquire(2)) {
      two.requireRemaining(Duration.ofMillis(10));
      assertThatThrownBy(() -> two.requireRemaining(Duration.ofMinutes(1)))
          .isInstanceOf(LockLostException.class)
          .hasMessageContaining(fixture.name());
      assertThat(two.isHeld()).isTrue();
    }
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_freesItsPermits_andNotifiesTheHolder() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedSemaphore failing = fixture.client(network).semaphore(fixture.name());
    Permits lost = failing.acquire(3);
    AtomicInteger notifications = new AtomicInteger();
    lost.onLost(notifications::incrementAndGet);
    fixture.endSessions(network);
    try (Permits all = otherClientSemaphore.acquire(4, LONG_WAIT)) {
      await("the loss notification").until(() -> notifications.get() == 1);
      assertThat(lost.isHeld()).isFalse();
      assertThatThrownBy(lost::release).isInstanceOf(LockLostException.class);
      assertThatThrownBy(lost::release).isInstanceOf(NotHeldException.class);
      assertThat(all.isHeld()).isTrue();
      assertThat(otherClientSemaphore.availablePermits()).isZero();
    }
  }

  @Test
  void heldPermits_neverExceedTheCapacity() throws Exception {
    AtomicInteger held = new AtomicInteger();
    AtomicInteger maxHeld = new AtomicInteger();
    List<CompletableFuture<Boolean>> threads = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      DistributedSemaphore target = i % 2 == 0 ? semaphore : otherClientSemaphore;
      int permits = 1 + i % 3;
      threads.add(
          fixture
              .thread()
              .start(() -> {
                for (int round = 0; round < 20; round++) {
                  Permits acquired = target.acquire(permits, LONG_WAIT);
                  maxHeld.accumulateAndGet(held.addAndGet(permits), Math::max);
                  held.addAndGet(-permits);
                  if (permits > 1) {
                    acquired.release(1);
                  }
                  acquired.close();
                }
              }));
    }
    for (CompletableFuture<Boolean> thread : threads) {
      thread.get(30, TimeUnit.SECONDS);
    }
    assertThat(maxHeld.get()).isBetween(1, 4);
    assertThat(semaphore.availablePermits()).isEqualTo(4);
  }

  @Test
  void releasingExpiredPermits_reportsTheLoss_andAddsNoPermits() throws Exception {
    DistributedSemaphore expiring = semaphore.leaseTime(Duration.ofMillis(200));
    List<Permits> expired = List.of(expiring.acquire(), expiring.acquire());
    List<Permits> kept = List.of(semaphore.acquire(), semaphore.acquire());
    await("two permits to expire").until(() -> expired.stream().noneMatch(Permits::isHeld));

    for (Permits lost : expired) {
      assertThatThrownBy(lost::release)
          .isInstanceOf(LockLostException.class)
          .hasMessageContaining(fixture.name());
    }
    // The store may expire the permits a little later than the client does.
    await("the expired permits to be free").until(() -> semaphore.availablePermits() == 2);
    kept.forEach(Permits::release);
    assertThat(semaphore.availablePermits()).isEqualTo(4);
    for (Permits released : List.of(expired.get(0), kept.get(0))) {
      assertThatThrownBy(released::release).isInstanceOf(NotHeldException.class);
    }
    assertThat(semaphore.availablePermits()).isEqualTo(4);
  }

  @Test
  void secondRelease_throwsNotHeldException_andCloseDoesNothing() throws Exception {
    Permits permit = semaphore.acquire();
    permit.release();

    TestThread otherThread = fixture.thread();
    assertThatThrownBy(() -> otherThread.run(permit::release)).isInstanceOf(NotHeldException.class);
    assertThatThrownBy(() -> permit.release(1)).isInstanceOf(NotHeldException.class);
    permit.close();
    otherThread.run(permit::close);

    assertThat(semaphore.availablePermits()).isEqualTo(4);
    try (Permits all = semaphore.tryAcquire(4).orElseThrow()) {
      assertThat(semaphore.tryAcquire()).isEmpty();
      assertThatThrownBy(permit::release).isInstanceOf(NotHeldException.class);
      assertThat(all.isHeld()).isTrue();
    }
  }
}
