package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Processes await and count down a latch, while some are killed or the latch's data is lost. */
@Tag("slow")
class LatchProcessTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  private static void awaitLatchWaiters(RedisFixture fixture, long count) {
    await(count + " sessions to await the latch")
        .atMost(TestTimeouts.LONG)
        .until(() -> {
          // A new connection for each poll, because the server may be restarted.
          try (RawRedis raw = fixture.server().raw()) {
            return raw.command("HLEN", "{hf:0}:dw:n").equals(count);
          }
        });
  }

  @Test
  void processKilledBeforeCountingDown_keepsTheLatchClosed_untilAnotherCountsDown()
      throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      List<RemoteClient> processes = fixture.processes(4, TTL);
      RemoteClient awaiting = processes.get(0);
      DistributedCountDownLatch latch = fixture.client(TTL).countDownLatch("n");
      latch.trySetCount(3);
      awaiting.send("t1 latchAwait n 100000");
      awaiting.send("t2 latchAwait n 100000");
      awaitLatchWaiters(fixture, 1);

      processes.get(1).call("t1", "countDown", "n");
      processes.get(2).process().kill();
      processes.get(3).call("t1", "countDown", "n");

      assertThat(latch.getCount()).isEqualTo(1);
      assertThat(awaiting.call("t3", "latchAwait", "n 1000").get(0)).isEqualTo("false");
      latch.countDown();
      awaiting.awaitAll("latchAwait true", 2, TestTimeouts.LONG);
    }
  }

  @Test
  void processKilledAfterCountingDown_stillCounts() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      List<RemoteClient> processes = fixture.processes(2, TTL);
      DistributedCountDownLatch latch = fixture.client(TTL).countDownLatch("n");
      latch.trySetCount(2);
      processes.get(0).send("t1 latchAwait n 100000");
      awaitLatchWaiters(fixture, 1);

      processes.get(1).call("t1", "countDown", "n");
      processes.get(1).process().kill();
      latch.countDown();

      assertThat(processes.get(0).await("t1", "latchAwait", TestTimeouts.LONG).get(0))
          .isEqualTo("true");
    }
  }

  @Test
  void processKilledWhileAwaiting_doesNotBlockOtherWaiters_andIsUnregistered() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      List<RemoteClient> processes = fixture.processes(2, TTL);
      DistributedCountDownLatch latch = fixture.client(TTL).countDownLatch("n");
      latch.trySetCount(1);
      processes.forEach(process -> process.send("t1 latchAwait n 100000"));
      awaitLatchWaiters(fixture, 2);

      processes.get(0).process().kill();
      latch.countDown();

      assertThat(processes.get(1).await("t1", "latchAwait", TestTimeouts.LONG).get(0))
          .isEqualTo("true");
      awaitLatchWaiters(fixture, 0);
    }
  }

  @Test
  void restartWithoutData_failsWaitersWithLatchLostException() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      assertWaitersFailAfterDataLoss(fixture, () -> fixture.server().restartWithoutData());
    }
  }

  @Test
  void flushAll_failsWaitersWithLatchLostException() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RawRedis raw = fixture.raw();
      assertWaitersFailAfterDataLoss(fixture, () -> raw.command("FLUSHALL"));
    }
  }

  private static void assertWaitersFailAfterDataLoss(RedisFixture fixture, Runnable loseData)
      throws Exception {
    List<RemoteClient> awaiting = fixture.processes(2, TTL);
    DistributedCountDownLatch latch = fixture.client(TTL).countDownLatch("n");
    latch.trySetCount(2);
    awaiting.forEach(process -> process.send("t1 latchAwait n 100000"));
    awaitLatchWaiters(fixture, 2);

    loseData.run();
    // Set a new count. The waiters must still fail, and not continue to wait for the new count.
    assertThat(latch.trySetCount(1)).isTrue();

    for (RemoteClient process : awaiting) {
      assertThat(process.await("t1", "latchAwait", TestTimeouts.LONG))
          .startsWith("failed", "LatchLostException");
    }
    assertThat(latch.getCount()).isEqualTo(1);
    awaiting.get(0).send("t1 latchAwait n 100000");
    awaitLatchWaiters(fixture, 1);
    latch.countDown();
    assertThat(awaiting.get(0).await("t1", "latchAwait", TestTimeouts.LONG).get(0))
        .isEqualTo("true");
  }
}
