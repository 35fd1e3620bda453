package dev.holdfast.tck.latch;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LatchLostException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests waiting on a latch after it was deleted or the store lost its record (its stored state). A
 * round is one countdown, from {@code trySetCount} to zero.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class LatchLossContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedCountDownLatch latch;
  private final DistributedCountDownLatch otherClientLatch;

  LatchLossContract(ContractFixture fixture) {
    this.fixture = fixture;
    // Use a short session TTL: waiters poll every third of the TTL, and only a poll detects a lost
    // record.
    this.latch =
        fixture
            .client(options -> options.sessionTtl(ContractFixture.SHORT_TTL))
            .countDownLatch(fixture.name());
    this.otherClientLatch = fixture.client().countDownLatch(fixture.name());
  }

  private static void assertLost(CompletableFuture<?> awaited) {
    assertThatThrownBy(() -> awaited.get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .cause()
        .isInstanceOf(LatchLostException.class)
        .hasMessageContaining("not known to have reached zero");
  }

  @Test
  void deleted_awaitThrowsLatchLostException_andTheCountIsZero() throws Exception {
    DistributedCountDownLatch thirdClientLatch = fixture.client().countDownLatch(fixture.name());
    otherClientLatch.trySetCount(2);
    CompletableFuture<Boolean> blocked = fixture.thread().submit(() -> latch.await(LONG_WAIT));
    CompletableFuture<Void> async = fixture.track(thirdClientLatch.awaitAsync());
    // Separate clients, because the store registers one waiter for each client.
    fixture.awaitLatchWaiters(2);
    assertThat(otherClientLatch.delete()).isTrue();
    assertLost(blocked);
    assertLost(async);
    assertThat(latch.getCount()).isZero();
    assertThat(otherClientLatch.delete()).isFalse();
    assertThat(otherClientLatch.await(Duration.ZERO)).isTrue();
    await("an empty store").untilAsserted(() -> assertThat(fixture.store().leftovers()).isEmpty());
  }

  @Test
  void deletedAndSetAgain_failsWaitersOfTheOldRound() {
    otherClientLatch.trySetCount(1);
    CompletableFuture<Void> async = fixture.track(latch.awaitAsync());
    fixture.awaitLatchWaiters(1);
    otherClientLatch.delete();
    assertThat(otherClientLatch.trySetCount(1)).isTrue();
    assertLost(async);
    otherClientLatch.countDown();
  }

  @Test
  @Needs(Capability.FORGET)
  void recordLostWhileAwaited_throwsLatchLostException_atTheNextPoll() {
    otherClientLatch.trySetCount(1);
    CompletableFuture<Boolean> blocked = fixture.thread().submit(() -> latch.await(LONG_WAIT));
    fixture.awaitLatchWaiters(1);
    fixture.store().forget(fixture.latch());
    assertLost(blocked);
  }

  @Test
  @Needs(Capability.FORGET)
  void recordLostAndSetAgain_failsWaitersOfTheOldRound() {
    otherClientLatch.trySetCount(1);
    CompletableFuture<Boolean> blocked = fixture.thread().submit(() -> latch.await(LONG_WAIT));
    fixture.awaitLatchWaiters(1);
    fixture.store().forget(fixture.latch());
    assertThat(otherClientLatch.trySetCount(1)).isTrue();
    assertLost(blocked);
    otherClientLatch.countDown();
  }

  @Test
  @Needs(Capability.FORGET)
  void recordLostBetweenSetCountAndAwait_throwsLatchLostException() {
    latch.trySetCount(1);
    fixture.store().forget(fixture.latch());
    assertThatThrownBy(latch::await).isInstanceOf(LatchLostException.class);
    assertThatThrownBy(() -> latch.await(Duration.ZERO)).isInstanceOf(LatchLostException.class);
    assertLost(latch.awaitAsync());
    assertThat(latch.trySetCount(0)).isTrue();
  }
}
