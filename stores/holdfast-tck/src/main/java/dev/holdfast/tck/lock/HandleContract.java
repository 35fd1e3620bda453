package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests lease handles, the {@code Lease} objects returned by {@code acquire}. A handle is not owned
 * by any thread. It can be acquired asynchronously, and closed idempotently from any thread.
 */
@ExtendWith(ContractExtension.class)
final class HandleContract {

  private static final Duration SHORT_WAIT = Duration.ofMillis(100);
  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedLock lock;
  private final DistributedLock otherClientLock;

  HandleContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  @Test
  void lease_reportsItsState_beforeAndAfterClose() throws Exception {
    Lease lease = lock.acquire();
    assertThat(lease.name()).isEqualTo(fixture.name());
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.remaining()).isPositive().isLessThanOrEqualTo(ContractFixture.DEFAULT_TTL);
    assertThat(lease.lossReason()).isEmpty();
    lease.requireRemaining(Duration.ofMillis(1));
    lease.close();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.remaining()).isZero();
    assertThat(lease.lossReason()).isEmpty();
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
  }

  @Test
  void close_worksFromAnotherThread_andIsIdempotent() throws Exception {
    Lease first = lock.acquireAsync(LONG_WAIT).get(10, TimeUnit.SECONDS);

    fixture.thread().run(first::close);
    Lease second = otherClientLock.acquire(Duration.ZERO);
    first.close();
    assertThat(second.isHeld()).isTrue();
    assertThat(lock.tryLock()).isFalse();
    second.close();
  }

  @Test
  void closeAfter_releasesAutomatically() throws Exception {
    Lease first = lock.acquire(LONG_WAIT);
    assertThat(first.closeAfter(SHORT_WAIT)).isTrue();
    try (Lease second = otherClientLock.acquire(LONG_WAIT)) {
      assertThat(first.isHeld()).isFalse();
      assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
      first.close();
      assertThat(second.isHeld()).isTrue();
    }
  }

  @Test
  @Needs(Capability.SESSIONS)
  void acquire_onTimeout_throwsLockNotAcquiredException_namingTheHolder() throws Exception {
    try (Lease lease = lock.note("nightly report").acquire(LONG_WAIT)) {
      assertThatThrownBy(() -> otherClientLock.acquire(SHORT_WAIT))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining(fixture.name())
          .hasMessageContaining("client-1")
          .hasMessageContaining("nightly report")
          .satisfies(failure -> assertNamesHolder((LockNotAcquiredException) failure, lease));
      assertThat(otherClientLock.tryAcquire(SHORT_WAIT)).isEmpty();
      assertThat(otherClientLock.tryAcquire(Duration.ZERO)).isEmpty();
    }
  }

  private void assertNamesHolder(LockNotAcquiredException failure, Lease lease) {
    assertThat(failure.lockName()).isEqualTo(fixture.name());
    assertThat(failure.view()).isPresent();
    assertThat(failure.view().orElseThrow().holders())
        .singleElement()
        .extracting(LockView.Holder::fencingToken)
        .isEqualTo(lease.fencingToken());
  }

  @Test
  void acquireAsync_completesWhenItIsGranted() throws Exception {
    Lease first = lock.acquire(LONG_WAIT);
    CompletableFuture<Lease> second = fixture.track(otherClientLock.acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    assertThat(second).isNotDone();
    first.close();
    try (Lease lease = second.get(5, TimeUnit.SECONDS)) {
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void acquireAsync_onTimeout_failsWithLockNotAcquiredException() throws Exception {
    try (Lease lease = lock.acquire(LONG_WAIT)) {
      CompletableFuture<Lease> timedAttempt =
          fixture.track(otherClientLock.acquireAsync(SHORT_WAIT));
      assertThatThrownBy(() -> timedAttempt.get(5, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(LockNotAcquiredException.class);
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void acquireAsync_cancelled_isWithdrawn() throws Exception {
    try (Lease lease = lock.acquire(LONG_WAIT)) {
      CompletableFuture<Lease> pending = fixture.track(otherClientLock.acquireAsync(LONG_WAIT));
      fixture.awaitQueue(1);
      assertThat(pending.cancel(false)).isTrue();
      fixture.awaitQueue(0);
      assertThat(lease.isHeld()).isTrue();
    }
    assertThat(lock.tryLock(LONG_WAIT)).isTrue();
    lock.unlock();
  }

  @Test
  void acquire_byTheThreadThatOwnsTheLock_failsImmediately() throws Exception {
    lock.lock();
    assertThatThrownBy(() -> lock.acquire(LONG_WAIT))
        .isInstanceOf(ReentrantWaitException.class)
        .hasMessageContaining(fixture.name());
    assertThatThrownBy(() -> lock.tryAcquire(LONG_WAIT)).isInstanceOf(ReentrantWaitException.class);
    assertThat(lock.tryAcquire(Duration.ZERO)).isEmpty();
    lock.unlock();
  }

  @Test
  void acquireAsync_byTheThreadThatOwnsTheLock_failsImmediately() throws Exception {
    lock.lock();
    CompletableFuture<Lease> refused = fixture.track(lock.acquireAsync(LONG_WAIT));
    assertThat(refused).isCompletedExceptionally();
    assertThatThrownBy(refused::get)
        .hasCauseInstanceOf(ReentrantWaitException.class)
        .hasMessageContaining(fixture.name());

    CompletableFuture<Lease> later =
        fixture.track(fixture.thread().call(() -> lock.acquireAsync(LONG_WAIT)));
    assertThat(later).as("request from a thread that does not own the lock").isNotDone();
    lock.unlock();
    later.get(5, TimeUnit.SECONDS).close();
  }

  @Test
  void run_releasesOnReturnAndOnException() throws Exception {
    lock.run(LONG_WAIT, lease -> assertThat(lease.isHeld()).isTrue());
    assertThat(otherClientLock.tryLock()).isTrue();
    otherClientLock.unlock();
    assertThatThrownBy(() ->
            lock.run(
                LONG_WAIT,
                lease -> {
                  throw new IOException("from the action");
                }))
        .isInstanceOf(IOException.class)
        .hasMessage("from the action");
    assertThat(otherClientLock.<Integer, RuntimeException>call(LONG_WAIT, lease -> 42))
        .isEqualTo(42);
  }

  @Test
  void handoffWithinOneClient_increasesTheFencingToken() throws Exception {
    Lease first = lock.acquire(LONG_WAIT);
    TestThread waiter = fixture.thread();
    CompletableFuture<Lease> next = waiter.submit(() -> lock.acquire(LONG_WAIT));
    waiter.awaitBlocked();
    first.close();
    try (Lease second = next.get(5, TimeUnit.SECONDS)) {
      assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
    }
  }
}
