package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.store.support.KeepableLease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * S3: a kept lease outlasts its lease time only while its client extends it, and within a bound.
 */
class LeaseKeepingTest extends SafetyFixture {

  private static final Duration LEASE_TIME = ofSeconds(3);
  private static final String EXTEND = "extendLeaseTime";

  private final AtomicInteger extensions = new AtomicInteger();

  private Lease kept() {
    return kept(LEASE_TIME, ofMinutes(1));
  }

  private Lease kept(Duration leaseTime, Duration keep) {
    Lease lease = acquire(lock.leaseTime(leaseTime));
    keep(lease, keep);
    return lease;
  }

  private static void keep(Lease lease, Duration time) {
    ((KeepableLease) lease).keepFor(time);
  }

  private void countExtensions() {
    store.beforeNextResponse(
        EXTEND,
        () -> {
          extensions.incrementAndGet();
          countExtensions();
        });
  }

  /** The lease may end early by the clock margin and the keeper's tolerance. */
  private void assertExpiresAfter(Lease lease, Duration duration) {
    time.advance(duration.minusMillis(100));
    assertThat(lease.isHeld()).isTrue();
    time.advance(ofMillis(100));
    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    assertThat(holders()).isEmpty();
  }

  @Test
  void releaseBeforeTheLastThird_sendsNothing() {
    countExtensions();
    Lease lease = kept();
    time.advance(ofMillis(1969));
    lease.close();
    time.advance(ofMinutes(2));
    assertThat(extensions).hasValue(0);
  }

  @Test
  void keptLease_lastsUntilItsTarget_withOneCallForTwoThirdsOfItsLeaseTime() {
    countExtensions();
    assertExpiresAfter(kept(), ofMinutes(1));
    assertThat(extensions).hasValue(29);
  }

  @Test
  void store_neverHasMoreThanTheLeaseTime() {
    kept();
    for (int i = 0; i < 1000; i++) {
      time.advance(ofMillis(10));
      assertThat(holders().get(0).remaining()).isLessThanOrEqualTo(LEASE_TIME);
    }
  }

  @Test
  void pausedHolder_losesTheLockWithinItsLeaseTime() {
    Lease lease = kept();
    time.advance(ofSeconds(10));
    time.pause(LEASE_TIME);
    assertThat(holders()).isEmpty();
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void keepingJustBeforeTheEnd_isInTime() {
    Lease lease = acquire(lock.leaseTime(LEASE_TIME));
    time.advance(ofMillis(2969));
    keep(lease, ofSeconds(20));
    assertExpiresAfter(lease, ofSeconds(20));
  }

  @Test
  void keepingAfterTheEnd_sendsNothing() {
    countExtensions();
    Lease lease = acquire(lock.leaseTime(LEASE_TIME));
    time.pause(ofMillis(2970));
    keep(lease, ofSeconds(20));
    runRetries();
    assertThat(lease.isHeld()).isFalse();
    assertThat(extensions).hasValue(0);
  }

  @Test
  void earlierTarget_replacesALaterOne() {
    Lease lease = kept();
    time.advance(ofSeconds(10));
    keep(lease, ofSeconds(4));
    assertExpiresAfter(lease, ofSeconds(4));
  }

  @Test
  void targetBeforeTheDeadline_shortensNothing() {
    assertExpiresAfter(kept(LEASE_TIME, ofSeconds(1)), LEASE_TIME);
  }

  @Test
  void limit_capsLaterTargets_andIsNeverRaised() {
    Lease lease = kept();
    ((KeepableLease) lease).limitKeeping(ofSeconds(10));
    ((KeepableLease) lease).limitKeeping(ofSeconds(20));
    keep(lease, ofMinutes(1));
    assertExpiresAfter(lease, ofSeconds(10));
  }

  @ParameterizedTest
  @CsvSource({"99, false", "100, true"})
  void veryShortLeaseTime_isNotExtended(long millis, boolean extended) {
    Lease lease = kept(ofMillis(millis), ofMinutes(1));
    time.advance(ofSeconds(1));
    assertThat(lease.isHeld()).isEqualTo(extended);
  }

  @Test
  void renewedLease_staysRenewed() {
    countExtensions();
    Lease lease = acquire(lock);
    keep(lease, ofSeconds(1));
    time.advance(ofMinutes(1));
    assertThat(lease.isHeld()).isTrue();
    assertThat(extensions).hasValue(0);
  }

  @Test
  void grantFromTheQueue_isKeptToo() {
    Lease first = acquire(rival.lock("k"));
    CompletableFuture<Lease> waiter = lock.leaseTime(LEASE_TIME).acquireAsync(WAIT);
    first.close();
    keep(resultOf(waiter), ofSeconds(20));
    assertExpiresAfter(resultOf(waiter), ofSeconds(20));
  }

  @Test
  void failedExtensions_areRepeated() {
    store.refuseNext(EXTEND);
    store.loseNextResponse(EXTEND);
    Lease lease = kept();
    time.advance(ofSeconds(10));
    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  void unconfirmedExtension_keepsTheDeadline_andIsNotSentTwice() {
    Runnable respond = store.delayNextResponse(EXTEND);
    countExtensions();
    Lease lease = kept();
    time.advance(ofSeconds(2));
    keep(lease, ofMinutes(1));
    assertExpiresAfter(lease, ofSeconds(1));
    respond.run();
    runRetries();
    assertThat(lease.isHeld()).isFalse();
    assertThat(extensions).hasValue(0);
  }

  @Test
  void releaseDuringAnExtension_frees_andEndsTheExtensions() {
    Runnable respond = store.delayNextResponse(EXTEND);
    countExtensions();
    Lease lease = kept();
    time.advance(ofSeconds(2));
    lease.close();
    assertThat(holders()).isEmpty();
    respond.run();
    time.advance(ofSeconds(10));
    assertThat(lease.lossReason()).isEmpty();
    assertThat(extensions).hasValue(0);
  }

  @Test
  void extensionThatFindsNoRecord_losesTheLease_andIsTheLast() {
    countExtensions();
    Lease lease = kept();
    space.forget(LOCK);
    time.advance(ofSeconds(10));
    assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
    assertThat(extensions).hasValue(1);
  }
}
