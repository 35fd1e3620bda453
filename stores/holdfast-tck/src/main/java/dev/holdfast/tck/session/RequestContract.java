package dev.holdfast.tck.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Requesting a resource, and resending a request. */
@ExtendWith(ContractExtension.class)
final class RequestContract {

  private final ContractFixture fixture;

  RequestContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void freeLock_isGrantedImmediately() {
    TestRequest request = fixture.session().request();
    Grant grant = request.assertGranted();
    // A sequence number must be exactly representable as a double.
    assertThat(grant.sequence()).isPositive().isLessThan(1L << 53);
    // A store with PLACES (a queue entry for each request) knows that nobody waits. Any other
    // store cannot know that, so it must report that there are waiters.
    assertThat(grant.othersWait())
        .isNotEqualTo(fixture.store().capabilities().contains(Capability.PLACES));
  }

  @Test
  void resentRequest_isIdempotent_notAReentry() {
    TestRequest request = fixture.session().request();
    assertThat(request.assertGrantedOnResend().sequence())
        .isEqualTo(request.assertGranted().sequence());
    request.release();
    assertThat(fixture.session().request().assertGranted().sequence())
        .isGreaterThan(request.assertGranted().sequence());
  }

  @Test
  void anotherRequestOfTheSameSession_isExcludedLikeAnyOther() {
    TestSession session = fixture.session();
    session.request().assertGranted();
    TestRequest second = session.requestNoWait();
    assertThat(second.firstAnswer()).isEqualTo(new Refused());
  }

  @Test
  @Needs(Capability.QUEUE)
  void resentRequest_isQueuedOnlyOnce() {
    fixture.session().request().assertGranted();
    TestSession waiting = fixture.session();
    TestRequest waiter = waiting.request();
    waiter.assertQueued();
    assertThat(waiter.resend()).isInstanceOf(Queued.class);
    assertThat(waiting.inspect().queue()).hasSize(1);
  }

  @Test
  void noWaitRequest_forAHeldLock_isRefused_andLeavesNothing() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    assertThat(fixture.session().requestNoWait().firstAnswer()).isEqualTo(new Refused());
    assertThat(holderSession.inspect().queue()).isEmpty();
    holder.release();
    fixture.awaitEmptyStore();
  }

  @Test
  @Needs({Capability.QUEUE, Capability.END_SESSION})
  void noWaitRequest_doesNotOvertakeWaiters() {
    TestSession dead = fixture.session();
    dead.request().assertGranted();
    TestRequest waiter = fixture.session().request();
    waiter.assertQueued();
    fixture.store().endSession(dead.storeSession().id());
    TestRequest noWait = fixture.session().requestNoWait();
    assertThat(noWait.firstAnswer()).isEqualTo(new Refused());
    waiter.awaitGrant();
  }

  @Test
  @Needs(Capability.QUEUE)
  void queuedAnswer_suggestsAPollNoLaterThanTheHoldersExpiry() {
    fixture.session(Duration.ofSeconds(5)).request().assertGranted();
    Queued answer = fixture.session().request().assertQueued();
    assertThat(answer.checkAgainIn()).isPositive().isLessThanOrEqualTo(Duration.ofSeconds(5));
    int queuePosition = answer.place();
    // Positions start at 1, and 0 means that the store does not know the position.
    assertThat(queuePosition).isIn(0, 1);
  }
}
