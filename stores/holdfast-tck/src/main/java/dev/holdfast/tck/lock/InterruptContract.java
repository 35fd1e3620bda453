package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Interrupts before a call, during a wait, and during a release. Local waiters are threads of one
 * client; they share a single request in the store's queue.
 */
@ExtendWith(ContractExtension.class)
final class InterruptContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedLock lock;
  private final DistributedLock otherClientLock;

  InterruptContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  private List<Callable<Object>> interruptibleCalls() {
    return List.of(
        () -> {
          lock.lockInterruptibly();
          return true;
        },
        () -> lock.tryLock(LONG_WAIT),
        () -> lock.tryLock(LONG_WAIT, LONG_WAIT),
        () -> lock.tryLock(20, TimeUnit.SECONDS),
        () -> lock.tryLock(20, 20, TimeUnit.SECONDS),
        () -> lock.acquire(),
        () -> lock.acquire(LONG_WAIT),
        () -> lock.tryAcquire(LONG_WAIT));
  }

  @Test
  void interruptedBefore_throwsInterruptedException_andAcquiresNothing() throws Exception {
    TestThread thread = fixture.thread();
    for (Callable<Object> call : interruptibleCalls()) {
      assertThatThrownBy(() ->
              thread.call(() -> {
                Thread.currentThread().interrupt();
                return call.call();
              }))
          .isInstanceOf(InterruptedException.class);
      assertThat(thread.call(Thread::interrupted)).isFalse();
    }
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> lock.acquire(Duration.ZERO)).isInstanceOf(InterruptedException.class);
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
  }

  @Test
  void interruptedWhileWaiting_throwsInterruptedException_andLeavesTheQueue() throws Exception {
    otherClientLock.lock();
    TestThread thread = fixture.thread();
    for (Callable<Object> call : interruptibleCalls()) {
      CompletableFuture<Object> waiting = thread.submit(call);
      fixture.awaitQueue(1);
      thread.awaitBlocked();
      thread.interrupt();
      assertThatThrownBy(() -> waiting.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
      fixture.awaitQueue(0);
    }
    otherClientLock.unlock();
    assertThat(lock.tryLock()).isTrue();
    lock.unlock();
  }

  @Test
  void lock_keepsWaiting_andKeepsTheInterruptPending() throws Exception {
    otherClientLock.lock();
    TestThread thread = fixture.thread();
    CompletableFuture<Boolean> interrupted =
        thread.submit(() -> {
          lock.lock();
          return Thread.interrupted();
        });
    thread.awaitBlocked();
    thread.interrupt();
    thread.awaitBlocked();
    assertThat(interrupted).isNotDone();
    otherClientLock.unlock();
    assertThat(interrupted.get(5, TimeUnit.SECONDS)).isTrue();
    assertThat(thread.call(lock::isHeldByCurrentThread)).isTrue();
    thread.run(lock::unlock);
  }

  @Test
  void tryLockWithoutWait_ignoresTheInterrupt_andKeepsItPending() throws Exception {
    TestThread thread = fixture.thread();
    boolean lockedAndPending =
        thread.call(() -> {
          Thread.currentThread().interrupt();
          boolean locked = lock.tryLock();
          return Thread.interrupted() && locked;
        });
    assertThat(lockedAndPending).isTrue();
    thread.run(lock::unlock);
  }

  @Test
  void unlockAndClose_workForAnInterruptedThread() throws Exception {
    TestThread thread = fixture.thread();
    boolean pendingAfterUnlock =
        thread.call(() -> {
          lock.lock();
          Thread.currentThread().interrupt();
          lock.unlock();
          return Thread.interrupted();
        });
    assertThat(pendingAfterUnlock).isTrue();
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
    boolean pendingAfterClose =
        thread.call(() -> {
          Lease lease = lock.acquire(LONG_WAIT);
          Thread.currentThread().interrupt();
          lease.close();
          return Thread.interrupted();
        });
    assertThat(pendingAfterClose).isTrue();
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
  }

  @Test
  void localWaiterThatIsInterrupted_leavesTheOthersWaiting() throws Exception {
    otherClientLock.lock();
    TestThread first = fixture.thread();
    TestThread second = fixture.thread();
    CompletableFuture<Boolean> interrupted = first.start(lock::lockInterruptibly);
    first.awaitBlocked();
    CompletableFuture<Boolean> stillWaiting = second.start(lock::lock);
    second.awaitBlocked();
    first.interrupt();
    assertThatThrownBy(() -> interrupted.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    fixture.awaitQueue(1);
    otherClientLock.unlock();
    assertThat(stillWaiting.get(5, TimeUnit.SECONDS)).isTrue();
    second.run(lock::unlock);
  }

  @Test
  void interruptingAllLocalWaiters_cancelsTheirSharedRequest() throws Exception {
    otherClientLock.lock();
    List<TestThread> threads = List.of(fixture.thread(), fixture.thread());
    List<CompletableFuture<Boolean>> waits =
        List.of(
            threads.get(0).submit(() -> lock.tryLock(LONG_WAIT)),
            threads.get(1).start(lock::lockInterruptibly));
    threads.forEach(TestThread::awaitBlocked);

    threads.forEach(TestThread::interrupt);

    for (CompletableFuture<Boolean> wait : waits) {
      assertThatThrownBy(() -> wait.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
    }
    fixture.awaitQueue(0);
    otherClientLock.unlock();
    lock.acquire(Duration.ZERO).close();
  }
}
