package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Lease loss through session expiry, disconnects and data loss. The reason {@code STORE_SAID} means
 * that the store reported the loss; {@code EXPIRED} means that the client's own deadline passed.
 */
@ExtendWith(ContractExtension.class)
final class LossContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedLock otherClientLock;

  LossContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_reportsEachLeaseLostOnce() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network);
    AtomicInteger notifications = new AtomicInteger();
    Lease first = client.lock(fixture.name()).acquire(LONG_WAIT);
    Lease second = client.lock(fixture.name() + "-second").acquire(LONG_WAIT);
    first.onLost(notifications::incrementAndGet);
    second.onLost(notifications::incrementAndGet);
    fixture.endSessions(network);
    await("both losses").until(() -> notifications.get() == 2);
    assertThat(first.isHeld()).isFalse();
    assertThat(first.lossReason()).contains(LossReason.STORE_SAID);
    assertThatThrownBy(first::close).isInstanceOf(LockLostException.class);
    assertThatThrownBy(second::close).isInstanceOf(LockLostException.class);
    assertThat(notifications).hasValue(2);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostReentrantLock_eachUnlockThrows_andDecrementsTheHoldCount() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedLock lock = fixture.client(network).lock(fixture.name());
    lock.lock();
    lock.lock();
    fixture.endSessions(network);
    await("the loss").until(() -> !lock.isHeldByCurrentThread());
    assertThat(lock.getHoldCount()).isEqualTo(2);
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(LockLostException.class)
        .isInstanceOf(IllegalMonitorStateException.class)
        .hasMessageContaining(fixture.name());
    assertThat(lock.getHoldCount()).isEqualTo(1);
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
    assertThat(lock.tryLock()).isTrue();
    assertThat(lock.isHeldByCurrentThread()).isTrue();
    lock.unlock();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void waiterWhoseSessionEnds_requeuesInANewSession() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedLock lock = fixture.client(network).lock(fixture.name());
    otherClientLock.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.start(lock::lock);
    fixture.awaitQueue(1);
    fixture.endSessions(network);
    await("a new queue entry")
        .until(() -> network.store().sessions().size() == 1 && fixture.queueSize() == 1);
    otherClientLock.unlock();
    assertThat(acquired.get(10, TimeUnit.SECONDS)).isTrue();
    waiter.run(lock::unlock);
  }

  @Test
  void shortDisconnection_isSurvived() throws Exception {
    FaultyNetwork network = fixture.network();
    Lease lease = fixture.client(network).lock(fixture.name()).acquire(LONG_WAIT);
    network.store().disconnect(ContractFixture.SHORT_TTL.dividedBy(4));
    long startNanos = System.nanoTime();
    await("a time to live to pass")
        .until(() -> {
          assertThat(lease.isHeld()).isTrue();
          return System.nanoTime() - startNanos > ContractFixture.SHORT_TTL.toNanos();
        });
    lease.close();
  }

  @Test
  void longDisconnection_losesTheLease_beforeAnotherClientAcquires() throws Exception {
    FaultyNetwork network = fixture.network();
    Lease lease = fixture.client(network).lock(fixture.name()).acquire(LONG_WAIT);
    AtomicInteger notifications = new AtomicInteger();
    lease.onLost(notifications::incrementAndGet);
    network.store().disconnect();
    assertThat(otherClientLock.tryLock(LONG_WAIT)).isTrue();
    assertThat(lease.isHeld()).isFalse();
    await("the loss notification").until(() -> notifications.get() == 1);
    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    network.store().reconnect();
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    assertThat(otherClientLock.isHeldByCurrentThread()).isTrue();
    assertThat(otherClientLock.remaining()).isPositive();
    otherClientLock.unlock();
    assertThat(notifications).hasValue(1);
  }

  @Test
  void storeThatLostItsData_reportsTheLeaseLost() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network);
    Lease lease = client.lock(fixture.name()).acquire(LONG_WAIT);
    network.store().loseData(/* fraction= */ 1);
    await("the loss").until(() -> !lease.isHeld());
    assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    try (Lease next = client.lock(fixture.name()).acquire(LONG_WAIT)) {
      assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
    }
  }

  @Test
  void storeThatKeptItsData_keepsTheLease() throws Exception {
    FaultyNetwork network = fixture.network();
    Lease lease = fixture.client(network).lock(fixture.name()).acquire(LONG_WAIT);
    network.store().loseData(/* fraction= */ 0);
    assertThat(otherClientLock.tryLock(Duration.ofSeconds(1))).isFalse();
    assertThat(lease.isHeld()).isTrue();
    lease.close();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void run_whoseLeaseIsLost_throwsLockLostException() {
    FaultyNetwork network = fixture.network();
    DistributedLock lock = fixture.client(network).lock(fixture.name());
    assertThatThrownBy(() ->
            lock.run(
                LONG_WAIT,
                lease -> {
                  fixture.endSessions(network);
                  await("the loss").until(() -> !lease.isHeld());
                }))
        .isInstanceOf(LockLostException.class);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void interruptOnLoss_interruptsTheOwner() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedLock lock =
        fixture
            .client(network.uri(), options -> options.interruptOnLoss(true))
            .lock(fixture.name());
    TestThread owner = fixture.thread();
    owner.run(lock::lock);
    CompletableFuture<Boolean> work =
        owner.start(() -> new java.util.concurrent.Semaphore(0).acquire());
    owner.awaitBlocked();
    fixture.endSessions(network);
    assertThatThrownBy(() -> work.get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    assertThatThrownBy(() -> owner.run(lock::unlock)).isInstanceOf(LockLostException.class);
  }

  @Test
  void outage_failsTryLock_insteadOfReportingBusy() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedLock lock = fixture.client(network).lock(fixture.name());
    otherClientLock.lock();
    assertThat(lock.tryLock(Duration.ofMillis(300))).isFalse();
    otherClientLock.unlock();

    network.store().disconnect();

    assertThatThrownBy(() -> lock.tryLock(Duration.ofMillis(300)))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining(fixture.name());
    network.store().reconnect();
  }
}
