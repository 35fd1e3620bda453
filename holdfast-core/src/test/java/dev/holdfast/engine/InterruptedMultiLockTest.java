package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.engine.session.ManualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InterruptedMultiLockTest {

  private static final int ACQUIRED = -1;

  @Test
  void interruptAtAnyPoint_leavesNoLockHeld() throws Exception {
    int steps = 0;
    for (int holdCount = holdCountAfterInterrupt(0); holdCount != ACQUIRED; ) {
      assertThat(holdCount).as("holds after %d steps", steps).isZero();
      holdCount = holdCountAfterInterrupt(++steps);
    }
    assertThat(steps)
        .as("steps, including the grants and both minimum hold calls")
        .isGreaterThanOrEqualTo(3);
  }

  /**
   * Runs the given number of steps (scheduled tasks, such as store responses) of a multi-lock
   * acquisition, then interrupts it. Returns the thread's total hold count, or {@link #ACQUIRED} if
   * the acquisition had finished. The store does not respond after the interrupt, so the rollback
   * cannot depend on a response.
   */
  private static int holdCountAfterInterrupt(int steps) throws Exception {
    ManualTime time = new ManualTime();
    LockClient client =
        time.configure(LockClient.builder("memory://" + UUID.randomUUID())).connect();
    DistributedLock a = client.lock("a");
    DistributedLock b = client.lock("b");
    CompletableFuture<Integer> holdCount = new CompletableFuture<>();
    Thread thread =
        new Thread(() -> {
          try {
            client.multiLock(a, b).atLeast(Duration.ofMinutes(1)).lockInterruptibly();
            holdCount.complete(ACQUIRED);
          } catch (InterruptedException expected) {
            holdCount.complete(a.getHoldCount() + b.getHoldCount());
          }
        });
    thread.start();
    await().pollDelay(Duration.ZERO).until(() -> thread.getState() == Thread.State.WAITING);
    try {
      for (int i = 0; i < steps; i++) {
        time.step();
      }
      thread.interrupt();
      return holdCount.get(20, TimeUnit.SECONDS);
    } finally {
      time.run(client::close);
    }
  }
}
