package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.NotHeldException;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Thread ownership: reentry, hold counts, and which thread may unlock. */
@ExtendWith(ContractExtension.class)
final class OwnershipContract {

  private final ContractFixture fixture;
  private final DistributedLock lock;
  private final DistributedLock otherClientLock;

  OwnershipContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  private void assertState(int count, boolean held) {
    assertThat(lock.getHoldCount()).isEqualTo(count);
    assertThat(lock.isHeldByCurrentThread()).isEqualTo(held);
  }

  @Test
  void reentry_isCounted_andTheLastUnlockReleases() throws Exception {
    assertState(0, false);
    lock.lock();
    assertState(1, true);
    assertThat(lock.tryLock()).isTrue();
    assertThat(lock.tryLock(Duration.ofSeconds(1))).isTrue();
    lock.lockInterruptibly();
    assertState(4, true);
    for (int remaining = 3; remaining > 0; remaining--) {
      lock.unlock();
      assertState(remaining, true);
      assertThat(otherClientLock.tryLock()).isFalse();
    }
    lock.unlock();
    assertState(0, false);
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
  }

  @Test
  void sameLockWithDifferentOptions_isReentered() {
    lock.lock();
    assertThat(lock.fair().tryLock()).isTrue();
    assertThat(lock.leaseTime(Duration.ofSeconds(1)).tryLock()).isTrue();
    assertThat(lock.note("again").tryLock()).isTrue();
    assertState(4, true);
    for (int i = 0; i < 4; i++) {
      lock.unlock();
    }
    assertState(0, false);
  }

  @Test
  void unlock_withoutLock_throwsNotHeldException() {
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(NotHeldException.class)
        .isInstanceOf(IllegalMonitorStateException.class)
        .hasMessageContaining(fixture.name())
        .hasMessageContaining(Thread.currentThread().getName());
  }

  @Test
  void unlock_byAnotherThread_throwsNotHeldException_andChangesNothing() throws Exception {
    lock.lock();
    TestThread otherThread = fixture.thread();
    assertThatThrownBy(() -> otherThread.run(lock::unlock)).isInstanceOf(NotHeldException.class);
    assertThat(otherThread.call(lock::isHeldByCurrentThread)).isFalse();
    assertThat(otherThread.call(lock::getHoldCount)).isZero();
    assertState(1, true);
    assertThat(otherClientLock.tryLock()).isFalse();
    lock.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
    otherClientLock.acquire(Duration.ZERO).close();
  }

  @Test
  void unlock_throughAnotherClient_throwsNotHeldException() {
    lock.lock();
    assertThatThrownBy(otherClientLock::unlock).isInstanceOf(NotHeldException.class);
    assertState(1, true);
    lock.unlock();
  }

  @Test
  void leaseFromAcquire_isNotOwnedByTheCallingThread() throws Exception {
    try (Lease lease = lock.acquire()) {
      assertState(0, false);
      assertThat(lock.tryLock()).isFalse();
      assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void twoClientsOfOneThread_excludeEachOther() {
    lock.lock();
    assertThat(otherClientLock.tryLock()).isFalse();
    assertThat(otherClientLock.isHeldByCurrentThread()).isFalse();
    lock.unlock();
  }

  @Test
  void thread_mayHoldManyLocks() {
    DistributedLock second = fixture.client().lock(fixture.name() + "-second");
    lock.lock();
    second.lock();
    lock.unlock();
    assertThat(second.isHeldByCurrentThread()).isTrue();
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
    second.unlock();
  }

  @Test
  void newCondition_throwsUnsupportedOperationException() {
    assertThatThrownBy(lock::newCondition)
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessageContaining("condition");
  }

  @Test
  @Tag("slow")
  void heldLock_isNotEvictedByManyOtherNames() throws Exception {
    LockClient client = fixture.client();
    DistributedLock held = client.lock(fixture.name());
    held.lock();
    for (int i = 0; i < 5_000; i++) {
      assertThat(client.lock(fixture.name() + i).isHeldByCurrentThread()).isFalse();
      if (i % 10 == 0) {
        client.lock(fixture.name() + i).acquire(Duration.ofSeconds(10)).close();
      }
    }
    assertThat(fixture.thread().call(() -> client.lock(fixture.name()).tryLock())).isFalse();
    assertThat(held.isHeldByCurrentThread()).isTrue();
    held.unlock();
  }
}
