package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.BackgroundTask;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An unlock can hand off the lock to another thread of the same client. Even if the unlocking
 * thread is interrupted, it must not then also release the lock in the store.
 */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class InterruptedUnlockTest {

  private static final int ROUNDS = 100;
  private static final Duration TTL = Duration.ofSeconds(30);

  @Test
  void unlockWhileInterrupted_nextThreadStillExcludesOtherClients() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient a = fixture.client(network, TTL);
      LockClient b = fixture.client(TTL);
      network.delay(Direction.TO_SERVER, Duration.ofMillis(2));
      DistributedLock lock = a.lock("k");
      for (int round = 0; round < ROUNDS; round++) {
        lock.lock();
        BackgroundTask<Boolean> nextOwner =
            fixture.start(() -> excludesOtherClient(lock, b.lock("k")));
        Thread.currentThread().interrupt();
        lock.unlock();
        assertThat(Thread.interrupted()).isTrue();

        assertThat(nextOwner.result()).as("round %d", round).isTrue();
      }
    }
  }

  /** Acquires the lock, and returns whether another client is excluded meanwhile. */
  private static boolean excludesOtherClient(DistributedLock lock, DistributedLock other)
      throws InterruptedException {
    if (!lock.tryLock(TestTimeouts.LONG)) {
      return false;
    }
    try {
      boolean excluded = true;
      for (int i = 0; i < 5; i++) {
        excluded &= !other.tryLock();
      }
      return excluded;
    } finally {
      lock.unlock();
    }
  }
}
