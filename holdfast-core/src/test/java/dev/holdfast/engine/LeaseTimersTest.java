package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.RevokeMode;
import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.engine.time.TimerThread;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that no timer outlives the lease or the wait that it belongs to. */
class LeaseTimersTest {

  private static final Duration HOUR = Duration.ofHours(1);

  private final ManualTime time = new ManualTime();
  private final LockClient client =
      time.configure(LockClient.builder("memory://" + UUID.randomUUID())).connect();
  private final DistributedLock lock = client.lock("a");
  private int idleTimerCount;

  @BeforeEach
  void openSession() {
    time.run(time.get(lock.acquireAsync())::close);
    time.runDueTasks();
    idleTimerCount = time.timerCount();
  }

  @AfterEach
  void close() {
    time.run(client::close);
  }

  private void assertNoTimerIsLeft() {
    time.runDueTasks();
    assertThat(time.timerCount()).isEqualTo(idleTimerCount);
  }

  private void revoke(Lease lease, RevokeMode mode) {
    time.run(() -> {
      try {
        client.revoke(lease.name(), lease.fencingToken(), mode, Duration.ZERO);
      } catch (InterruptedException unexpected) {
        throw new AssertionError(unexpected);
      }
    });
    time.runDueTasks();
  }

  @Test
  void releasedLeases_leaveNoTimer() {
    DistributedSemaphore semaphore = client.semaphore("s");
    time.run(() -> semaphore.trySetPermits(1));
    time.run(time.get(semaphore.leaseTime(HOUR).acquireAsync())::close);
    time.run(time.get(lock.leaseTime(HOUR).acquireAsync())::close);
    time.run(time.get(client.readWriteLock("r").readLock().leaseTime(HOUR).acquireAsync())::close);
    time.run(
        time.get(client.multiLock(lock, client.lock("b")).leaseTime(HOUR).acquireAsync())::close);

    assertNoTimerIsLeft();
  }

  @Test
  void lostLease_leavesNoTimer() {
    Lease lease = time.get(lock.leaseTime(HOUR).acquireAsync());
    revoke(lease, RevokeMode.FORCE);

    assertThat(lease.lossReason()).contains(LossReason.REVOKED_BY_FORCE);
    assertNoTimerIsLeft();
  }

  @Test
  void scheduledCloseOfALostLease_leavesNoTimer() {
    Lease lease = time.get(lock.leaseTime(Duration.ofSeconds(1)).acquireAsync());
    lease.closeAfter(HOUR);
    time.advance(Duration.ofSeconds(2));

    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    assertNoTimerIsLeft();

    // Once the closeAfter delay has passed, the lease counts as closed, so a later close() does not
    // throw for the loss.
    time.advance(HOUR);
    time.run(lease::close);
  }

  @Test
  void cancelledAndGrantedWaits_leaveNoTimer() {
    Lease first = time.get(lock.acquireAsync(HOUR));
    CompletableFuture<Lease> granted = lock.acquireAsync(HOUR);
    lock.acquireAsync(HOUR).cancel(false);
    time.run(first::close);
    time.run(time.get(granted)::close);

    assertNoTimerIsLeft();
  }

  @Test
  void timerThread_dropsACancelledTask() {
    try (TimerThread timer = new TimerThread("cancelled")) {
      Runnable task = new CompletableFuture<>()::isDone;
      WeakReference<Runnable> reference = new WeakReference<>(task);
      timer.schedule(task, HOUR.toNanos()).cancel();
      task = null;

      await()
          .until(() -> {
            System.gc();
            return reference.get() == null;
          });
    }
  }
}
