package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.BackgroundTask;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three hundred waiters in three clients are all served in FIFO order. */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class ManyFairWaitersTest {

  private static final int CLIENTS = 3;
  private static final int THREADS_PER_CLIENT = 100;
  private static final Duration TTL = Duration.ofMinutes(2);

  @Test
  void threeHundredWaiters_areServedInOrder() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RawRedis raw = fixture.raw();
      DistributedLock holder = fixture.client(TTL).lock("k");
      List<LockClient> clients = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        clients.add(fixture.client(TTL));
      }
      holder.lock();
      List<Integer> acquisitionOrder = new CopyOnWriteArrayList<>();
      List<Integer> arrivalOrder = new ArrayList<>();
      List<BackgroundTask<Boolean>> waiters = new ArrayList<>();
      for (int i = 0; i < CLIENTS * THREADS_PER_CLIENT; i++) {
        int number = i;
        DistributedLock lock = clients.get(i % CLIENTS).fairLock("k");
        waiters.add(fixture.start(() -> lockAndRecord(lock, number, acquisitionOrder)));
        arrivalOrder.add(number);
        await()
            .atMost(TestTimeouts.LONG)
            .pollInterval(Duration.ofMillis(1))
            .until(() -> raw.command("ZCARD", "{hf:0}:q:k").equals(number + 1L));
      }

      holder.unlock();
      for (BackgroundTask<Boolean> waiter : waiters) {
        waiter.result(Duration.ofSeconds(60));
      }

      assertThat(acquisitionOrder).isEqualTo(arrivalOrder);
      assertThat(fixture.lockKeys()).isEmpty();
    }
  }

  private static boolean lockAndRecord(
      DistributedLock lock, int number, List<Integer> acquisitionOrder) {
    lock.lock();
    acquisitionOrder.add(number);
    LockSupport.parkNanos(5_000_000);
    lock.unlock();
    return true;
  }
}
