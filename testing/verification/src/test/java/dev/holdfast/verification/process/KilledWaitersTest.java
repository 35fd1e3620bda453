package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Slack;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A process that is killed while twenty of its threads wait holds up the others a little. */
// What a failed test still holds is given back when its client is closed.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class KilledWaitersTest {

  private static final int WAITERS = 20;

  private static final Duration BEYOND_THE_TEST = Duration.ofHours(1);

  @Test
  void strictOrder_theNextIsIn_withinOneTtl() throws Exception {
    // One TTL for each dead waiter would exceed the wait for the result.
    assertNextAcquires("k!fair", WAITERS, Duration.ofSeconds(10));
  }

  @Test
  void withoutOrder_theNextIsIn_atOnce() throws Exception {
    assertNextAcquires("k", 1, BEYOND_THE_TEST);
  }

  @Test
  void theOnlyWaiterIsKilled_theNextThatAsks_isIn_atOnce() throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient b = scene.process(BEYOND_THE_TEST);
      LockClient a = scene.clientThatNeverPolls();
      LockClient c = scene.clientThatNeverPolls();
      RawRedis raw = scene.raw();
      a.lock("k").lock();
      b.tell("t1 lock k");
      Scene.awaitQueue(a.lock("k"), 1);
      b.process().kill();
      // Then the server knows that its connection is closed: only the holder's is left.
      await("the end of the waiter's connection")
          .atMost(Slack.LONG)
          .until(
              () -> raw.command("PUBSUB", "CHANNELS") instanceof List<?> left && left.size() == 1);

      a.lock("k").unlock();
      assertThat(c.lock("k").tryLock(Slack.LONG)).isTrue();
    }
  }

  /** Threads that don't ask for strict order share one place in the store's queue. */
  private static void assertNextAcquires(String name, int places, Duration ttl) throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient b = scene.process(ttl);
      LockClient a = scene.clientThatNeverPolls();
      LockClient c = scene.client(ttl);
      DistributedLock lock = a.lock("k");
      lock.lock();
      for (int i = 0; i < WAITERS; i++) {
        b.tell("t" + i + " lock " + name);
      }
      Scene.awaitQueue(lock, places);
      b.process().kill();
      DistributedLock last = name.endsWith("!fair") ? c.fairLock("k") : c.lock("k");
      var waiter =
          scene.start(
              () -> {
                last.lock();
                return last.isHeldByCurrentThread();
              });
      Scene.awaitQueue(lock, places + 1);

      lock.unlock();

      assertThat(waiter.result()).isTrue();
    }
  }
}
