package dev.holdfast.tck.latch;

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
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Which round a caller awaits if one latch object serves several rounds and threads. A round is one
 * countdown, from {@code trySetCount} to zero.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class LatchReuseContract {

  private final ContractFixture fixture;
  private final DistributedCountDownLatch latch;
  private final DistributedCountDownLatch remote;

  LatchReuseContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.latch = fixture.client().countDownLatch(fixture.name());
    this.remote = fixture.client().countDownLatch(fixture.name());
  }

  @AfterEach
  void endOpenRound() {
    remote.countDown();
  }

  @Test
  void clientsThatTakeTurns_awaitTheRoundThatRefusedThem() throws Exception {
    for (int round = 0; round < 4; round++) {
      DistributedCountDownLatch starter = round % 2 == 0 ? latch : remote;
      DistributedCountDownLatch refused = round % 2 == 0 ? remote : latch;
      assertThat(starter.trySetCount(1)).isTrue();
      assertThat(refused.trySetCount(1)).isFalse();
      assertThat(refused.await(Duration.ZERO)).isFalse();
      CompletableFuture<Boolean> awaited = fixture.track(refused.awaitAsync(Waits.TIMEOUT));
      starter.countDown();
      assertThat(resultOf(awaited)).isTrue();
    }
  }

  @Test
  void refusedFormerStarter_keepsItsRoundAfterATimeout_untilAWaitSucceeds() throws Exception {
    assertThat(start()).isTrue();
    startNextRoundRemotely();
    assertThat(endedAfterRefusal()).isFalse();
    startNextRoundRemotely();
    assertThat(resultOf(latch.awaitAsync(Duration.ZERO))).isTrue();
    assertThat(ended()).isFalse();
  }

  @Test
  void refusedFormerStarter_learnsThatTheRefusingRoundWasDeleted() throws Exception {
    assertThat(start()).isTrue();
    startNextRoundRemotely();
    assertThat(start()).isFalse();
    remote.delete();
    startNextRoundRemotely();
    assertThatThrownBy(this::ended).isInstanceOf(LatchLostException.class);
    assertThat(endedAfterRefusal()).isFalse();
  }

  /** For example, one request learns that an import is running, and a later one awaits another. */
  @Test
  void pooledThreadThatWasRefusedAndDidNotWait_laterAwaitsTheOpenRound() throws Exception {
    startNextRoundRemotely();
    assertThat(start()).isFalse();
    startNextRoundRemotely();
    assertThat(ended()).isFalse();
  }

  @Test
  void startedRoundReplaced_isLostForItsStarter_butNotForRefusedCallers() throws Exception {
    assertThat(start()).isTrue();
    remote.delete();
    startNextRoundRemotely();
    assertThat(inNewThread(this::endedAfterRefusal)).isFalse();
    assertThatThrownBy(this::ended).isInstanceOf(LatchLostException.class);
    assertThat(endedAfterRefusal()).isFalse();
  }

  @Test
  void starterAndRefusedThread_eachAwaitTheirOwnRound() throws Exception {
    assertThat(start()).isTrue();
    startNextRoundRemotely();
    assertThat(inNewThread(this::endedAfterRefusal)).isFalse();
    assertThat(ended()).isTrue();
  }

  @Test
  void starter_keepsItsRound_afterAnotherThreadHasAwaitedALaterOne() throws Exception {
    assertThat(start()).isTrue();
    startNextRoundRemotely();
    Callable<Boolean> refusedCaller =
        () -> {
          assertThat(start()).isFalse();
          startNextRoundRemotely();
          return ended();
        };
    assertThat(inNewThread(refusedCaller)).isTrue();
    assertThat(inNewThread(this::ended)).as("a thread that only awaits").isFalse();
    assertThat(ended()).isTrue();
  }

  @Test
  void refusedFormerStarter_canHandItsWaitToAnotherThread() throws Exception {
    assertThat(start()).isTrue();
    startNextRoundRemotely();
    assertThat(start()).isFalse();
    assertThat(inNewThread(this::ended)).isFalse();
    remote.countDown();
    assertThat(inNewThread(this::ended)).isTrue();
    startNextRoundRemotely();
    assertThat(ended()).as("the refused thread's next wait").isFalse();
  }

  @Test
  void starter_canHandItsWaitToAnotherThread_despiteRefusals() throws Exception {
    assertThat(start()).isTrue();
    assertThat(start()).isFalse();
    startNextRoundRemotely();
    assertThat(inNewThread(this::start)).isFalse();
    assertThat(inNewThread(this::ended)).isTrue();
    assertThat(ended()).as("the starter's next wait").isFalse();
  }

  @Test
  void starter_canHandItsWaitToAPooledThread_thatTookPartInAnEarlierRound() throws Exception {
    startNextRoundRemotely();
    for (boolean startedEarlier : new boolean[] {false, true}) {
      assertThat(start()).isEqualTo(startedEarlier);
      remote.countDown();
      assertThat(inNewThread(this::start)).isTrue();
      assertThat(ended()).isFalse();
      remote.countDown();
    }
  }

  @Test
  void threadThatOnlyAwaits_isNotBoundByAnotherThreadsRefusal() throws Exception {
    startNextRoundRemotely();
    assertThat(inNewThread(this::start)).isFalse();
    startNextRoundRemotely();
    assertThat(ended()).isFalse();
  }

  @Test
  void refusedCallerThatDeletesTheLatch_findsNoRoundOpen() throws Exception {
    startNextRoundRemotely();
    assertThat(start()).isFalse();
    assertThat(latch.delete()).isTrue();
    assertThat(ended()).isTrue();
  }

  private boolean start() {
    return latch.trySetCount(1);
  }

  private boolean ended() throws InterruptedException {
    return latch.await(Duration.ZERO);
  }

  private boolean endedAfterRefusal() throws InterruptedException {
    assertThat(start()).isFalse();
    return ended();
  }

  private void startNextRoundRemotely() {
    remote.countDown();
    assertThat(remote.trySetCount(1)).isTrue();
  }

  private boolean inNewThread(Callable<Boolean> call) throws Exception {
    return resultOf(fixture.thread().submit(call));
  }

  private static boolean resultOf(CompletableFuture<Boolean> future) throws Exception {
    return future.get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
