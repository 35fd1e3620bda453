package dev.holdfast.tck.readwrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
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
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The read lock and the write lock obey the contracts of {@link ReadWriteLock} and {@link Lock}, so
 * they work in code that does not know that they are distributed.
 */
// No try/finally is needed: closing the client releases any lock that a failed test still holds.
@SuppressWarnings("LockNotBeforeTry")
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class JdkReadWriteContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final ReadWriteLock lock;
  private final List<Lock> bothLocks;

  JdkReadWriteContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().readWriteLock(fixture.name());
    this.bothLocks = List.of(lock.readLock(), lock.writeLock());
  }

  /** Acquires the write lock in another client, which blocks both readers and writers. */
  private Lease acquireRemoteWriter() throws InterruptedException {
    return fixture.client().readWriteLock(fixture.name()).writeLock().acquire(LONG_WAIT);
  }

  @Test
  void freeLock_isAcquiredByEveryMethod_andIsReentrant() throws Exception {
    for (Lock readOrWriteLock : bothLocks) {
      readOrWriteLock.lock();
      readOrWriteLock.lockInterruptibly();
      assertThat(readOrWriteLock.tryLock()).isTrue();
      assertThat(readOrWriteLock.tryLock(1, TimeUnit.SECONDS)).isTrue();
      assertThat(readOrWriteLock.tryLock(0, TimeUnit.SECONDS)).isTrue();
      assertThat(readOrWriteLock.tryLock(-1, TimeUnit.SECONDS)).isTrue();
      for (int i = 0; i < 6; i++) {
        readOrWriteLock.unlock();
      }
      assertThatThrownBy(readOrWriteLock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }
  }

  @Test
  void unlock_byAThreadThatDoesNotOwnIt_throwsIllegalMonitorStateException() throws Exception {
    TestThread otherThread = fixture.thread();
    for (Lock readOrWriteLock : bothLocks) {
      assertThatThrownBy(readOrWriteLock::unlock).isInstanceOf(IllegalMonitorStateException.class);
      readOrWriteLock.lock();
      assertThatThrownBy(() -> otherThread.run(readOrWriteLock::unlock))
          .isInstanceOf(IllegalMonitorStateException.class);
      readOrWriteLock.unlock();
    }
  }

  @Test
  void newCondition_isRefused() {
    for (Lock readOrWriteLock : bothLocks) {
      assertThatThrownBy(readOrWriteLock::newCondition)
          .isInstanceOf(UnsupportedOperationException.class);
    }
  }

  @Test
  void heldLock_tryLockReturnsFalse_withAndWithoutAWait() throws Exception {
    try (Lease writeLease = acquireRemoteWriter()) {
      for (Lock readOrWriteLock : bothLocks) {
        assertThat(readOrWriteLock.tryLock()).isFalse();
        assertThat(readOrWriteLock.tryLock(0, TimeUnit.SECONDS)).isFalse();
        assertThat(readOrWriteLock.tryLock(-5, TimeUnit.SECONDS)).isFalse();
        long before = System.nanoTime();
        assertThat(readOrWriteLock.tryLock(60, TimeUnit.MILLISECONDS)).isFalse();
        assertThat(Duration.ofNanos(System.nanoTime() - before))
            .isGreaterThanOrEqualTo(Duration.ofMillis(60));
      }
      assertThat(writeLease.isHeld()).isTrue();
    }
  }

  @Test
  void interruptBefore_failsInterruptibleMethods_evenOnAFreeLock() throws Exception {
    for (Lock readOrWriteLock : bothLocks) {
      List<ThrowingRunnable> calls =
          List.of(
              readOrWriteLock::lockInterruptibly,
              () -> readOrWriteLock.tryLock(1, TimeUnit.SECONDS));
      for (ThrowingRunnable call : calls) {
        Thread.currentThread().interrupt();
        assertThatThrownBy(call::run).isInstanceOf(InterruptedException.class);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
      }
      assertThatThrownBy(readOrWriteLock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }
  }

  @Test
  void interruptBefore_staysPending_withTryLockAndLock() {
    for (Lock readOrWriteLock : bothLocks) {
      Thread.currentThread().interrupt();
      assertThat(readOrWriteLock.tryLock()).isTrue();
      readOrWriteLock.lock();
      assertThat(Thread.interrupted()).isTrue();
      readOrWriteLock.unlock();
      readOrWriteLock.unlock();
    }
  }

  @Test
  void interruptDuringAWait_endsIt_andLeavesNothing() throws Exception {
    TestThread waiter = fixture.thread();
    try (Lease writeLease = acquireRemoteWriter()) {
      for (Lock readOrWriteLock : bothLocks) {
        List<ThrowingRunnable> calls =
            List.of(
                readOrWriteLock::lockInterruptibly,
                () -> readOrWriteLock.tryLock(1, TimeUnit.MINUTES));
        for (ThrowingRunnable call : calls) {
          CompletableFuture<Boolean> waiting = waiter.start(call);
          fixture.awaitQueue(1);
          waiter.interrupt();
          assertThatThrownBy(() -> waiting.get(5, TimeUnit.SECONDS))
              .hasCauseInstanceOf(InterruptedException.class);
          fixture.awaitQueue(0);
        }
      }
      assertThat(writeLease.isHeld()).isTrue();
    }
  }

  @Test
  void interruptDuringLock_staysPending_andTheLockIsStillAcquired() throws Exception {
    TestThread waiter = fixture.thread();
    for (Lock readOrWriteLock : bothLocks) {
      Lease writeLease = acquireRemoteWriter();
      CompletableFuture<Boolean> interruptStatus =
          waiter.submit(() -> {
            readOrWriteLock.lock();
            readOrWriteLock.unlock();
            return Thread.interrupted();
          });
      fixture.awaitQueue(1);
      waiter.interrupt();
      assertThat(interruptStatus.isDone()).isFalse();
      writeLease.close();
      assertThat(interruptStatus.get(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void waiter_acquiresWhenTheLockIsReleased() throws Exception {
    TestThread waiter = fixture.thread();
    for (Lock readOrWriteLock : bothLocks) {
      Lease writeLease = acquireRemoteWriter();
      CompletableFuture<Boolean> waiting =
          waiter.submit(() -> readOrWriteLock.tryLock(1, TimeUnit.MINUTES));
      fixture.awaitQueue(1);
      writeLease.close();
      assertThat(waiting.get(10, TimeUnit.SECONDS)).isTrue();
      waiter.run(readOrWriteLock::unlock);
    }
  }

  @Test
  void readLockAndWriteLock_returnTheSameLocksInEveryThread() throws Exception {
    TestThread otherThread = fixture.thread();
    lock.readLock().lock();
    assertThat(otherThread.call(() -> lock.readLock().tryLock())).isTrue();
    assertThat(otherThread.call(() -> lock.writeLock().tryLock())).isFalse();
    otherThread.run(() -> lock.readLock().unlock());
    lock.readLock().unlock();
    lock.writeLock().lock();
    assertThat(otherThread.call(() -> lock.readLock().tryLock())).isFalse();
    lock.writeLock().unlock();
  }
}
