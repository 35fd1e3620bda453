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

/** Tests the limit on holds that were lost and never unlocked. */
class LostHoldsTest {

  private static final Duration LEASE_TIME = Duration.ofMillis(1);
  private static final int STACK_BYTES = 512 * 1024;

  private final HoldfastClient client =
      (HoldfastClient) LockClient.connect("memory://LostHoldsTest");

  @AfterEach
  void close() {
    client.close();
  }

  private DistributedLock lock(int number) {
    return client.lock("lock-" + number);
  }

  private void lockAndAwaitLoss(int number) {
    lock(number).leaseTime(LEASE_TIME).lock();
    await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> isLost(number));
  }

  private boolean isLost(int number) {
    return !lock(number).isHeldByCurrentThread();
  }

  private long countTracked(int count) {
    return IntStream.range(0, count)
        .mapToObj(number -> new ResourceId(ResourceKind.LOCK, "lock-" + number))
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
      int number = i;
      threads.add(
          start(
              new FutureTask<>(
                  () -> {
                    lockAndAwaitLoss(number);
                    allLost.countDown();
                    allLost.await();
                    assertThatThrownBy(lock(number)::unlock).isInstanceOf(LockLostException.class);
                    return lock(number).tryLock();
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
    int otherNumber = LostHolds.KEPT_MAX + 500;
    FutureTask<Boolean> other =
        start(
            new FutureTask<>(
                () -> {
                  lockAndAwaitLoss(otherNumber);
                  otherHasLost.countDown();
                  otherMayContinue.await();
                  assertThatThrownBy(lock(otherNumber)::unlock)
                      .isInstanceOf(LockLostException.class);
                  return true;
                }));
    otherHasLost.await();
    int count = LostHolds.KEPT_MAX + 100;
    for (int number = 0; number < count; number++) {
      lockAndAwaitLoss(number);
    }
    otherMayContinue.countDown();

    assertThat(other.get(60, TimeUnit.SECONDS)).isTrue();
    await().until(() -> countTracked(count) <= LostHolds.KEPT_MAX);
    assertThatThrownBy(lock(0)::unlock).isInstanceOf(NotHeldException.class);
    assertThatThrownBy(lock(count - 1)::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  @Tag("slow")
  void holdsOfTerminatedThreads_areEvicted() throws Exception {
    int count = 3 * LostHolds.KEPT_MAX;
    for (int i = 0; i < count; i++) {
      int number = i;
      Thread thread = new Thread(() -> lockAndAwaitLoss(number));
      thread.start();
      thread.join();
    }
    await().until(() -> countTracked(count) <= 2 * LostHolds.KEPT_MAX);
  }

  @Test
  void unlockedHolds_doNotCountTowardsTheLimit() {
    int count = 2 * LostHolds.KEPT_MAX;
    lockAndAwaitLoss(count);
    for (int number = 0; number < count; number++) {
      lockAndAwaitLoss(number);
      assertThatThrownBy(lock(number)::unlock).isInstanceOf(LockLostException.class);
    }
    assertThatThrownBy(lock(count)::unlock)
        .as("the oldest hold was not evicted")
        .isInstanceOf(LockLostException.class);
  }
}
