package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.verification.scenario.BackgroundTask;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A thread leaves no request in the store's queue if it is interrupted while it sends the request,
 * or again while it cancels the request.
 */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class InterruptedQueueingTest {

  private static final int ROUNDS = 300;
  private static final Duration TTL = Duration.ofHours(1);

  @Test
  void interruptedWhileRequesting_leavesNothing() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient a = fixture.client(TTL);
      LockClient b = fixture.client(TTL);
      DistributedLock lock = a.fairLock("k");
      for (int round = 0; round < ROUNDS; round++) {
        BackgroundTask<Boolean> locker = fixture.start(() -> lockOnce(lock));
        RedisFixture.sleep(Duration.ofNanos(ThreadLocalRandom.current().nextInt(5_000_000)));
        locker.interrupt();
        assertThat(locker.result()).isTrue();
      }
      await()
          .atMost(TestTimeouts.LONG)
          .untilAsserted(() -> assertThat(fixture.lockKeys()).isEmpty());
      assertThat(b.fairLock("k").tryLock(TestTimeouts.LONG)).isTrue();
    }
  }

  private static boolean lockOnce(DistributedLock lock) {
    try {
      lock.lockInterruptibly();
      lock.unlock();
    } catch (InterruptedException e) {
      // The interrupt may arrive before or after the lock is acquired.
    }
    return true;
  }

  @Test
  void interruptedTwentyTimes_emptiesTheQueue_andTheNextClientAcquires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient a = fixture.client(TTL);
      LockClient b = fixture.client(TTL);
      DistributedLock held = a.lock("k");
      held.lock();
      BackgroundTask<Boolean> waiter =
          fixture.start(() -> {
            a.fairLock("k").lockInterruptibly();
            return true;
          });
      RedisFixture.awaitQueue(b.lock("k"), 1);

      for (int i = 0; i < 20; i++) {
        waiter.interrupt();
        RedisFixture.sleep(Duration.ofMillis(1));
      }

      assertThat(waiter.failure()).isInstanceOf(InterruptedException.class);
      RedisFixture.awaitQueue(b.lock("k"), 0);
      held.unlock();
      assertThat(b.fairLock("k").tryLock(TestTimeouts.LONG)).isTrue();
    }
  }
}
