package dev.holdfast.tck.semaphore;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.CapacityExceededException;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Permits;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Setting, changing and deleting a semaphore's capacity, and the effect on waiters. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class CapacityContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedSemaphore semaphore;
  private final DistributedSemaphore otherClientSemaphore;

  CapacityContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.semaphore = fixture.client().semaphore(fixture.name());
    // Waiters poll at a fraction of the session TTL. If the store notifies waiters, use a long TTL,
    // so that a missed notification fails the test.
    boolean storeNotifiesWaiters =
        fixture.store().capabilities().contains(Capability.HANDOFF_MESSAGE);
    Duration ttl = storeNotifiesWaiters ? ContractFixture.LONG_TTL : ContractFixture.DEFAULT_TTL;
    this.otherClientSemaphore =
        fixture.client(options -> options.sessionTtl(ttl)).semaphore(fixture.name());
  }

  private CompletableFuture<Permits> enqueueWaiter(int permits) {
    int before = semaphore.inspect().queue().size();
    CompletableFuture<Permits> waiting =
        fixture.track(otherClientSemaphore.acquireAsync(permits, LONG_WAIT));
    await("the waiter").until(() -> semaphore.inspect().queue().size() == before + 1);
    return waiting;
  }

  @Test
  void unsetSemaphore_throwsPermitsNotSetException() {
    List<ThrowingCallable> calls =
        List.of(
            semaphore::acquire,
            () -> semaphore.acquire(2, LONG_WAIT),
            semaphore::tryAcquire,
            () -> semaphore.tryAcquire(1, LONG_WAIT),
            semaphore::drainPermits,
            semaphore::availablePermits,
            () -> semaphore.addPermits(1));
    assertThat(calls)
        .allSatisfy(call ->
            assertThatThrownBy(call)
                .isInstanceOf(PermitsNotSetException.class)
                .hasMessageContaining(fixture.name())
                .hasMessageContaining("trySetPermits"));
    assertThatThrownBy(() -> semaphore.acquireAsync().get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(PermitsNotSetException.class);
    assertThat(semaphore.delete()).isFalse();
  }

  @Test
  void capacity_isSetOnceForAllClients_andPersists() throws Exception {
    assertThat(semaphore.trySetPermits(2)).isTrue();
    assertThat(otherClientSemaphore.trySetPermits(5)).isFalse();
    assertThat(otherClientSemaphore.availablePermits()).isEqualTo(2);
    try (Permits all = otherClientSemaphore.acquire(2)) {
      assertThat(otherClientSemaphore.trySetPermits(2)).as("while all are held").isFalse();
      assertThat(semaphore.trySetPermits(5)).isFalse();
      assertThat(semaphore.availablePermits()).isZero();
      assertThat(all.isHeld()).isTrue();
    }
    assertThat(fixture.client().semaphore(fixture.name()).availablePermits()).isEqualTo(2);
  }

  @Test
  void addedPermits_areGrantedToWaiters() throws Exception {
    semaphore.trySetPermits(1);
    try (Permits one = semaphore.acquire()) {
      CompletableFuture<Permits> waiting = enqueueWaiter(1);
      assertThat(semaphore.addPermits(2)).isEqualTo(3);
      try (Permits added = waiting.get(10, TimeUnit.SECONDS)) {
        assertThat(added.isHeld()).isTrue();
      }
      assertThat(one.isHeld()).isTrue();
    }
    assertThat(semaphore.availablePermits()).isEqualTo(3);
  }

  @Test
  void reducedCapacity_keepsHolders_andBlocksNewRequests() throws Exception {
    semaphore.trySetPermits(3);
    Permits two = semaphore.acquire(2);
    Permits one = otherClientSemaphore.acquire();
    assertThat(semaphore.addPermits(-2)).isEqualTo(1);
    assertThat(semaphore.availablePermits()).isEqualTo(-2);
    assertThat(List.of(one, two)).allMatch(Permits::isHeld);
    one.close();
    assertThat(otherClientSemaphore.tryAcquire()).isEmpty();
    two.release(1);
    assertThat(otherClientSemaphore.tryAcquire()).isEmpty();
    two.close();
    otherClientSemaphore.acquire().close();
  }

  @Test
  void requestAboveTheCapacity_isRefusedImmediately() {
    semaphore.trySetPermits(2);
    List<ThrowingCallable> calls =
        List.of(
            () -> semaphore.acquire(3),
            () -> semaphore.tryAcquire(3),
            () -> semaphore.tryAcquire(Integer.MAX_VALUE, LONG_WAIT));
    assertThat(calls)
        .allSatisfy(call ->
            assertThatThrownBy(call)
                .isInstanceOf(CapacityExceededException.class)
                .hasMessageContaining(fixture.name())
                .hasMessageContaining("number of permits is 2"));
    assertThat(semaphore.availablePermits()).isEqualTo(2);
  }

  @Test
  void waiterAboveAReducedCapacity_isRefused_andOthersAreServed() throws Exception {
    semaphore.trySetPermits(3);
    Permits two = semaphore.acquire(2);
    CompletableFuture<Permits> largeRequest = enqueueWaiter(3);
    CompletableFuture<Permits> smallRequest = enqueueWaiter(1);
    semaphore.addPermits(-1);
    assertThatThrownBy(() -> largeRequest.get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(CapacityExceededException.class);
    two.close();
    smallRequest.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void deletedSemaphore_refusesWaiters_andCanBeSetAgain() throws Exception {
    semaphore.trySetPermits(1);
    Permits one = semaphore.acquire();
    CompletableFuture<Permits> waiting = enqueueWaiter(1);
    assertThat(otherClientSemaphore.delete()).isTrue();
    assertThatThrownBy(() -> waiting.get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(PermitsNotSetException.class);
    assertThat(one.isHeld()).isTrue();
    assertThat(semaphore.trySetPermits(2)).isTrue();
    assertThat(semaphore.availablePermits()).isEqualTo(1);
    one.close();
    semaphore.acquire(2).close();
  }

  @Test
  void changesDuringDisconnects_areAppliedExactlyOnce() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedSemaphore unreliable = fixture.client(network).semaphore(fixture.name());
    semaphore.trySetPermits(1);
    AtomicInteger applied = new AtomicInteger();
    CompletableFuture<Boolean> changes =
        fixture
            .thread()
            .start(() -> {
              for (int i = 0; i < 25; i++) {
                unreliable.addPermits(1);
                applied.incrementAndGet();
              }
            });
    AtomicInteger nextDisconnect = new AtomicInteger();
    await("all changes")
        .pollInterval(Duration.ofMillis(40))
        .until(() -> {
          // Disconnect at most once per change, so that the test makes progress even on a busy
          // machine.
          if (applied.get() >= nextDisconnect.get()) {
            nextDisconnect.set(applied.get() + 1);
            network.store().disconnect(Duration.ofMillis(5));
          }
          return changes.isDone();
        });
    changes.get(1, TimeUnit.SECONDS);
    assertThat(semaphore.availablePermits()).isEqualTo(26);
  }

  @Test
  void capacityOutOfRange_isRejected_andChangesNothing() {
    semaphore.trySetPermits(2);
    assertThatThrownBy(() -> semaphore.addPermits(-3))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(fixture.name());
    assertThatThrownBy(() -> semaphore.addPermits(Integer.MAX_VALUE))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(semaphore.addPermits(0)).isEqualTo(2);
    assertThat(semaphore.addPermits(-2)).isZero();
    assertThatThrownBy(semaphore::tryAcquire).isInstanceOf(CapacityExceededException.class);
  }
}
