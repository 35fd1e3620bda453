package dev.holdfast.engine.safety;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.StoreLease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** S3: a lease time ends in the client before it ends in the store. */
class LeaseTimeTest extends SafetyFixture {

  private final DistributedLock timed = lock.leaseTime(ofSeconds(5));

  private Lease lockForFiveSeconds() {
    timed.lock();
    return lock.currentLease().orElseThrow();
  }

  private void extendToTwentySeconds() {
    lock.lock(20, TimeUnit.SECONDS);
  }

  @Test
  void slowGrant_countsFromTheSending_lessOnePercent() {
    store.beforeNextResponse("request", () -> time.advance(ofSeconds(1)));
    assertThat(acquire(timed).remaining()).isEqualTo(ofMillis(3950));
  }

  @Test
  void retriedRequest_countsFromTheFirstAttempt() {
    store.loseNextResponse("request");
    CompletableFuture<Lease> waiter = timed.acquireAsync(WAIT);
    time.advance(ofSeconds(1));
    assertThat(resultOf(waiter).remaining()).isEqualTo(ofMillis(3950));
  }

  @Test
  void grantThatExpiredInTransit_isNotDelivered() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> waiter = timed.acquireAsync(WAIT);
    time.advance(ofSeconds(5));
    Lease successor = acquire(rival.lock("k"));
    respond.run();
    assertThat(waiter).isNotDone();
    successor.close();
    assertThat(resultOf(waiter).isHeld()).isTrue();
  }

  @Test
  void grantFromTheQueue_startsTheLeaseTimeOnBothSides() {
    Lease first = acquire(rival.lock("k"));
    CompletableFuture<Lease> waiter = timed.acquireAsync(WAIT);
    time.advance(ofSeconds(3));
    first.close();
    assertThat(resultOf(waiter).remaining()).isEqualTo(ofMillis(4950));
    assertThat(holders().get(0).remaining()).isEqualTo(ofSeconds(5));
  }

  @Test
  void startThatFindsNoRecord_losesTheLease() {
    Lease first = acquire(rival.lock("k"));
    CompletableFuture<Lease> waiter = timed.acquireAsync(WAIT);
    CompletableFuture<SettleAnswer> response = new CompletableFuture<>();
    store.answerAll("settle", () -> response);
    first.close();
    response.complete(SettleAnswer.NOT_HOLDING);
    assertThat(resultOf(waiter).isHeld()).isFalse();
  }

  @Test
  void grantWithTheLeaseTimeOfACancelledWaiter_isNotGivenToTheNext() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> cancelled = timed.acquireAsync(WAIT);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    cancelled.cancel(false);
    respond.run();
    assertThat(resultOf(next).remaining()).isLessThan(holders().get(0).remaining());
  }

  @Test
  void pause_endsTheLease_beforeItsTimerRuns() {
    Lease lease = acquire(timed);
    time.pause(ofMillis(4950));
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void expiry_reportsTheLoss_andReleases() {
    Lease lease = acquire(timed);
    time.advance(ofMillis(4950));
    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    assertThat(holders()).isEmpty();
  }

  @Test
  void leaseTimeBeyondTheTtl_doesNotOutlastTheSession() {
    assertThat(acquire(lock.leaseTime(ofHours(1))).remaining()).isEqualTo(VALIDITY);
  }

  @Test
  void slowExtension_countsFromItsSending() {
    Lease lease = lockForFiveSeconds();
    store.beforeNextResponse("extendLeaseTime", () -> time.advance(ofSeconds(1)));
    extendToTwentySeconds();
    assertThat(lease.remaining()).isEqualTo(ofMillis(18_800));
    assertThat(holders().get(0).remaining()).isEqualTo(ofSeconds(19));
    time.advance(ofMillis(18_800));
    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
  }

  @Test
  void failedExtension_keepsTheDeadlineAndTheHoldCount() {
    Lease lease = lockForFiveSeconds();
    store.refuseNext("extendLeaseTime");
    assertThatThrownBy(this::extendToTwentySeconds).isInstanceOf(StoreRefusedException.class);
    assertThat(lease.remaining()).isEqualTo(ofMillis(4950));
    assertThat(lock.getHoldCount()).isOne();
  }

  @Test
  void extensionThatFindsNoRecord_losesTheLease() {
    Lease lease = lockForFiveSeconds();
    space.forget(LOCK);
    assertThatThrownBy(this::extendToTwentySeconds).isInstanceOf(LockLostException.class);
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void extensionConfirmedAfterTheDeadline_doesNotReviveTheLease() {
    Lease lease = lockForFiveSeconds();
    store.beforeNextResponse("extendLeaseTime", () -> time.pause(ofMillis(4950)));
    extendToTwentySeconds();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lock.currentLease().orElseThrow().fencingToken())
        .isGreaterThan(lease.fencingToken());
  }

  @Test
  void extensionRepeatedOnAnotherServer_keepsTheDeadline() {
    Lease lease = lockForFiveSeconds();
    extendToTwentySeconds();
    reconnectToAnotherServer();
    assertThat(lease.remaining()).isEqualTo(ofMillis(19_800));
  }

  @Test
  void extensionThatCannotBeRepeatedOnAnotherServer_losesTheLease() {
    Lease lease = lockForFiveSeconds();
    extendToTwentySeconds();
    store.failAll("repeatExtension");
    reconnectToAnotherServer();
    time.advance(ofSeconds(3));
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void extensionConfirmedByAFormerServer_mustBeRepeated() {
    Lease lease = lockForFiveSeconds();
    store.beforeNextResponse("extendLeaseTime", this::reconnectToAnotherServer);
    store.answerAll("repeatExtension", () -> completedFuture(HoldAnswer.NOT_HOLDING));
    assertThatThrownBy(this::extendToTwentySeconds).isInstanceOf(LockLostException.class);
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void delayedShorterExtension_doesNotShortenTheLeaseInTheStore() {
    StoreLease.OwnRequest request = ((StoreLease) acquire(timed)).ownRequest().orElseThrow();
    request.session().extendLeaseTime(LOCK, request.id(), ofSeconds(1));
    assertThat(holders().get(0).remaining()).isEqualTo(ofSeconds(5));
  }

  @Test
  void scheduledClose_endsTheLease_beforeItsTimerRuns() {
    Lease lease = acquire(lock);
    assertThat(lease.closeAfter(ofSeconds(1))).isTrue();
    assertThat(lease.remaining()).isEqualTo(ofSeconds(1));
    time.pause(ofSeconds(1));
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.closeAfter(WAIT)).isFalse();
    time.advance(Duration.ZERO);
    assertThat(holders()).isEmpty();
  }

  @Test
  void releaseThatFindsNoRecordWithinTheLeaseTime_reportsTheLoss() {
    Lease lease = acquire(timed);
    space.forget(LOCK);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
  }

  @Test
  void shorterExtension_keepsTheDeadline() {
    Lease lease = lockForFiveSeconds();
    lock.lock(1, TimeUnit.SECONDS);
    assertThat(lease.remaining()).isEqualTo(ofMillis(4950));
  }
}
