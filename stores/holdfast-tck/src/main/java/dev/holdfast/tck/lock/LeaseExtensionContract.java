package dev.holdfast.tck.lock;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.support.KeepableLease;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.DeliveryFault;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Extensions of a lease time, by a reentry or for a transaction. */
@ExtendWith(ContractExtension.class)
final class LeaseExtensionContract {

  private static final Duration OUTER = Duration.ofSeconds(3);
  private static final Duration PAST_OUTER = OUTER.plusMillis(700);
  private static final Duration LONG = Duration.ofMinutes(1);

  private final ContractFixture fixture;
  private final FaultyNetwork network;
  private final LockClient client;
  private final LockClient other;
  private final String name;

  LeaseExtensionContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.other = fixture.client();
    this.network = fixture.network();
    this.client = fixture.client(network);
    this.name = fixture.name();
  }

  @Test
  void extensionOfAnUnknownRequest_isNotHolding() throws Exception {
    client.lock(name).acquire(LONG).close();
    HoldAnswer answer =
        network
            .store()
            .sessions()
            .get(0)
            .extendLeaseTime(fixture.resource(), new RequestId("unknown"), LONG)
            .toCompletableFuture()
            .get();
    assertThat(answer).isEqualTo(HoldAnswer.NOT_HOLDING);
  }

  @Test
  @Tag("slow")
  void keptLeases_areExtendedTogether_andExpireTogetherOnceThatEnds() throws Exception {
    // Opens the session, which must not use up a lease.
    client.lock(name).acquire(LONG).close();
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      Lease lease = client.lock(name + "-" + i).leaseTime(OUTER).acquire(LONG);
      ((KeepableLease) lease).keepFor(LONG);
      leases.add(lease);
    }
    assertThat(other.lock(name + "-7").tryLock(PAST_OUTER)).isFalse();
    for (Lease lease : leases) {
      assertThat(lease.isHeld()).isTrue();
      assertThat(other.lock(lease.name()).tryLock()).isFalse();
    }
    leases.forEach(lease -> ((KeepableLease) lease).expectExpiry());
    for (Lease lease : leases) {
      other.lock(lease.name()).acquire(LONG).close();
      assertThat(lease.isHeld()).isFalse();
    }
  }

  @Test
  void reentry_extends_andNeverShortens() throws Exception {
    assertExtends(client.lock(name));
  }

  @Test
  @Needs(Capability.UNITS)
  void readLock_isExtended() throws Exception {
    assertExtends(client.readWriteLock(name).readLock());
  }

  @Test
  @Tag("full")
  @Needs(Capability.QUEUE)
  void fairLockWithAMinimumHold_isExtended() throws Exception {
    assertExtends(client.fairLock(name).atLeast(Duration.ofSeconds(1)));
  }

  @Test
  @Tag("full")
  void multiLock_isExtended() throws Exception {
    assertExtends(client.multiLock(List.of(client.lock(name), client.lock(name + "-b"))));
  }

  private void assertExtends(DistributedLock lock) throws Exception {
    assertThat(lock.tryLock(LONG, OUTER)).isTrue();
    long token = lock.currentLease().orElseThrow().fencingToken(name);
    lock.lock(1, MINUTES);
    lock.lock(1, SECONDS);
    lock.unlock();
    lock.unlock();
    assertThat(other.lock(name).tryLock(PAST_OUTER)).isFalse();
    assertThat(lock.currentLease().orElseThrow().fencingToken(name)).isEqualTo(token);
    lock.unlock();
    other.lock(name).acquire(LONG).close();
  }

  @Test
  @Needs(Capability.QUEUE)
  void waiterThatSawTheEarlierTime_acquiresAtTheNewEnd_withoutTheHoldersRelease() throws Exception {
    DistributedLock lock = client.lock(name);
    // Opens the session, which must not use up the lease.
    other.lock(name).acquire(LONG).close();
    assertThat(lock.tryLock(LONG, OUTER)).isTrue();
    CompletableFuture<Lease> waiter = fixture.track(other.lock(name).acquireAsync(LONG));
    fixture.awaitQueue(1);
    network.faults().dropCalls(call -> call == CallType.RELEASE);
    long startNanos = System.nanoTime();
    assertThat(lock.tryLock(0, 4, SECONDS)).isTrue();
    try (Lease _ = waiter.get()) {
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(PAST_OUTER);
      assertThat(lock.isHeldByCurrentThread()).isFalse();
    } finally {
      network.faults().clear();
    }
  }

  @Test
  @Tag("full")
  void delayedStartOfTheLeaseTime_doesNotUndoAnExtension() throws Exception {
    // A multi-lock that may wait starts its lease times with separate calls.
    for (int member = 0; member < 2; member++) {
      network
          .faults()
          .injectNext(
              CallType.START_LEASE_TIME, DeliveryFault.delayRequest(Duration.ofMillis(300)));
    }
    assertExtends(client.multiLock(List.of(client.lock(name), client.lock(name + "-b"))));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_000})
  @Tag("full")
  void lostResponses_keepOthersOut_exactlyIfTheReentrySucceeds(int losses) throws Exception {
    DistributedLock lock = client.lock(name);
    assertThat(lock.tryLock(LONG, OUTER)).isTrue();
    for (int i = 0; i < losses; i++) {
      network.faults().injectNext(CallType.EXTEND_LEASE_TIME, DeliveryFault.RESPONSE_LOST);
    }
    try {
      lock.lock(10, MINUTES);
    } catch (StoreUnavailableException unconfirmed) {
      try (Lease _ = other.lock(name).acquire(LONG)) {
        assertThat(lock.isHeldByCurrentThread()).isFalse();
      }
      return;
    }
    assertThat(other.lock(name).tryLock(PAST_OUTER)).isFalse();
    assertThat(lock.forceUnlock()).isTrue();
  }
}
