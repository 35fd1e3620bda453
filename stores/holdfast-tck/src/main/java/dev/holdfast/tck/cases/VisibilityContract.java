package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Another client sees what is held, for how long, and that it does not hold it itself. */
@ExtendWith(ContractExtension.class)
final class VisibilityContract {

  private final String name;
  private final LockClient client;
  private final LockClient other;

  VisibilityContract(ContractFixture fixture) {
    this.name = fixture.name();
    this.client = fixture.client();
    this.other = fixture.client();
  }

  private static void assertFree(DistributedLock seen) {
    assertThat(seen.isLocked()).isFalse();
    assertThat(seen.remaining()).isZero();
  }

  private static void assertHeldElsewhere(DistributedLock seen) {
    assertThat(seen.isLocked()).isTrue();
    assertThat(seen.remaining()).isPositive();
    assertThat(seen.isHeldByCurrentThread()).isFalse();
    assertThat(seen.getHoldCount()).isZero();
  }

  @Test
  void lock() {
    DistributedLock seen = other.lock(name);
    assertFree(seen);
    DistributedLock lock = client.lock(name);
    lock.lock();
    assertHeldElsewhere(seen);
    lock.unlock();
    assertFree(seen);
  }

  @Test
  void severalLocks_areHeldOneByOne() {
    DistributedLock both = client.multiLock(client.lock(name), client.lock(name + "-b"));
    both.lock();
    assertHeldElsewhere(other.lock(name));
    assertHeldElsewhere(other.lock(name + "-b"));
    assertHeldElsewhere(other.multiLock(other.lock(name), other.lock(name + "-b")));
    both.unlock();
    assertFree(other.lock(name));
    assertFree(other.lock(name + "-b"));
  }

  @Test
  @Needs(Capability.UNITS)
  void readersAndWriters() {
    DistributedReadWriteLock lock = client.readWriteLock(name);
    DistributedReadWriteLock seen = other.readWriteLock(name);
    lock.readLock().lock();
    assertHeldElsewhere(seen.readLock());
    assertFree(seen.writeLock());
    lock.readLock().unlock();
    lock.writeLock().lock();
    assertHeldElsewhere(seen.writeLock());
    // A writer may read.
    assertHeldElsewhere(seen.readLock());
    lock.writeLock().unlock();
    assertFree(seen.writeLock());
  }

  @Test
  @Needs(Capability.UNITS)
  void permits() throws Exception {
    DistributedSemaphore seen = other.semaphore(name);
    seen.trySetPermits(3);
    try (Permits held = client.semaphore(name).acquire(2)) {
      assertThat(seen.availablePermits()).isEqualTo(1);
      assertThat(seen.inspect().holders())
          .singleElement()
          .matches(holder -> holder.units() == held.count())
          .matches(holder -> holder.remaining().toNanos() > 0);
    }
    assertThat(seen.availablePermits()).isEqualTo(3);
  }

  @Test
  @Needs(Capability.LATCHES)
  void countOfALatch() {
    DistributedCountDownLatch latch = client.countDownLatch(name);
    DistributedCountDownLatch seen = other.countDownLatch(name);
    latch.trySetCount(2);
    assertThat(seen.getCount()).isEqualTo(2);
    latch.countDown();
    assertThat(seen.getCount()).isEqualTo(1);
    latch.countDown();
    assertThat(seen.getCount()).isZero();
  }
}
