package dev.holdfast.tck.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.Token;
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
 * Tests shrinking a grant to fewer units. A writer holds all units of a lock and a reader holds
 * one, so shrinking downgrades a writer. For a semaphore, a unit is a permit, so shrinking releases
 * some permits.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class ShrinkContract {

  private static final int READ_UNITS = 1;

  private final ContractFixture fixture;

  ShrinkContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void downgrade_keepsTheSequence_andAdmitsReaders() {
    TestSession session = fixture.session();
    TestRequest writer = session.request();
    TestRequest reader = fixture.session().request(READ_UNITS);
    reader.assertQueued();
    assertThat(writer.shrink(READ_UNITS)).isEqualTo(ShrinkAnswer.SHRUNK);
    reader.awaitGrant();
    assertThat(writer.resend())
        .isInstanceOfSatisfying(
            Granted.class,
            granted -> {
              assertThat(granted.units()).isEqualTo(READ_UNITS);
              assertThat(granted.grant().sequence()).isEqualTo(writer.assertGranted().sequence());
            });
    assertThat(session.inspect().holders())
        .extracting(LockView.Holder::fencingToken)
        .contains(Token.of(writer.assertGranted().sequence(), 0));
    assertThat(fixture.session().requestNoWait().firstAnswer()).isEqualTo(new Refused());
    assertThat(writer.release().outcome()).isEqualTo(Outcome.RELEASED);
  }

  @Test
  void downgrade_doesNotAdmitAWaitingWriter() {
    TestRequest writer = fixture.session().request();
    TestSession other = fixture.session();
    TestRequest nextWaiter = other.request();
    TestRequest reader = fixture.session().request(READ_UNITS);
    writer.shrink(READ_UNITS);
    assertThat(nextWaiter.resend()).isNotInstanceOf(Granted.class);
    assertThat(reader.resend()).isNotInstanceOf(Granted.class);
    writer.release();
    nextWaiter.awaitGrant();
  }

  @Test
  void shrinkToTheSameOrMoreUnits_changesNothing() {
    TestSession session = fixture.session();
    TestRequest writer = session.request();
    writer.shrink(READ_UNITS);
    LockView before = session.inspect();
    assertThat(writer.shrink(READ_UNITS)).isEqualTo(ShrinkAnswer.SHRUNK);
    assertThat(writer.shrink(5)).isEqualTo(ShrinkAnswer.SHRUNK);
    assertThat(session.inspect().holders())
        .extracting(LockView.Holder::units)
        .isEqualTo(before.holders().stream().map(LockView.Holder::units).toList());
  }

  @Test
  void shrinkOfAQueuedOrReleasedRequest_returnsNotHolding() {
    TestRequest writer = fixture.session().request();
    TestRequest waiter = fixture.session().request();
    assertThat(waiter.shrink(READ_UNITS)).isEqualTo(ShrinkAnswer.NOT_HOLDING);
    waiter.release();
    writer.release();
    assertThat(writer.shrink(READ_UNITS)).isEqualTo(ShrinkAnswer.NOT_HOLDING);
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  void downgrade_keepsTheLeaseTime() {
    TestSession session = fixture.session();
    TestRequest writer = session.requestWithLeaseTime(Duration.ofSeconds(20));
    writer.shrink(READ_UNITS);
    assertThat(session.inspect().holders())
        .singleElement()
        .satisfies(holder ->
            assertThat(holder.remaining())
                .isPositive()
                .isLessThanOrEqualTo(Duration.ofSeconds(20)));
  }

  @Test
  void partialRelease_servesWaiters() {
    TestSession session = fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
    session.changePermits(Action.SET, 5);
    TestRequest permitHolder = session.request(5);
    TestRequest waiter = session.request(2);
    TestRequest nextWaiter = session.request(2);
    assertThat(permitHolder.shrink(3)).isEqualTo(ShrinkAnswer.SHRUNK);
    waiter.awaitGrant();
    assertThat(nextWaiter.resend()).isNotInstanceOf(Granted.class);
    assertThat(permitHolder.shrink(1)).isEqualTo(ShrinkAnswer.SHRUNK);
    nextWaiter.awaitGrant();
    assertThat(session.permits().orElseThrow().available()).isZero();
  }
}
