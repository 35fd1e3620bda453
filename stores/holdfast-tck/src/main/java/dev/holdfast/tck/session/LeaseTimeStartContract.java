package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests how the store enforces a lease time, after which a grant expires even if its session is
 * alive. The lease time of an immediate grant starts at once. If the request had to queue, the
 * client starts the lease time after the grant. The SPI calls that step "settle", so {@code
 * SETTLED} means that the lease time is running.
 */
@ExtendWith(ContractExtension.class)
final class LeaseTimeStartContract {

  private static final Duration SHORT_LEASE_TIME = Duration.ofSeconds(1);
  private static final Duration LONG_LEASE_TIME = Duration.ofSeconds(20);

  private final ContractFixture fixture;

  LeaseTimeStartContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private static Duration remaining(TestSession session) {
    return session.inspect().holders().get(0).remaining();
  }

  @Test
  void immediateGrant_startsTheLeaseTime_andExpires() {
    TestSession session = fixture.session();
    TestRequest timedRequest = session.requestWithLeaseTime(SHORT_LEASE_TIME);
    timedRequest.assertGranted();
    assertThat(session.inspect().holders())
        .allMatch(holder -> holder.remaining().compareTo(SHORT_LEASE_TIME) <= 0);
    TestRequest next = fixture.session().request();
    await("the lease to end").until(() -> next.resend() instanceof Granted);
    assertThat(timedRequest.release().outcome()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(timedRequest.release().heldByOther()).isTrue();
  }

  @Test
  void immediateGrant_resent_isNotExtended() {
    TestSession session = fixture.session();
    TestRequest timedRequest = session.requestWithLeaseTime(LONG_LEASE_TIME);
    Duration before = remaining(session);
    // Wait until the remaining time has dropped by 50 ms. In a store with several servers, that
    // exceeds the difference between their values.
    Duration lowerThreshold = before.minusMillis(50);
    await("time to pass")
        .untilAsserted(() -> assertThat(remaining(session)).isLessThan(lowerThreshold));
    timedRequest.assertGrantedOnResend();
    assertThat(remaining(session)).isLessThan(before);
    assertThat(timedRequest.startLeaseTime(LONG_LEASE_TIME)).isEqualTo(SettleAnswer.SETTLED);
    assertThat(remaining(session)).isLessThan(before);
  }

  @Test
  void leaseTime_isNotTruncatedToSeconds() {
    TestSession session = fixture.session();
    long startNanos = System.nanoTime();
    session.requestWithLeaseTime(Duration.ofMillis(9_500)).assertGranted();
    Duration remaining = remaining(session);
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    assertThat(remaining.plus(elapsed)).isGreaterThan(Duration.ofMillis(9_400));
  }

  @Test
  void leaseTimeLongerThanTheSession_endsWithTheSession() {
    TestSession session = fixture.session(Duration.ofSeconds(2));
    session.requestWithLeaseTime(Duration.ofDays(36_500)).assertGranted();
    assertThat(remaining(session)).isLessThanOrEqualTo(session.storeSession().ttl());
  }

  @Test
  @Needs(Capability.QUEUE)
  void queuedGrant_leaseTimeIsStartedByTheClient_onlyOnce() {
    TestRequest holder = fixture.session().request();
    TestSession session = fixture.session();
    TestRequest timedRequest = session.requestWithLeaseTime(SHORT_LEASE_TIME);
    timedRequest.assertQueued();
    holder.release();
    timedRequest.awaitGrant();
    assertThat(remaining(session)).isGreaterThan(SHORT_LEASE_TIME);
    assertThat(timedRequest.startLeaseTime(LONG_LEASE_TIME)).isEqualTo(SettleAnswer.SETTLED);
    assertThat(remaining(session)).isLessThanOrEqualTo(LONG_LEASE_TIME);
    assertThat(timedRequest.startLeaseTime(Duration.ofSeconds(25))).isEqualTo(SettleAnswer.SETTLED);
    assertThat(remaining(session)).isLessThanOrEqualTo(LONG_LEASE_TIME);
  }

  @Test
  @Needs(Capability.QUEUE)
  void startLeaseTime_ofAQueuedOrReleasedRequest_returnsNotHolding() {
    TestRequest holder = fixture.session().request();
    TestRequest waiter = fixture.session().request();
    assertThat(waiter.startLeaseTime(LONG_LEASE_TIME)).isEqualTo(SettleAnswer.NOT_HOLDING);
    waiter.release();
    holder.release();
    assertThat(holder.startLeaseTime(LONG_LEASE_TIME)).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(fixture.store().leftovers()).isEmpty();
  }
}
