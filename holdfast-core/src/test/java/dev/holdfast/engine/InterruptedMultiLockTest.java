package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InterruptedMultiLockTest {

  private static final int ACQUIRED = -1;

  @Test
  void interruptAfterAnyStep_leavesTheThreadWithoutHolds() throws Exception {
    int steps = 0;
    for (int holds = holdsAfterInterrupt(0); holds != ACQUIRED; ) {
      assertThat(holds).as("holds after %d steps", steps).isZero();
      holds = holdsAfterInterrupt(++steps);
    }
    assertThat(steps)
        .as("steps, including the grants and both minimum hold calls")
        .isGreaterThanOrEqualTo(3);
  }

  /**
   * Interrupts an acquisition after some steps, and returns the thread's total hold count or {@link
   * #ACQUIRED}. The store does not respond after the interrupt, so the rollback cannot depend on
   * it.
   */
  private static int holdsAfterInterrupt(int steps) throws Exception {
    SteppedTime time = new SteppedTime();
    LockClient client =
        time.configure(LockClient.builder("memory://" + UUID.randomUUID())).connect();
    DistributedLock a = client.lock("a");
    DistributedLock b = client.lock("b");
    CompletableFuture<Integer> holds = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () -> {
              try {
                client.multiLock(a, b).atLeast(Duration.ofMinutes(1)).lockInterruptibly();
                holds.complete(ACQUIRED);
              } catch (InterruptedException expected) {
                holds.complete(a.getHoldCount() + b.getHoldCount());
              }
            });
    thread.start();
    await().pollDelay(Duration.ZERO).until(() -> thread.getState() == Thread.State.WAITING);
    try {
      for (int i = 0; i < steps; i++) {
        time.step();
      }
      thread.interrupt();
      return holds.get(20, TimeUnit.SECONDS);
    } finally {
      time.run(client::close);
    }
  }
}
