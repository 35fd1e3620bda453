package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Unlocking a read lock that was taken inside of the write lock leaves the write lock alone. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.UNITS)
final class ReadInsideWriteContract {

  private final DistributedLock reading;
  private final DistributedLock writing;
  private final DistributedReadWriteLock other;

  ReadInsideWriteContract(ContractFixture fixture) {
    DistributedReadWriteLock lock = fixture.client().readWriteLock(fixture.name());
    this.reading = lock.readLock();
    this.writing = lock.writeLock();
    this.other = fixture.client().readWriteLock(fixture.name());
  }

  @Test
  void unlockingTheReadLock_keepsTheWriteLock() {
    writing.lock();
    reading.lock();
    reading.unlock();
    assertThat(other.readLock().tryLock()).isFalse();
    assertThat(other.writeLock().tryLock()).isFalse();
    writing.unlock();
    assertThat(other.readLock().tryLock()).isTrue();
    other.readLock().unlock();
    assertThat(other.writeLock().tryLock()).isTrue();
    other.writeLock().unlock();
  }
}
