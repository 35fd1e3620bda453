package dev.holdfast.tck.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Releasing a granted request, and cancelling a queued request. The outcome {@code GONE} means that
 * the session has ended.
 */
@ExtendWith(ContractExtension.class)
final class ReleaseContract {

  private final ContractFixture fixture;

  ReleaseContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void holder_isReleased_andNothingIsLeft() {
    TestSession session = fixture.session();
    TestRequest request = session.request();
    assertThat(request.release())
        .isEqualTo(new ReleaseAnswer(Outcome.RELEASED, /* heldByOther= */ false));
    assertThat(session.inspect().holders()).isEmpty();
    fixture.awaitEmptyStore();
  }

  @Test
  void resentRelease_returnsNotHolding_andDoesNotAffectTheNextHolder() {
    TestRequest first = fixture.session().request();
    first.release();
    TestSession other = fixture.session();
    TestRequest next = other.request();
    next.assertGranted();
    assertThat(first.release())
        .isEqualTo(new ReleaseAnswer(Outcome.NOT_HOLDING, /* heldByOther= */ true));
    assertThat(next.assertGrantedOnResend().sequence()).isEqualTo(next.assertGranted().sequence());
  }

  @Test
  void unknownRequest_returnsNotHolding_andLeavesNoRecord() {
    TestSession session = fixture.session();
    TestRequest request = session.request();
    request.release();
    assertThat(request.release())
        .isEqualTo(new ReleaseAnswer(Outcome.NOT_HOLDING, /* heldByOther= */ false));
    fixture.awaitEmptyStore();
  }

  @Test
  @Needs(Capability.QUEUE)
  void waiter_isCancelled_andLeavesNothing() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    TestRequest waiter = fixture.session().request();
    assertThat(waiter.release())
        .isEqualTo(new ReleaseAnswer(Outcome.RELEASED, /* heldByOther= */ true));
    assertThat(holderSession.inspect().queue()).isEmpty();
    holder.release();
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  @Needs(Capability.QUEUE)
  void cancelledWaiter_isSkipped() {
    TestRequest holder = fixture.session().request();
    TestSession cancellingSession = fixture.session();
    TestRequest cancelled = cancellingSession.request();
    TestRequest next = fixture.session().request();
    cancelled.release();
    holder.release();
    next.awaitGrant();
    assertThat(cancellingSession.log().grants()).isEmpty();
  }

  @Test
  @Needs(Capability.QUEUE)
  void grantRacingWithTheCancellation_isReleased() {
    TestRequest holder = fixture.session().request();
    TestRequest waiter = fixture.session().request();
    TestRequest secondWaiter = fixture.session().request();
    holder.release();
    assertThat(waiter.release())
        .isEqualTo(new ReleaseAnswer(Outcome.RELEASED, /* heldByOther= */ true));
    secondWaiter.awaitGrant();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_returnsGone_andReportsAnotherHolder() {
    TestSession session = fixture.session();
    TestRequest request = session.request();
    fixture.store().endSession(session.storeSession().id());
    assertThat(request.release().outcome()).isEqualTo(Outcome.GONE);
    fixture.session().request().assertGranted();
    assertThat(request.release())
        .isEqualTo(new ReleaseAnswer(Outcome.GONE, /* heldByOther= */ true));
  }
}
