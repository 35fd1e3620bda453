package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LatchLostException;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a latch that reaches zero or is deleted just before or after the transaction that registers
 * a waiter.
 */
final class LatchRaceTest extends ServerFixture {
  private final DistributedCountDownLatch otherClientLatch = client().countDownLatch("l");
  private CompletableFuture<Void> awaited;
  private Runnable commitRegistration;

  @BeforeEach
  void delayTheRegistration() {
    otherClientLatch.trySetCount(1);
    DistributedCountDownLatch latch = client().countDownLatch("l");
    // Opens the session first, so that its own transactions are not the ones delayed.
    assertThat(latch.trySetCount(1)).isFalse();
    CompletableFuture<Runnable> write = server.delayNextTransaction();
    awaited = latch.awaitAsync();
    assertThat(write).succeedsWithin(WAIT);
    commitRegistration = write.join();
  }

  @Test
  void deletedRightAfterTheRegistration_throwsLatchLostException() {
    CompletableFuture<Runnable> deletion = server.delayNextTransaction();
    CompletableFuture<Boolean> deleted = CompletableFuture.supplyAsync(otherClientLatch::delete);
    assertThat(deletion).succeedsWithin(WAIT);
    commitRegistration.run();
    deletion.join().run();

    assertThat(deleted).succeedsWithin(WAIT).isEqualTo(true);
    assertThat(awaited)
        .failsWithin(WAIT)
        .withThrowableThat()
        .withCauseInstanceOf(LatchLostException.class);
  }

  @Test
  void countedDownBeforeTheRegistration_returnsAndLeavesNoWaiter() {
    otherClientLatch.countDown();
    commitRegistration.run();

    assertThat(awaited).succeedsWithin(WAIT);
    assertThat(children(new NodePaths("/hf", false).of(new ResourceId(ResourceKind.LATCH, "l"))))
        .contains("state")
        .noneMatch(child -> child.startsWith("await~"));
  }
}
