package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests requests for permits, on a semaphore with a capacity of four. A drain ({@code
 * Request.WHAT_IS_FREE}) requests all permits that are available. In the SPI, each permit is one
 * "unit".
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class SemaphoreContract {

  private static final int CAPACITY = 4;

  private final ContractFixture fixture;
  private final TestSession session;

  SemaphoreContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.session = newSession();
  }

  private TestSession newSession() {
    return fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
  }

  private int availablePermits() {
    return session.permits().map(Permits::available).orElseThrow();
  }

  @BeforeEach
  void setPermits() {
    session.changePermits(Action.SET, CAPACITY);
  }

  @AfterEach
  void deleteSemaphore() {
    session.changePermits(Action.DELETE, 0);
  }

  @Test
  void permits_areGrantedUntilExhausted() {
    session.request(3).assertGranted();
    assertThat(availablePermits()).isEqualTo(1);
    newSession().request(1).assertGranted();
    assertThat(availablePermits()).isZero();
    assertThat(newSession().requestNoWait(1).firstAnswer()).isEqualTo(new Refused());
  }

  @Test
  void releasedTwice_addsNoPermit() {
    TestRequest request = session.request(2);
    assertThat(request.release().outcome()).isEqualTo(Outcome.RELEASED);
    assertThat(request.release().outcome()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(newSession().request(1).release().outcome()).isEqualTo(Outcome.RELEASED);
    assertThat(availablePermits()).isEqualTo(CAPACITY);
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  void resentRequest_acquiresNoFurtherPermits() {
    TestRequest request = session.request(2);
    assertThat(request.assertGrantedOnResend().sequence())
        .isEqualTo(request.assertGranted().sequence());
    assertThat(availablePermits()).isEqualTo(2);
  }

  @Test
  void largeRequestAtTheHead_isNotOvertakenBySmallOnes() {
    TestRequest threePermits = session.request(3);
    TestRequest large = newSession().request(2);
    TestRequest small = newSession().request(1);
    large.assertQueued();
    small.assertQueued();
    assertThat(newSession().requestNoWait(1).firstAnswer()).isEqualTo(new Refused());
    threePermits.release();
    assertThat(large.awaitGrant().sequence()).isLessThan(small.awaitGrant().sequence());
    assertThat(availablePermits()).isEqualTo(1);
  }

  @Test
  void cancelledLargeRequest_unblocksSmallOnes() {
    session.request(3).assertGranted();
    TestRequest large = newSession().request(2);
    TestRequest small = newSession().request(1);
    large.release();
    small.awaitGrant();
  }

  @Test
  void drain_acquiresAllAvailable_andNeverQueues() {
    session.request(1).assertGranted();
    TestRequest drained = newSession().request(Request.WHAT_IS_FREE);
    assertThat(drained.grantedUnits()).isEqualTo(3);
    assertThat(drained.resend()).isEqualTo(new Granted(drained.assertGranted(), 3));
    assertThat(availablePermits()).isZero();
    assertThat(newSession().request(Request.WHAT_IS_FREE).firstAnswer()).isEqualTo(new Refused());
    assertThat(session.inspect().queue()).isEmpty();
    drained.release();
    assertThat(availablePermits()).isEqualTo(3);
  }

  @Test
  void drain_doesNotOvertakeWaiters() {
    session.request(3).assertGranted();
    newSession().request(2).assertQueued();
    assertThat(newSession().request(Request.WHAT_IS_FREE).firstAnswer()).isEqualTo(new Refused());
  }

  @Test
  @Needs(Capability.END_SESSION)
  void permitsOfADeadSession_areReclaimedByTheNextRequest() {
    TestSession deadSession = newSession();
    deadSession.request(2).assertGranted();
    deadSession.request(1).assertGranted();
    session.request(1).assertGranted();
    TestRequest waiter = newSession().request(3);
    fixture.store().endSession(deadSession.storeSession().id());
    boolean grantedToWaiterAtSessionEnd =
        fixture.store().capabilities().contains(Capability.SERVES_AT_END);
    assertThat(availablePermits()).isEqualTo(grantedToWaiterAtSessionEnd ? 0 : 3);
    waiter.assertGrantedOnResend();
    assertThat(newSession().requestNoWait(1).firstAnswer()).isEqualTo(new Refused());
  }

  @Test
  void expiredLeaseTime_freesThePermits() {
    long startNanos = System.nanoTime();
    session.requestWithLeaseTime(2, Duration.ofSeconds(1)).assertGranted();
    session.request(2).assertGranted();
    TestRequest waiter = newSession().request(2);
    await("the lease to end").until(() -> waiter.resend() instanceof Granted);
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .isGreaterThan(Duration.ofMillis(950));
    assertThat(availablePermits()).isZero();
  }

  @Test
  void holdersAndQueue_areShownWithTheirPermits() {
    session.request(3).assertGranted();
    TestRequest waiter = newSession().request(2);
    LockView view = session.inspect();
    assertThat(view.capacity()).isEqualTo(CAPACITY);
    assertThat(view.holders()).extracting(LockView.Holder::units).containsExactly(3);
    assertThat(view.queue())
        .singleElement()
        .satisfies(queued -> {
          assertThat(queued.requestId()).isEqualTo(waiter.id().value());
          assertThat(queued.units()).isEqualTo(2);
        });
  }
}
