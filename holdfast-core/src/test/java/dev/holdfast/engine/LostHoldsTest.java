package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.engine.queue.LostHolds;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the limit on lost holds. A hold is the client's record that a thread has locked a lock. It
 * is kept after the lock is lost, so that {@code unlock()} can report the loss, and must be evicted
 * if the thread never unlocks.
 */
class LostHoldsTest {

  private static final Duration LEASE_TIME = Duration.ofMillis(1);
  private static final int STACK_BYTES = 512 * 1024;

  private final HoldfastClient client =
      (HoldfastClient) LockClient.connect("memory://LostHoldsTest");

  @AfterEach
  void close() {
    client.close();
  }

  private DistributedLock lock(int lockIndex) {
    return client.lock("lock-" + lockIndex);
  }

  private void lockAndAwaitLoss(int lockIndex) {
    lock(lockIndex).leaseTime(LEASE_TIME).lock();
    await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> isLost(lockIndex));
  }

  private boolean isLost(int lockIndex) {
    return !lock(lockIndex).isHeldByCurrentThread();
  }

  private long countTrackedLocks(int count) {
    return IntStream.range(0, count)
        .mapToObj(lockIndex -> new ResourceId(ResourceKind.LOCK, "lock-" + lockIndex))
        .filter(resource -> client.queue(resource) != null)
        .count();
  }

  private static <T> FutureTask<T> start(FutureTask<T> task) {
    new Thread(null, task, "holder", STACK_BYTES).start();
    return task;
  }

  @Test
  void moreThreadsThanTheLimit_allSeeTheLossOnUnlock() throws Exception {
    int count = LostHolds.KEPT_MAX + 76;
    CountDownLatch allLost = new CountDownLatch(count);
    List<FutureTask<Boolean>> threads = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int lockIndex = i;
      threads.add(
          start(
              new FutureTask<>(() -> {
                lockAndAwaitLoss(lockIndex);
                allLost.countDown();
                allLost.await();
                assertThatThrownBy(lock(lockIndex)::unlock).isInstanceOf(LockLostException.class);
                return lock(lockIndex).tryLock();
              })));
    }
    for (FutureTask<Boolean> thread : threads) {
      assertThat(thread.get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void threadThatNeverUnlocks_evictsOnlyItsOwnOldestHolds() throws Exception {
    CountDownLatch otherMayContinue = new CountDownLatch(1);
    CountDownLatch otherHasLost = new CountDownLatch(1);
    int otherLockIndex = LostHolds.KEPT_MAX + 500;
    FutureTask<Boolean> other =
        start(
            new FutureTask<>(() -> {
              lockAndAwaitLoss(otherLockIndex);
              otherHasLost.countDown();
              otherMayContinue.await();
              assertThatThrownBy(lock(otherLockIndex)::unlock)
                  .isInstanceOf(LockLostException.class);
              return true;
            }));
    otherHasLost.await();
    int count = LostHolds.KEPT_MAX + 100;
    for (int lockIndex = 0; lockIndex < count; lockIndex++) {
      lockAndAwaitLoss(lockIndex);
    }
    otherMayContinue.countDown();

    assertThat(other.get(60, TimeUnit.SECONDS)).isTrue();
    await().until(() -> countTrackedLocks(count) <= LostHolds.KEPT_MAX);
    assertThatThrownBy(lock(0)::unlock).isInstanceOf(NotHeldException.class);
    assertThatThrownBy(lock(count - 1)::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  @Tag("slow")
  void holdsOfTerminatedThreads_areEvicted() throws Exception {
    int count = 3 * LostHolds.KEPT_MAX;
    for (int i = 0; i < count; i++) {
      int lockIndex = i;
      Thread thread = new Thread(() -> lockAndAwaitLoss(lockIndex));
      thread.start();
      thread.join();
    }
    await().until(() -> countTrackedLocks(count) <= 2 * LostHolds.KEPT_MAX);
  }

  @Test
  @Tag("slow")
  void unlockedHolds_doNotCountTowardsTheLimit() {
    int count = 2 * LostHolds.KEPT_MAX;
    lockAndAwaitLoss(count);
    for (int lockIndex = 0; lockIndex < count; lockIndex++) {
      lockAndAwaitLoss(lockIndex);
      assertThatThrownBy(lock(lockIndex)::unlock).isInstanceOf(LockLostException.class);
    }
    assertThatThrownBy(lock(count)::unlock)
        .as("the oldest hold was not evicted")
        .isInstanceOf(LockLostException.class);
  }
}
