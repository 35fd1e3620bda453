package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.CountDownUnknownException;
import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LatchLostException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** S6: a countdown applies once and to its own round, and only zero ends a wait successfully. */
class LatchCountTest extends SafetyFixture {

  private static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "k");

  private final DistributedCountDownLatch latch = client.countDownLatch("k");
  private final DistributedCountDownLatch remote = rival.countDownLatch("k");

  /** A command's first call reads the round, and its second applies the change. */
  private void loseResponseToTheChange() {
    store.passNext("latch");
    store.loseNextResponse("latch");
  }

  @Test
  void wait_endsAtZero() {
    remote.trySetCount(2);
    remote.countDown();
    CompletableFuture<Void> wait = latch.awaitAsync();
    time.advance(ofSeconds(20));
    assertThat(wait).isNotDone();
    remote.countDown();
    assertThat(wait).isCompleted();
  }

  @Test
  void retriedCountdown_isAppliedOnce_evenInANewSession() {
    remote.trySetCount(3);
    loseResponseToTheChange();
    CompletableFuture<Void> countdown = latch.countDownAsync();
    endSessions();
    runRetries();
    assertThat(countdown).isCompleted();
    assertThat(remote.getCount()).isEqualTo(2);
  }

  @Test
  void failedCountdown_isRepeated() {
    remote.trySetCount(2);
    store.passNext("latch");
    store.failNext("latch");
    assertThat(latch.countDownAsync()).isNotDone();
    runRetries();
    assertThat(remote.getCount()).isOne();
  }

  @Test
  void retriedCountdown_sparesTheNextRound() {
    remote.trySetCount(1);
    loseResponseToTheChange();
    CompletableFuture<Void> countdown = latch.countDownAsync();
    remote.trySetCount(5);
    runRetries();
    assertThat(countdown).isCompleted();
    assertThat(remote.getCount()).isEqualTo(5);
  }

  @Test
  void retriedCountdownOfAReplacedRound_reportsTheLoss() {
    remote.trySetCount(2);
    loseResponseToTheChange();
    CompletableFuture<Void> countdown = latch.countDownAsync();
    remote.delete();
    remote.trySetCount(5);
    runRetries();
    assertFailed(countdown, LatchLostException.class);
    assertThat(remote.getCount()).isEqualTo(5);
  }

  @Test
  void countdownOfAVanishedRound_reportsTheLoss() {
    remote.trySetCount(2);
    store.beforeNextResponse("latch", () -> space.forget(LATCH));
    assertFailed(latch.countDownAsync(), LatchLostException.class);
  }

  @Test
  void refusedRetryOfACountdown_hasAnUnknownOutcome() {
    remote.trySetCount(2);
    loseResponseToTheChange();
    store.refuseNext("latch");
    CompletableFuture<Void> countdown = latch.countDownAsync();
    runRetries();
    assertFailed(countdown, CountDownUnknownException.class);
  }

  @Test
  void deletedRound_failsItsWaiter() {
    remote.trySetCount(1);
    CompletableFuture<Void> wait = latch.awaitAsync();
    remote.delete();
    assertFailed(wait, LatchLostException.class);
  }

  @Test
  void vanishedRound_failsItsWaiter_althoughALaterRoundEnds() {
    remote.trySetCount(1);
    CompletableFuture<Void> wait = latch.awaitAsync();
    space.forget(LATCH);
    remote.trySetCount(1);
    remote.countDown();
    time.advance(ofSeconds(10));
    assertFailed(wait, LatchLostException.class);
  }

  @Test
  void vanishedRound_failsItsStarter_alsoAfterATimeout() {
    latch.trySetCount(1);
    assertThat(latch.awaitAsync(Duration.ZERO)).isCompletedWithValue(false);
    space.forget(LATCH);
    assertFailed(latch.awaitAsync(), LatchLostException.class);
  }

  @Test
  void responseFromBeforeAWait_doesNotEndIt() {
    Runnable respond = store.delayNextResponse("latch");
    CompletableFuture<Void> early = latch.awaitAsync();
    remote.trySetCount(1);
    CompletableFuture<Void> late = latch.awaitAsync();
    respond.run();
    assertThat(early).isCompleted();
    assertThat(late).isNotDone();
  }

  @Test
  void endOfAnEarlierRound_doesNotEndTheWaitForTheNext() {
    remote.trySetCount(1);
    CompletableFuture<Void> early = latch.awaitAsync();
    store.failNext("latch");
    CompletableFuture<Void> late = latch.awaitAsync();
    store.failNext("latch");
    remote.countDown();
    assertThat(early).isCompleted();
    assertThat(late).as("its round is still unknown").isNotDone();
  }

  @Test
  void timeoutBeforeTheFirstResponse_returnsFalse_andUnsubscribes() {
    remote.trySetCount(1);
    Runnable respond = store.delayNextResponse("latch");
    CompletableFuture<Boolean> wait = latch.awaitAsync(Duration.ZERO);
    respond.run();
    assertThat(wait).isCompletedWithValue(false);
    assertThat(space.awaiting(LATCH)).isZero();
  }

  @Test
  void cancelledWait_unsubscribes_althoughTheFirstAttemptFails() {
    remote.trySetCount(1);
    store.failNext("release");
    latch.awaitAsync().cancel(false);
    runRetries();
    assertThat(space.awaiting(LATCH)).isZero();
  }

  @Test
  void unreachableStore_failsTheWait() {
    store.failAll("latch");
    CompletableFuture<Boolean> wait = latch.awaitAsync(ofSeconds(1));
    time.advance(ofSeconds(1));
    assertFailed(wait, StoreUnavailableException.class);
  }

  @Test
  void duplicateOfADeletion_sparesTheNextRound() {
    remote.trySetCount(1);
    store.passNext("latch");
    Runnable duplicate = store.duplicateNext("latch");
    latch.delete();
    remote.trySetCount(5);
    duplicate.run();
    assertThat(remote.getCount()).isEqualTo(5);
  }

  @Test
  void duplicateOfAStart_opensNoFurtherRound() {
    store.passNext("latch");
    Runnable duplicate = store.duplicateNext("latch");
    latch.trySetCount(1);
    remote.countDown();
    remote.trySetCount(1);
    remote.countDown();
    duplicate.run();
    assertThat(remote.getCount()).isZero();
  }
}
