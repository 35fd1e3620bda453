package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Latches that are awaited at the same time over one connection do not get into each other's way.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class TwoLatchesContract {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofSeconds(2);

  private final ContractFixture fixture;

  TwoLatchesContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void oneIsCountedDown_theOtherRunsIntoItsLimit() throws Exception {
    LockClient client = fixture.client();
    DistributedCountDownLatch done = client.countDownLatch(fixture.name());
    DistributedCountDownLatch open = client.countDownLatch(fixture.name() + "-2");
    done.trySetCount(1);
    open.trySetCount(1);
    List<CompletableFuture<Boolean>> through = new ArrayList<>();
    List<CompletableFuture<Boolean>> late = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      through.add(fixture.thread().submit(() -> done.await(LONG)));
      late.add(fixture.thread().submit(() -> open.await(SHORT)));
    }
    fixture.awaitLatchWaiters(1);
    done.countDown();
    for (CompletableFuture<Boolean> one : through) {
      assertThat(one.get(5, TimeUnit.SECONDS)).isTrue();
    }
    for (CompletableFuture<Boolean> one : late) {
      assertThat(one.get(5, TimeUnit.SECONDS)).isFalse();
    }
    open.countDown();
    assertThat(open.await(SHORT)).isTrue();
  }
}
