package dev.holdfast.tck.latch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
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
 * Setting a latch's count, counting down, and reusing the latch. Each countdown, from {@code
 * trySetCount} to zero, is called a round.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class LatchRoundContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedCountDownLatch latch;
  private final DistributedCountDownLatch otherClientLatch;

  LatchRoundContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.latch = fixture.client().countDownLatch(fixture.name());
    this.otherClientLatch = fixture.client().countDownLatch(fixture.name());
  }

  @Test
  void neverSet_hasCountZero_andAwaitReturnsImmediately() throws Exception {
    assertThat(latch.getCount()).isZero();
    latch.await();
    assertThat(latch.await(Duration.ZERO)).isTrue();
    latch.countDown();
    assertThat(latch.delete()).isFalse();
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  void setCount_isSeenByAllClients_andIsRefusedUntilTheCountIsZero() {
    assertThat(latch.trySetCount(2)).isTrue();
    assertThat(otherClientLatch.getCount()).isEqualTo(2);
    assertThat(otherClientLatch.trySetCount(5)).isFalse();
    otherClientLatch.countDown();
    assertThat(latch.getCount()).isEqualTo(1);
    latch.countDown();
    assertThat(otherClientLatch.getCount()).isZero();
    latch.countDown();
    assertThat(otherClientLatch.getCount()).isZero();
  }

  @Test
  void nextRound_isStartedByTheFirstTrySetCount() throws Exception {
    for (int round = 1; round <= 3; round++) {
      assertThat(latch.trySetCount(1)).isTrue();
      assertThat(otherClientLatch.trySetCount(1)).isFalse();
      CompletableFuture<Boolean> awaited = fixture.track(otherClientLatch.awaitAsync(LONG_WAIT));
      fixture.awaitLatchWaiters(1);
      latch.countDown();
      assertThat(awaited.get(5, TimeUnit.SECONDS)).isTrue();
      assertThat(latch.await(LONG_WAIT)).isTrue();
    }
  }

  @Test
  void setCountToZero_startsAnAlreadyEndedRound() throws Exception {
    assertThat(latch.trySetCount(0)).isTrue();
    assertThat(latch.getCount()).isZero();
    assertThat(latch.await(Duration.ZERO)).isTrue();
    assertThat(otherClientLatch.trySetCount(1)).isTrue();
    otherClientLatch.countDown();
  }

  @Test
  void concurrentSetters_exactlyOneSucceeds() throws Exception {
    List<CompletableFuture<Boolean>> setters = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      DistributedCountDownLatch target = i % 2 == 0 ? latch : otherClientLatch;
      setters.add(fixture.thread().submit(() -> target.trySetCount(1)));
    }
    int succeeded = 0;
    for (CompletableFuture<Boolean> setter : setters) {
      succeeded += setter.get(10, TimeUnit.SECONDS) ? 1 : 0;
    }
    assertThat(succeeded).isEqualTo(1);
    assertThat(latch.getCount()).isEqualTo(1);
    latch.countDown();
  }

  @Test
  void concurrentCountDowns_areAllCounted() throws Exception {
    int count = 40;
    latch.trySetCount(count);
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(fixture.track((i % 2 == 0 ? latch : otherClientLatch).countDownAsync()));
    }
    assertThat(latch.await(LONG_WAIT)).isTrue();
    for (CompletableFuture<?> future : all) {
      future.get(5, TimeUnit.SECONDS);
    }
    assertThat(latch.getCount()).isZero();
  }

  @Test
  void awaitAfterSetCount_refersToThatRound_evenIfTheNextHasStarted() throws Exception {
    assertThat(latch.trySetCount(1)).isTrue();
    otherClientLatch.countDown();
    assertThat(otherClientLatch.trySetCount(1)).isTrue();
    latch.await();
    assertThat(latch.await(Duration.ZERO)).isFalse();
    latch.countDown();
  }

  @Test
  void otherLatches_andTheLockWithTheSameName_areIndependent() throws Exception {
    latch.trySetCount(1);
    DistributedCountDownLatch second = fixture.client().countDownLatch(fixture.name() + "-2");
    assertThat(second.getCount()).isZero();
    assertThat(second.trySetCount(3)).isTrue();
    latch.countDown();
    assertThat(second.getCount()).isEqualTo(3);
    assertThat(second.delete()).isTrue();
    assertThat(fixture.client().lock(fixture.name()).isLocked()).isFalse();
  }
}
