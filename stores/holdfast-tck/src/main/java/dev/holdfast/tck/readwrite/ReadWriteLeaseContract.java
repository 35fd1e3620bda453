package dev.holdfast.tck.readwrite;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Each reader and writer has its own lease. Fencing tokens increase between leases that exclude
 * each other, such as a reader's and a later writer's. The loss reason {@code STORE_SAID} means
 * that the store reported the loss.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class ReadWriteLeaseContract {

  private static final Duration SHORT_LEASE_TIME = Duration.ofMillis(600);
  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedReadWriteLock lock;
  private final DistributedReadWriteLock otherClientLock;

  ReadWriteLeaseContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().readWriteLock(fixture.name());
    this.otherClientLock = fixture.client().readWriteLock(fixture.name());
  }

  @Test
  void expiredReader_noLongerBlocksAWriter() throws Exception {
    DistributedLock readLock = lock.readLock();
    assertThat(readLock.tryLock(LONG_WAIT, SHORT_LEASE_TIME)).isTrue();
    assertThat(otherClientLock.writeLock().tryLock(LONG_WAIT)).isTrue();
    assertThat(readLock.isHeldByCurrentThread()).isFalse();
    assertThat(readLock.tryLock()).isFalse();
    assertThatThrownBy(readLock::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(readLock::unlock).isInstanceOf(NotHeldException.class);
    otherClientLock.writeLock().unlock();
  }

  @Test
  void downgradedLease_keepsItsLeaseTime() throws Exception {
    Duration leaseTime = Duration.ofSeconds(5);
    assertThat(lock.writeLock().tryLock(Duration.ZERO, leaseTime)).isTrue();
    lock.readLock().lock();
    lock.writeLock().unlock();
    assertThat(lock.readLock().remaining()).isPositive().isLessThan(leaseTime);
    assertThat(otherClientLock.writeLock().tryLock(LONG_WAIT)).isTrue();
    assertThat(lock.readLock().isHeldByCurrentThread()).isFalse();
    assertThatThrownBy(lock.readLock()::unlock).isInstanceOf(LockLostException.class);
    otherClientLock.writeLock().unlock();
  }

  @Test
  void downgradeWhileDisconnected_completesAfterTheReconnect() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedReadWriteLock unreliable = fixture.client(network).readWriteLock(fixture.name());
    TestThread owner = fixture.thread();
    owner.run(unreliable.writeLock()::lock);
    owner.run(unreliable.readLock()::lock);
    network.store().disconnect(Duration.ofMillis(300));
    owner.run(unreliable.writeLock()::unlock);
    assertThat(otherClientLock.readLock().tryLock()).isTrue();
    otherClientLock.readLock().unlock();
    assertThat(otherClientLock.writeLock().tryLock()).isFalse();
    owner.run(unreliable.readLock()::unlock);
  }

  @Test
  void downgradeWithAnUnknownOutcome_isConfirmedByTheNextUnlock() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedReadWriteLock unreliable =
        fixture
            .client(network.uri(), options -> options.sessionTtl(Duration.ofMinutes(1)))
            .readWriteLock(fixture.name());
    TestThread owner = fixture.thread();
    owner.run(unreliable.writeLock()::lock);
    owner.run(unreliable.readLock()::lock);
    network.store().disconnect();
    assertThatThrownBy(() -> owner.run(unreliable.writeLock()::unlock))
        .isInstanceOf(ReleaseUnknownException.class);
    assertThat(owner.call(unreliable.writeLock()::isHeldByCurrentThread)).isFalse();
    assertThat(owner.call(unreliable.readLock()::isHeldByCurrentThread)).isTrue();
    network.store().reconnect();
    owner.run(unreliable.writeLock()::unlock);
    assertThatThrownBy(() -> owner.run(unreliable.writeLock()::unlock))
        .isInstanceOf(NotHeldException.class);
    assertThat(otherClientLock.readLock().tryLock()).isTrue();
    otherClientLock.readLock().unlock();
    owner.run(unreliable.readLock()::unlock);
    assertThat(otherClientLock.writeLock().tryLock()).isTrue();
    otherClientLock.writeLock().unlock();
  }

  @Test
  void tokens_increaseAcrossConflictingLeases() throws Exception {
    long writeToken = tokenOf(lock.writeLock());
    long highestReadToken;
    try (Lease first = lock.readLock().acquire(LONG_WAIT);
        Lease second = otherClientLock.readLock().acquire(LONG_WAIT)) {
      assertThat(first.fencingToken()).isGreaterThan(writeToken);
      assertThat(second.fencingToken()).isGreaterThan(writeToken);
      highestReadToken = Math.max(first.fencingToken(), second.fencingToken());
    }
    long nextWriteToken = tokenOf(otherClientLock.writeLock());
    assertThat(nextWriteToken).isGreaterThan(highestReadToken);
    assertThat(tokenOf(lock.readLock())).isGreaterThan(nextWriteToken);
  }

  private static long tokenOf(DistributedLock lock) throws InterruptedException {
    try (Lease lease = lock.acquire(LONG_WAIT)) {
      return lease.fencingToken();
    }
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_losesOnlyItsOwnReaders() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedReadWriteLock failing = fixture.client(network).readWriteLock(fixture.name());
    TestThread owner = fixture.thread();
    owner.run(failing.readLock()::lock);
    Lease handle = failing.readLock().acquireAsync(LONG_WAIT).get(10, TimeUnit.SECONDS);
    try (Lease unaffected = otherClientLock.readLock().acquire(LONG_WAIT)) {
      fixture.endSessions(network);
      await("the losses")
          .until(() ->
              handle.lossReason().isPresent()
                  && !owner.call(failing.readLock()::isHeldByCurrentThread));
      assertThat(unaffected.isHeld()).isTrue();
      assertThatThrownBy(handle::close)
          .isInstanceOfSatisfying(
              LockLostException.class,
              lost -> assertThat(lost.reason()).isEqualTo(LossReason.STORE_SAID));
      assertThatThrownBy(() -> owner.run(failing.readLock()::unlock))
          .isInstanceOf(LockLostException.class);
    }
    assertThat(otherClientLock.writeLock().tryLock(LONG_WAIT)).isTrue();
    otherClientLock.writeLock().unlock();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostWriterWithANestedRead_bothUnlocksThrow() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedReadWriteLock failing = fixture.client(network).readWriteLock(fixture.name());
    failing.writeLock().lock();
    failing.readLock().lock();
    fixture.endSessions(network);
    await("the loss").until(() -> !failing.writeLock().isHeldByCurrentThread());
    assertThat(failing.readLock().isHeldByCurrentThread()).isFalse();
    assertThatThrownBy(failing.writeLock()::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(failing.readLock()::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(failing.readLock()::unlock).isInstanceOf(NotHeldException.class);
    assertThat(failing.writeLock().tryLock()).isTrue();
    failing.writeLock().unlock();
  }

  @Test
  void readers_haveIndependentLeaseTimes() throws Exception {
    Lease longer = lock.readLock().leaseTime(LONG_WAIT).acquire(LONG_WAIT);
    Lease shorter = otherClientLock.readLock().leaseTime(SHORT_LEASE_TIME).acquire(LONG_WAIT);
    CompletableFuture<Lease> writing =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    await("the shorter lease to expire").until(() -> !shorter.isHeld());
    assertThat(longer.isHeld()).isTrue();
    assertThat(otherClientLock.writeLock().tryLock()).isFalse();
    assertThatThrownBy(shorter::close)
        .isInstanceOfSatisfying(
            LockLostException.class,
            lost -> assertThat(lost.reason()).isEqualTo(LossReason.EXPIRED));
    assertThat(writing.isDone()).isFalse();
    longer.close();
    writing.get(10, TimeUnit.SECONDS).close();
  }
}
