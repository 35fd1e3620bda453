package dev.holdfast.tck.readwrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.NotHeldException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import dev.holdfast.tck.fixture.TestThread.ThrowingRunnable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A thread that owns the read or write lock can reenter and downgrade, but not upgrade. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class ReentryContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock readLock;
  private final DistributedLock writeLock;
  private final DistributedReadWriteLock otherClientLock;

  ReentryContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.readLock = client.readWriteLock(fixture.name()).readLock();
    this.writeLock = client.readWriteLock(fixture.name()).writeLock();
    this.otherClientLock = fixture.client().readWriteLock(fixture.name());
  }

  private void assertHoldCounts(int read, int write) {
    assertThat(readLock.getHoldCount()).isEqualTo(read);
    assertThat(readLock.isHeldByCurrentThread()).isEqualTo(read > 0);
    assertThat(writeLock.getHoldCount()).isEqualTo(write);
    assertThat(writeLock.isHeldByCurrentThread()).isEqualTo(write > 0);
  }

  /** Asserts which of the two locks another client can acquire. */
  private void assertOtherClientAccess(boolean mayRead, boolean mayWrite) {
    assertThat(otherClientLock.readLock().tryLock()).isEqualTo(mayRead);
    if (mayRead) {
      otherClientLock.readLock().unlock();
    }
    assertThat(otherClientLock.writeLock().tryLock()).isEqualTo(mayWrite);
    if (mayWrite) {
      otherClientLock.writeLock().unlock();
    }
  }

  @Test
  void readLock_isReentrant_evenWithAWaitingWriter() throws Exception {
    readLock.lock();
    CompletableFuture<Lease> waiting =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    readLock.lock();
    assertThat(readLock.tryLock()).isTrue();
    assertHoldCounts(3, 0);
    readLock.unlock();
    readLock.unlock();
    assertHoldCounts(1, 0);
    assertThat(waiting.isDone()).isFalse();
    readLock.unlock();
    assertHoldCounts(0, 0);
    waiting.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void readLockInsideTheWriteLock_isReportedAsHeld_andItsUnlockKeepsTheWriteLock() {
    writeLock.lock();
    readLock.lock();
    assertHoldCounts(1, 1);
    assertThat(List.of(readLock, writeLock))
        .allMatch(lock -> lock.isLocked() && lock.remaining().toNanos() > 0);
    assertThat(List.of(otherClientLock.readLock(), otherClientLock.writeLock()))
        .allMatch(
            lock -> lock.isLocked() && !lock.isHeldByCurrentThread() && lock.getHoldCount() == 0);

    readLock.unlock();
    assertOtherClientAccess(false, false);

    writeLock.unlock();
    assertThat(otherClientLock.readLock().isLocked()).isFalse();
    assertOtherClientAccess(true, true);
  }

  @Test
  void unlockingTheWriteLockFirst_downgrades() throws Exception {
    writeLock.lock();
    writeLock.lock();
    readLock.lock();
    CompletableFuture<Lease> nextReader =
        fixture.track(otherClientLock.readLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    writeLock.unlock();
    assertThat(nextReader.isDone()).isFalse();
    writeLock.unlock();
    assertHoldCounts(1, 0);
    nextReader.get(10, TimeUnit.SECONDS).close();
    assertOtherClientAccess(true, false);
    assertThatThrownBy(writeLock::unlock).isInstanceOf(NotHeldException.class);
    readLock.unlock();
    assertHoldCounts(0, 0);
    assertOtherClientAccess(true, true);
  }

  @Test
  void downgrade_admitsNoLocalOrRemoteWriter() throws Exception {
    TestThread otherThread = fixture.thread();
    writeLock.lock();
    readLock.lock();
    CompletableFuture<Lease> remoteWriter =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    CompletableFuture<Boolean> localWriter = otherThread.start(writeLock::lock);
    otherThread.awaitBlocked();
    writeLock.unlock();
    fixture.awaitQueue(2);
    assertThat(remoteWriter.isDone()).isFalse();
    assertThat(localWriter.isDone()).isFalse();
    assertHoldCounts(1, 0);
    readLock.unlock();
    remoteWriter.get(10, TimeUnit.SECONDS).close();
    localWriter.get(10, TimeUnit.SECONDS);
    otherThread.run(writeLock::unlock);
  }

  @Test
  void downgradedThread_mayReadAgain_andWriteAfterItHasUnlocked() throws Exception {
    writeLock.lock();
    readLock.lock();
    writeLock.unlock();
    readLock.lock();
    assertHoldCounts(2, 0);
    assertThatThrownBy(() -> writeLock.tryLock(LONG_WAIT))
        .isInstanceOf(ReentrantWaitException.class);
    readLock.unlock();
    readLock.unlock();
    assertThat(writeLock.tryLock()).isTrue();
    writeLock.unlock();
  }

  @Test
  void writerInAnotherThread_waits() throws Exception {
    TestThread writer = fixture.thread();
    readLock.lock();
    CompletableFuture<Boolean> acquired = writer.start(writeLock::lock);
    fixture.awaitQueue(1);
    assertThat(acquired.isDone()).isFalse();
    readLock.unlock();
    acquired.get(10, TimeUnit.SECONDS);
    writer.run(writeLock::unlock);
  }

  @Test
  void readLockOfAnotherThread_canNotBeUnlocked() throws Exception {
    TestThread otherThread = fixture.thread();
    readLock.lock();
    assertThatThrownBy(() -> otherThread.run(readLock::unlock))
        .isInstanceOf(NotHeldException.class)
        .hasMessageContaining(fixture.name());
    assertThatThrownBy(writeLock::unlock).isInstanceOf(NotHeldException.class);
    assertHoldCounts(1, 0);
    readLock.unlock();
    assertThatThrownBy(readLock::unlock).isInstanceOf(NotHeldException.class);
  }

  @Test
  void acquire_whileTheThreadOwnsTheLock_throwsReentrantWaitException() throws Exception {
    writeLock.lock();
    assertThatThrownBy(() -> readLock.acquire(LONG_WAIT))
        .isInstanceOf(ReentrantWaitException.class);
    assertThat(readLock.tryAcquire(Duration.ZERO)).isEmpty();
    writeLock.unlock();
    readLock.lock();
    assertThatThrownBy(() -> readLock.acquire(LONG_WAIT))
        .isInstanceOf(ReentrantWaitException.class);
    readLock.unlock();
  }

  @Test
  void upgrade_failsImmediately_insteadOfWaitingForItself() throws Exception {
    readLock.lock();
    List<ThrowingRunnable> waits =
        List.of(
            writeLock::lock,
            writeLock::lockInterruptibly,
            () -> writeLock.tryLock(LONG_WAIT),
            () -> writeLock.tryLock(LONG_WAIT, LONG_WAIT),
            () -> writeLock.fair().lock(),
            () -> client.lock(fixture.name()).lock(),
            () -> writeLock.acquire(LONG_WAIT));
    for (ThrowingRunnable wait : waits) {
      assertThatThrownBy(wait::run)
          .isInstanceOf(ReentrantWaitException.class)
          .hasMessageContaining(fixture.name())
          .hasMessageContaining("wait for itself");
    }
    assertThat(writeLock.tryLock()).isFalse();
    assertThat(writeLock.tryLock(Duration.ZERO)).isFalse();
    assertThat(writeLock.tryAcquire(Duration.ZERO)).isEmpty();
    assertThat(readLock.isHeldByCurrentThread()).isTrue();
    assertThat(fixture.queueSize()).isZero();
    readLock.unlock();
  }

  @Test
  void upgradeByTwoReaders_failsForBoth() throws Exception {
    TestThread otherThread = fixture.thread();
    readLock.lock();
    otherThread.run(readLock::lock);
    assertThatThrownBy(writeLock::lock).isInstanceOf(ReentrantWaitException.class);
    assertThatThrownBy(() -> otherThread.run(writeLock::lock))
        .isInstanceOf(ReentrantWaitException.class);
    readLock.unlock();
    otherThread.run(readLock::unlock);
  }
}
