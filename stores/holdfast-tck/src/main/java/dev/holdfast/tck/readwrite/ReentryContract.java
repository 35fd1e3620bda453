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

  private static final Duration LONG = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock reading;
  private final DistributedLock writing;
  private final DistributedReadWriteLock other;

  ReentryContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.reading = client.readWriteLock(fixture.name()).readLock();
    this.writing = client.readWriteLock(fixture.name()).writeLock();
    this.other = fixture.client().readWriteLock(fixture.name());
  }

  private void assertCounts(int read, int write) {
    assertThat(reading.getHoldCount()).isEqualTo(read);
    assertThat(reading.isHeldByCurrentThread()).isEqualTo(read > 0);
    assertThat(writing.getHoldCount()).isEqualTo(write);
    assertThat(writing.isHeldByCurrentThread()).isEqualTo(write > 0);
  }

  /** Asserts which of the two locks another client can acquire. */
  private void assertOtherClient(boolean mayRead, boolean mayWrite) {
    assertThat(other.readLock().tryLock()).isEqualTo(mayRead);
    if (mayRead) {
      other.readLock().unlock();
    }
    assertThat(other.writeLock().tryLock()).isEqualTo(mayWrite);
    if (mayWrite) {
      other.writeLock().unlock();
    }
  }

  @Test
  void readLock_isReentrant_evenWithAWaitingWriter() throws Exception {
    reading.lock();
    CompletableFuture<Lease> waiting = fixture.track(other.writeLock().acquireAsync(LONG));
    fixture.awaitQueue(1);
    reading.lock();
    assertThat(reading.tryLock()).isTrue();
    assertCounts(3, 0);
    reading.unlock();
    reading.unlock();
    assertCounts(1, 0);
    assertThat(waiting.isDone()).isFalse();
    reading.unlock();
    assertCounts(0, 0);
    waiting.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void readLockInsideTheWriteLock_isReportedAsHeld_andItsUnlockKeepsTheWriteLock() {
    writing.lock();
    reading.lock();
    assertCounts(1, 1);
    assertThat(List.of(reading, writing))
        .allMatch(lock -> lock.isLocked() && lock.remaining().toNanos() > 0);
    assertThat(List.of(other.readLock(), other.writeLock()))
        .allMatch(
            lock -> lock.isLocked() && !lock.isHeldByCurrentThread() && lock.getHoldCount() == 0);

    reading.unlock();
    assertOtherClient(false, false);

    writing.unlock();
    assertThat(other.readLock().isLocked()).isFalse();
    assertOtherClient(true, true);
  }

  @Test
  void unlockingTheWriteLockFirst_downgrades() throws Exception {
    writing.lock();
    writing.lock();
    reading.lock();
    CompletableFuture<Lease> nextReader = fixture.track(other.readLock().acquireAsync(LONG));
    fixture.awaitQueue(1);
    writing.unlock();
    assertThat(nextReader.isDone()).isFalse();
    writing.unlock();
    assertCounts(1, 0);
    nextReader.get(10, TimeUnit.SECONDS).close();
    assertOtherClient(true, false);
    assertThatThrownBy(writing::unlock).isInstanceOf(NotHeldException.class);
    reading.unlock();
    assertCounts(0, 0);
    assertOtherClient(true, true);
  }

  @Test
  void downgrade_admitsNoLocalOrRemoteWriter() throws Exception {
    TestThread otherThread = fixture.thread();
    writing.lock();
    reading.lock();
    CompletableFuture<Lease> remoteWriter = fixture.track(other.writeLock().acquireAsync(LONG));
    fixture.awaitQueue(1);
    CompletableFuture<Boolean> localWriter = otherThread.start(writing::lock);
    otherThread.awaitBlocked();
    writing.unlock();
    fixture.awaitQueue(2);
    assertThat(remoteWriter.isDone()).isFalse();
    assertThat(localWriter.isDone()).isFalse();
    assertCounts(1, 0);
    reading.unlock();
    remoteWriter.get(10, TimeUnit.SECONDS).close();
    localWriter.get(10, TimeUnit.SECONDS);
    otherThread.run(writing::unlock);
  }

  @Test
  void downgradedThread_mayReadAgain_andWriteAfterItHasUnlocked() throws Exception {
    writing.lock();
    reading.lock();
    writing.unlock();
    reading.lock();
    assertCounts(2, 0);
    assertThatThrownBy(() -> writing.tryLock(LONG)).isInstanceOf(ReentrantWaitException.class);
    reading.unlock();
    reading.unlock();
    assertThat(writing.tryLock()).isTrue();
    writing.unlock();
  }

  @Test
  void writerInAnotherThread_waits() throws Exception {
    TestThread writer = fixture.thread();
    reading.lock();
    CompletableFuture<Boolean> acquired = writer.start(writing::lock);
    fixture.awaitQueue(1);
    assertThat(acquired.isDone()).isFalse();
    reading.unlock();
    acquired.get(10, TimeUnit.SECONDS);
    writer.run(writing::unlock);
  }

  @Test
  void readLockOfAnotherThread_canNotBeUnlocked() throws Exception {
    TestThread otherThread = fixture.thread();
    reading.lock();
    assertThatThrownBy(() -> otherThread.run(reading::unlock))
        .isInstanceOf(NotHeldException.class)
        .hasMessageContaining(fixture.name());
    assertThatThrownBy(writing::unlock).isInstanceOf(NotHeldException.class);
    assertCounts(1, 0);
    reading.unlock();
    assertThatThrownBy(reading::unlock).isInstanceOf(NotHeldException.class);
  }

  @Test
  void handle_whileTheThreadOwnsTheLock_throwsReentrantWaitException() throws Exception {
    writing.lock();
    assertThatThrownBy(() -> reading.acquire(LONG)).isInstanceOf(ReentrantWaitException.class);
    assertThat(reading.tryAcquire(Duration.ZERO)).isEmpty();
    writing.unlock();
    reading.lock();
    assertThatThrownBy(() -> reading.acquire(LONG)).isInstanceOf(ReentrantWaitException.class);
    reading.unlock();
  }

  @Test
  void upgrade_failsImmediately_insteadOfWaitingForItself() throws Exception {
    reading.lock();
    List<ThrowingRunnable> waits =
        List.of(
            writing::lock,
            writing::lockInterruptibly,
            () -> writing.tryLock(LONG),
            () -> writing.tryLock(LONG, LONG),
            () -> writing.fair().lock(),
            () -> client.lock(fixture.name()).lock(),
            () -> writing.acquire(LONG));
    for (ThrowingRunnable wait : waits) {
      assertThatThrownBy(wait::run)
          .isInstanceOf(ReentrantWaitException.class)
          .hasMessageContaining(fixture.name())
          .hasMessageContaining("wait for itself");
    }
    assertThat(writing.tryLock()).isFalse();
    assertThat(writing.tryLock(Duration.ZERO)).isFalse();
    assertThat(writing.tryAcquire(Duration.ZERO)).isEmpty();
    assertThat(reading.isHeldByCurrentThread()).isTrue();
    assertThat(fixture.queueSize()).isZero();
    reading.unlock();
  }

  @Test
  void upgradeByTwoReaders_failsForBoth() throws Exception {
    TestThread otherThread = fixture.thread();
    reading.lock();
    otherThread.run(reading::lock);
    assertThatThrownBy(writing::lock).isInstanceOf(ReentrantWaitException.class);
    assertThatThrownBy(() -> otherThread.run(writing::lock))
        .isInstanceOf(ReentrantWaitException.class);
    reading.unlock();
    otherThread.run(reading::unlock);
  }
}
