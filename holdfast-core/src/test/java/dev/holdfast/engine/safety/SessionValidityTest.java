package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofNanos;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** S3: a lease is valid only while the store certainly has its session. */
class SessionValidityTest extends SafetyFixture {

  @Test
  void slowOpening_countsFromItsSending() {
    store.beforeNextResponse("openSession", () -> time.advance(ofSeconds(4)));
    assertThat(acquire(lock).remaining()).isEqualTo(VALIDITY.minusSeconds(4));
  }

  @Test
  void slowRenewal_countsFromItsSending() {
    Lease lease = acquire(lock);
    Runnable respond = store.delayNextResponse("renew");
    time.advance(ofSeconds(14));
    respond.run();
    assertThat(lease.remaining()).isEqualTo(VALIDITY.minusSeconds(4));
  }

  @Test
  void responseToAnEarlierRenewal_doesNotCountFromALaterAttempt() {
    Lease lease = acquire(lock);
    Runnable respond = store.delayNextResponse("renew");
    store.failAll("renew");
    time.advance(ofSeconds(22));
    respond.run();
    assertThat(lease.remaining()).isEqualTo(VALIDITY.minusSeconds(12));
  }

  @Test
  void renewalThatTheStoreBackdates_countsFromThatTime() {
    Lease lease = acquire(lock);
    store.answerAll("renewedFrom", () -> time.nanos() - ofSeconds(3).toNanos());
    time.advance(ofSeconds(10));
    assertThat(lease.remaining()).isEqualTo(VALIDITY.minusSeconds(3));
  }

  @Test
  void slowReconnect_countsFromItsSending() {
    Lease lease = acquire(lock);
    time.advance(ofSeconds(2));
    long sentNanos = time.nanos();
    time.advance(ofSeconds(4));
    store.events().onAttached(sentNanos, false, Set.of());
    assertThat(lease.remaining()).isEqualTo(VALIDITY.minusSeconds(4));
  }

  @Test
  void storeThatShortensTheTtl_shortensTheValidity() {
    store.answerAll("ttl", () -> ofSeconds(2));
    assertThat(acquire(lock).remaining()).isEqualTo(ofMillis(2000 - 20 - 100));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failedOrUnansweredRenewals_loseTheLease_beforeTheStoreExpiresIt(boolean failed) {
    Lease lease = acquire(lock);
    AtomicInteger losses = new AtomicInteger();
    lease.onLost(losses::incrementAndGet);
    if (failed) {
      store.failAll("renew");
    } else {
      store.answerAll("renew", CompletableFuture::new);
    }
    time.advance(VALIDITY.minusNanos(1));
    assertThat(lease.isHeld()).isTrue();

    time.advance(ofNanos(1));
    assertThat(lease.isHeld()).isFalse();
    assertThat(losses).hasValue(1);
    assertThat(space.sessions()).isEmpty();
    lease.onLost(losses::incrementAndGet);
    assertThat(losses).as("a late listener runs too").hasValue(2);
  }

  @Test
  void pause_endsTheLease_beforeAnyTimerRuns() {
    Lease lease = acquire(lock);
    time.pause(VALIDITY);
    assertThat(lease.isHeld()).isFalse();
    assertThatThrownBy(() -> lease.requireRemaining(Duration.ZERO))
        .isInstanceOf(LockLostException.class);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
  }

  @Test
  void pause_endsALeadersTerm() {
    LeaderElection election = client.election("k");
    resultOf(election.campaignAsync());
    time.pause(VALIDITY);
    assertThat(election.isLeader()).isFalse();
  }

  @Test
  void requiringMoreThanTheValidity_fails() {
    Lease lease = acquire(lock);
    lease.requireRemaining(VALIDITY);
    assertThatThrownBy(() -> lease.requireRemaining(VALIDITY.plusNanos(1)))
        .isInstanceOf(LockLostException.class);
  }

  @Test
  void renewalConfirmedAfterTheExpiry_doesNotReviveTheLease() {
    Lease lease = acquire(lock);
    Runnable respond = store.delayNextResponse("renew");
    time.advance(ofSeconds(10));
    time.pause(VALIDITY.minusSeconds(10));
    respond.run();
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void renewalThatFindsNoSession_losesTheLease() {
    Lease lease = acquire(lock);
    store.dropNotifications();
    endSessions();
    time.advance(ofSeconds(10));
    assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
  }

  @Test
  void requestThatFindsNoSession_losesTheOtherLeases() {
    Lease lease = acquire(lock);
    store.dropNotifications();
    endSessions();
    assertThat(acquire(client.lock("other")).isHeld()).isTrue();
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void releaseThatFindsNoSession_losesTheOtherLeases() {
    Lease lease = acquire(lock);
    Lease other = acquire(client.lock("other"));
    store.dropNotifications();
    endSessions();
    assertThatThrownBy(other::close).isInstanceOf(LockLostException.class);
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void endOfTheSession_invalidatesAllLeases_beforeTheFirstIsNotified() {
    List<Lease> leases = List.of(acquire(lock), acquire(client.lock("other")));
    List<Boolean> anyHeld = new ArrayList<>();
    for (Lease lease : leases) {
      lease.onLost(() -> anyHeld.add(leases.stream().anyMatch(Lease::isHeld)));
    }
    store.events().onGone();
    assertThat(anyHeld).containsExactly(false, false);
  }

  @Test
  void expiredSession_invalidatesItsLeases_beforeItIsClosedInTheStore() {
    Lease lease = acquire(lock);
    List<Optional<LossReason>> atClose = new ArrayList<>();
    store.beforeNextResponse("close", () -> atClose.add(lease.lossReason()));
    store.failAll("renew");
    time.advance(VALIDITY);
    assertThat(atClose).containsExactly(Optional.of(LossReason.EXPIRED));
  }

  @Test
  void suspend_invalidatesTheLease_untilAnImmediateRenewal() {
    Lease lease = acquire(lock);
    for (int suspends = 0; suspends < 2; suspends++) {
      time.advance(ofSeconds(1));
      time.suspend(ofMillis(501));
      assertThat(lease.isHeld()).isFalse();
      assertThat(lease.remaining()).isZero();
      time.advance(Duration.ZERO);
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void suspendDuringARenewal_isNotHiddenByItsResponse() {
    Lease lease = acquire(lock);
    store.beforeNextResponse("renew", () -> time.suspend(ofMinutes(1)));
    store.failAll("renew");
    time.advance(ofSeconds(10));
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void suspendBeforeABackdatedRenewal_needsAnotherRenewal() {
    Lease lease = acquire(lock);
    store.answerAll("renewedFrom", () -> time.nanos() - ofSeconds(3).toNanos());
    time.advance(ofSeconds(19));
    time.suspend(ofSeconds(1));
    store.passNext("renew");
    store.failAll("renew");
    time.advance(ofSeconds(1));
    assertThat(lease.isHeld()).isFalse();
    time.pause(ofMillis(500));
    store.passNext("renew");
    time.advance(Duration.ZERO);
    assertThat(lease.isHeld()).as("this renewal also counts from before the suspend").isFalse();
    time.pause(ofSeconds(3));
    store.passNext("renew");
    time.advance(Duration.ZERO);
    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  void suspendAfterASlowReconnect_isDetected() {
    Lease lease = acquire(lock);
    time.advance(ofSeconds(6));
    store.events().onAttached(time.nanos() - ofSeconds(4).toNanos(), false, Set.of());
    time.suspend(ofSeconds(1));
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void suspendDuringTheOpening_withholdsTheGrant() {
    store.beforeNextResponse("openSession", () -> time.suspend(ofMinutes(1)));
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
  }

  @Test
  void grantWhileARenewalIsOverdue_isWithheldUntilItSucceeds() {
    acquire(lock).close();
    store.failAll("renew");
    time.advance(ofSeconds(15));
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    assertThat(waiter).isNotDone();
    store.heal();
    runRetries();
    assertThat(resultOf(waiter).isHeld()).isTrue();
  }

  @Test
  void withheldGrant_isNotConfirmedByARenewalFromBeforeASuspend() {
    acquire(lock).close();
    Runnable respond = store.delayNextResponse("renew");
    time.advance(ofSeconds(10));
    time.suspend(ofMinutes(1));
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    respond.run();
    assertThat(waiter).isNotDone();
  }

  @Test
  void failedRenewalOfAShortSession_isRepeatedBeforeItBecomesOverdue() {
    store.answerAll("ttl", () -> ofMillis(900));
    store.answerAll("renewalInterval", () -> ofMillis(300));
    Lease lease = acquire(lock);
    store.failNext("renew");
    store.failNext("renew");
    time.advance(ofMillis(400));
    assertThat(lease.remaining()).isGreaterThan(ofMillis(800));
  }
}
