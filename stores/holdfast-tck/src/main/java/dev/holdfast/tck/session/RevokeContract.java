package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.RevokeAnswer.NotHeld;
import dev.holdfast.spi.RevokeAnswer.Noted;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests revocations. With a revocation, an operator asks a holder to release its lock. A revocation
 * identifies a grant by its sequence number. It is redelivered until the holder acknowledges it,
 * and does not itself release the lock.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.OPERATOR)
final class RevokeContract {

  private final ContractFixture fixture;

  RevokeContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private static RevokeAnswer newlyRecorded(TestRequest holder) {
    return new Noted(holder.id(), false);
  }

  private static RevokeAnswer alreadyPending(TestRequest holder) {
    return new Noted(holder.id(), true);
  }

  private static void awaitRevocations(TestSession session, int times) {
    await("a revocation delivered " + times + " times")
        .until(() -> session.log().revocations().size() >= times);
  }

  @Test
  void holder_isNotified_andHoldsUntilItReleases() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    TestRequest nextWaiter = fixture.session().request();
    RevokeAnswer answer = fixture.session().revoke(holder.assertGranted().sequence());
    assertThat(answer).isEqualTo(newlyRecorded(holder));
    awaitRevocations(holderSession, 1);
    Revocation revocation = holderSession.log().revocations().get(0);
    assertThat(revocation.id()).isEqualTo(holder.id());
    assertThat(revocation.resource()).isEqualTo(fixture.resource());
    assertThat(revocation.token()).isEmpty();
    assertThat(revocation.by().client()).isEqualTo("session-3");
    assertThat(revocation.by().host()).isEqualTo("tck-host");
    assertThat(holderSession.inspect().holders()).hasSize(1);
    assertThat(holder.release().outcome()).isEqualTo(Outcome.RELEASED);
    nextWaiter.awaitGrant();
  }

  @Test
  void token_isDeliveredUnchanged() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    OptionalLong token = OptionalLong.of(Long.MAX_VALUE);
    TestSession.await(
        fixture
            .session()
            .store()
            .revoke(fixture.resource(), holder.assertGranted().sequence(), token, false));
    awaitRevocations(holderSession, 1);
    assertThat(holderSession.log().revocations().get(0).token()).isEqualTo(token);
    assertThat(holderSession.log().revocations().get(0).force()).isFalse();
  }

  @Test
  void revocation_isRedeliveredWithEveryRenewal_untilAcknowledged() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    fixture.session().revoke(holder.assertGranted().sequence());
    awaitRevocations(holderSession, 1);
    assertThat(holderSession.renew()).isEqualTo(RenewAnswer.RENEWED);
    awaitRevocations(holderSession, 2);
    assertThat(holderSession.renew()).isEqualTo(RenewAnswer.RENEWED);
    awaitRevocations(holderSession, 3);
    holder.acknowledge();
    holder.acknowledge();
    assertThat(holderSession.renew()).isEqualTo(RenewAnswer.RENEWED);
    // A renewal's notifications precede its response, so all of them have arrived once this second
    // renewal returns.
    assertThat(holderSession.renew()).isEqualTo(RenewAnswer.RENEWED);
    assertThat(holderSession.log().revocations()).hasSize(3);
    assertThat(holderSession.inspect().holders()).hasSize(1);
  }

  @Test
  void repeatedRevocation_isADuplicate_untilAcknowledged() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    long sequence = holder.assertGranted().sequence();
    TestSession operator = fixture.session();
    assertThat(operator.revoke(sequence)).isEqualTo(newlyRecorded(holder));
    awaitRevocations(holderSession, 1);
    assertThat(operator.revoke(sequence)).isEqualTo(alreadyPending(holder));
    awaitRevocations(holderSession, 2);
    holder.acknowledge();
    assertThat(operator.revoke(sequence)).isEqualTo(newlyRecorded(holder));
    awaitRevocations(holderSession, 3);
  }

  @Test
  void revocationsOfOneSession_areAcknowledgedIndividually() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    TestSession operator = fixture.session();
    long sequence = holder.assertGranted().sequence();
    operator.revoke(sequence);
    holder.release();
    TestRequest second = holderSession.request();
    operator.revoke(second.assertGranted().sequence());
    awaitRevocations(holderSession, 2);
    holder.acknowledge();
    int deliveredBefore = holderSession.log().revocations().size();
    holderSession.renew();
    await("the unacknowledged revocation")
        .until(() -> holderSession.log().revocations().size() == deliveredBefore + 1);
    assertThat(holderSession.log().revocations().get(deliveredBefore).id()).isEqualTo(second.id());
  }

  @Test
  void revokingAGrantThatIsNotHeld_returnsNotHeld_andStoresNothing() {
    TestSession operator = fixture.session();
    assertThat(operator.revoke(7)).isEqualTo(new NotHeld());
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    long sequence = holder.assertGranted().sequence();
    assertThat(operator.revoke(sequence - 1)).isEqualTo(new NotHeld());
    holder.release();
    assertThat(operator.revoke(sequence)).isEqualTo(new NotHeld());
    assertThat(holderSession.log().revocations()).isEmpty();
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void revokingADeadHolder_returnsNotHeld_andTheLockIsFree() {
    TestSession deadSession = fixture.session();
    TestRequest holder = deadSession.request();
    fixture.store().endSession(deadSession.storeSession().id());
    TestSession other = fixture.session();
    assertThat(other.revoke(holder.assertGranted().sequence())).isEqualTo(new NotHeld());
    holder.acknowledge();
    other.request().assertGranted();
  }

  @Test
  @Needs(Capability.QUEUE)
  void forcedReleaseByAnotherSession_servesTheNextWaiter() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    TestRequest nextWaiter = fixture.session().request();
    TestSession operator = fixture.session();
    operator.revoke(holder.assertGranted().sequence());
    // Wait for delivery, because a store may coalesce two revocations that arrive close together.
    awaitRevocations(holderSession, 1);
    TestSession.await(
        operator
            .store()
            .revoke(
                fixture.resource(), holder.assertGranted().sequence(), OptionalLong.empty(), true));
    awaitRevocations(holderSession, 2);
    assertThat(holderSession.log().revocations().get(1).force()).isTrue();
    var answer =
        TestSession.await(operator.storeSession().release(fixture.resource(), holder.id()));
    assertThat(answer.outcome()).isEqualTo(Outcome.RELEASED);
    nextWaiter.awaitGrant();
    assertThat(holder.release().outcome()).isEqualTo(Outcome.NOT_HOLDING);
  }
}
