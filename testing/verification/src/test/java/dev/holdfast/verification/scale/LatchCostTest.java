package dev.holdfast.verification.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Counts the Redis commands and notifications that a latch costs, using the server's statistics and
 * a proxy per client.
 */
class LatchCostTest {

  /** The first poll occurs after a third of the TTL, long after these tests have finished. */
  private static final Duration TTL = Duration.ofMinutes(10);

  private static final int CLIENTS = 3;
  private static final int AWAITS = 1_000;

  private static void awaitLatchWaiters(RawRedis raw, long count) {
    await().until(() -> raw.command("HLEN", "{hf:0}:dw:n").equals(count));
  }

  @Test
  void reachingZero_sendsOneNotificationPerClient_regardlessOfWaiterCount() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RawRedis raw = fixture.raw();
      DistributedCountDownLatch latch = fixture.client(TTL).countDownLatch("n");
      latch.trySetCount(1);
      List<TcpProxy> networks = new ArrayList<>();
      List<CompletableFuture<Void>> awaits = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        networks.add(fixture.network());
        LockClient client = fixture.client(networks.get(i), TTL);
        for (int j = 0; j < AWAITS; j++) {
          awaits.add(client.countDownLatch("n").awaitAsync());
        }
        // Replies arrive in order, so once this call returns, the store has also replied to the
        // earlier awaits.
        assertThat(client.countDownLatch("n").await(Duration.ZERO)).isFalse();
      }
      awaitLatchWaiters(raw, CLIENTS);
      List<Long> before = networks.stream().map(TcpProxy::pushes).toList();
      raw.resetStats();

      latch.countDown();

      for (CompletableFuture<Void> future : awaits) {
        future.get(10, TimeUnit.SECONDS);
      }
      assertThat(raw.commandStats().get("publish")).isEqualTo(CLIENTS);
      for (int i = 0; i < CLIENTS; i++) {
        assertThat(networks.get(i).pushes() - before.get(i)).isEqualTo(1);
      }
      assertThat(RedisFixture.scriptCalls(raw)).as("a read, and the count-down").isEqualTo(2);
      awaitLatchWaiters(raw, 0);
    }
  }

  @Test
  void await_sendsOneCommand_andNoneWhileWaiting() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RawRedis raw = fixture.raw();
      DistributedCountDownLatch counting = fixture.client(TTL).countDownLatch("n");
      DistributedCountDownLatch awaiting = fixture.client(TTL).countDownLatch("n");
      counting.trySetCount(2);
      // Opens the session.
      assertThat(awaiting.await(Duration.ZERO)).isFalse();
      awaitLatchWaiters(raw, 0);
      raw.resetStats();

      CompletableFuture<Void> awaited = awaiting.awaitAsync();
      awaitLatchWaiters(raw, 1);
      RedisFixture.sleep(Duration.ofSeconds(2));

      assertThat(RedisFixture.scriptCalls(raw)).isEqualTo(1);
      counting.countDown();
      assertThat(raw.commandStats()).doesNotContainKey("publish");
      counting.countDown();
      awaited.get(10, TimeUnit.SECONDS);
      assertThat(raw.commandStats().get("publish")).isEqualTo(1);
      assertThat(RedisFixture.scriptCalls(raw))
          .as("one command for the await and two for each count-down")
          .isEqualTo(5);
    }
  }
}
