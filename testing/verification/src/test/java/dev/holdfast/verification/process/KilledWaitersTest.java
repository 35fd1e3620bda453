package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A process that is killed with twenty waiting threads delays the others by at most one TTL. */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class KilledWaitersTest {

  private static final int WAITERS = 20;

  private static final Duration LONG_TTL = Duration.ofHours(1);

  @Test
  void fairLock_nextWaiterAcquiresWithinOneTtl() throws Exception {
    // If each dead waiter cost one TTL, the total delay would exceed the test's timeout.
    assertNextAcquires("k!fair", WAITERS, Duration.ofSeconds(10));
  }

  @Test
  void nonFairLock_nextWaiterAcquiresImmediately() throws Exception {
    assertNextAcquires("k", 1, LONG_TTL);
  }

  @Test
  void onlyWaiterIsKilled_nextRequestAcquiresImmediately() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient b = fixture.process(LONG_TTL);
      LockClient a = fixture.clientThatNeverPolls();
      LockClient c = fixture.clientThatNeverPolls();
      RawRedis raw = fixture.raw();
      a.lock("k").lock();
      b.send("t1 lock k");
      RedisFixture.awaitQueue(a.lock("k"), 1);
      b.process().kill();
      // Wait until the server has noticed the closed connection, so that only the holder's channel
      // and the common one remain.
      await("the end of the waiter's connection")
          .atMost(TestTimeouts.LONG)
          .until(() ->
              raw.command("PUBSUB", "CHANNELS") instanceof List<?> channels
                  && channels.size() == 2);

      a.lock("k").unlock();
      assertThat(c.lock("k").tryLock(TestTimeouts.LONG)).isTrue();
    }
  }

  /**
   * Kills a process with waiting threads, and asserts that the next waiter acquires. The suffix
   * {@code !fair} in the name selects the fair lock. All waiters of a non-fair lock in one client
   * share one position in the store's queue.
   */
  private static void assertNextAcquires(String name, int queueLength, Duration ttl)
      throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient b = fixture.process(ttl);
      LockClient a = fixture.clientThatNeverPolls();
      LockClient c = fixture.client(ttl);
      DistributedLock lock = a.lock("k");
      lock.lock();
      for (int i = 0; i < WAITERS; i++) {
        b.send("t" + i + " lock " + name);
      }
      RedisFixture.awaitQueue(lock, queueLength);
      b.process().kill();
      DistributedLock last = name.endsWith("!fair") ? c.fairLock("k") : c.lock("k");
      var waiter =
          fixture.start(() -> {
            last.lock();
            return last.isHeldByCurrentThread();
          });
      RedisFixture.awaitQueue(lock, queueLength + 1);

      lock.unlock();

      assertThat(waiter.result()).isTrue();
    }
  }
}
