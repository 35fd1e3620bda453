package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.engine.session.ManualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code closeAsync()}. The test thread also delivers the store's responses, so a test would
 * fail if the call blocked.
 */
class CloseAsyncTest {

  private static final Duration SECOND = Duration.ofSeconds(1);

  private final ManualTime time = new ManualTime();
  private final LockClient client =
      time.configure(LockClient.builder("memory://" + UUID.randomUUID())).connect();
  private final DistributedLock lockA = client.lock("a");
  private final DistributedLock lockB = client.lock("b");

  @AfterEach
  void close() {
    time.run(() -> client.shutdown(Duration.ZERO));
  }

  private Throwable failure(CompletableFuture<Void> closed) {
    return catchThrowable(() -> time.get(closed)).getCause();
  }

  private void assertFree(DistributedLock lock) {
    time.get(time.get(lock.acquireAsync(Duration.ZERO)).closeAsync());
  }

  @Test
  void lease_endsImmediately_andFutureCompletesWhenStoreConfirms() {
    assertFree(lockA);
    int idleTimers = time.timerCount();
    Lease lease = time.get(lockA.acquireAsync());

    CompletableFuture<Void> closed = lease.closeAsync();

    assertThat(lease.isHeld()).isFalse();
    assertThat(closed).isNotDone();
    assertThat(lease.closeAsync()).isCompleted();
    time.get(closed);
    assertThat(time.timerCount()).isEqualTo(idleTimers);
    assertFree(lockA);
  }

  @Test
  void handoffToWaiterOfSameClient_returnsCompletedFuture() {
    Lease lease = time.get(lockA.acquireAsync());
    CompletableFuture<Lease> next = lockA.acquireAsync();

    assertThat(lease.closeAsync()).isCompleted();
    assertThat(time.get(next).isHeld()).isTrue();
  }

  @Test
  void cancelling_doesNotStopTheRelease() {
    assertThat(time.get(lockA.acquireAsync()).closeAsync().cancel(true)).isTrue();
    time.runDueTasks();

    assertFree(lockA);
  }

  @Test
  void lostLease_firstCloseFailsWithReasonTaken_andSecondSucceeds() {
    Lease lease = time.get(lockA.leaseTime(SECOND).acquireAsync());
    time.advance(SECOND);
    time.get(lockA.acquireAsync());

    assertThat(failure(lease.closeAsync()))
        .isInstanceOfSatisfying(
            LockLostException.class, lost -> assertThat(lost.reason()).isEqualTo(LossReason.TAKEN));
    assertThat(lease.closeAsync()).isCompleted();
  }

  @Test
  @Tag("slow")
  void unresponsiveStore_failsWithReleaseUnknown() {
    Lease lease = time.get(lockA.acquireAsync());
    CompletableFuture<Void> closed = time.withDelayedResponses(lease::closeAsync);
    time.advance(SECOND.multipliedBy(2));
    assertThat(closed).isNotDone();

    time.advance(SECOND);
    assertThat(failure(closed)).isInstanceOf(ReleaseUnknownException.class);
  }

  @Test
  void clientClosedDuringRelease_futureStillCompletes() throws Exception {
    CompletableFuture<Void> closed = time.get(lockA.acquireAsync()).closeAsync();
    Thread closing = new Thread(client::close);
    closing.start();
    await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
    time.run(() -> await().until(() -> !closing.isAlive()));

    time.runDueTasks();
    assertThat(closed).isCompleted();
  }

  @Test
  void multiLockLease_releasesEveryLock_andReportsTheLostOne() {
    Lease lease = time.get(client.multiLock(lockA, lockB.leaseTime(SECOND)).acquireAsync());
    assertThat(failure(lease.members().get(0).closeAsync()))
        .isInstanceOf(UnsupportedOperationException.class);
    time.advance(SECOND);

    assertThat(failure(lease.closeAsync())).isInstanceOf(LockLostException.class);
    assertFree(client.multiLock(lockA, lockB));
  }

  @Test
  void permits_endImmediately_andFutureCompletesWhenStoreConfirms() {
    DistributedSemaphore semaphore = client.semaphore("s");
    time.run(() -> semaphore.trySetPermits(2));
    Permits permits = time.get(semaphore.acquireAsync(2));

    CompletableFuture<Void> closed = permits.closeAsync();

    assertThat(permits.count()).isZero();
    assertThat(closed).isNotDone();
    time.get(closed);
    assertThat(permits.closeAsync()).isCompleted();
    assertThat(time.get(semaphore.acquireAsync(2, Duration.ZERO)).count()).isEqualTo(2);
  }
}
