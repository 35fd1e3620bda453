package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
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
 * Tests listing the holders of a read lock or semaphore, and revoking one holder among several.
 * Request sizes are in units: a reader requests one unit, a writer requests all units, and each
 * semaphore permit is one unit.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class RevokeSharedHolderContract {

  private static final int CAPACITY = 4;

  private final ContractFixture fixture;
  private final LockClient operator;

  RevokeSharedHolderContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.operator = fixture.client();
  }

  private RevokeOutcome revoke(TestRequest holder, RevokeMode mode) throws InterruptedException {
    long token = Token.of(holder.assertGranted().sequence(), 0);
    return operator.revoke(fixture.name(), token, mode, Duration.ZERO);
  }

  private LockSummary summary() {
    return operator.list(fixture.name()).findFirst().orElseThrow();
  }

  private LockView inspect() {
    return operator.inspect(fixture.name()).get(0);
  }

  private static void awaitRevocation(TestSession session) {
    await("a revocation").until(() -> !session.log().revocations().isEmpty());
  }

  @Test
  void readers_areAllListed_andOnlyTheRevokedOneIsNotified() throws Exception {
    TestSession readerSession = fixture.session();
    TestRequest reader = readerSession.request(1);
    TestSession otherReaderSession = fixture.session();
    TestRequest otherReader = otherReaderSession.request(1);
    otherReader.assertGranted();
    TestRequest writer = fixture.session().request();
    assertThat(summary().kind()).isEqualTo(LockKind.LOCK);
    assertThat(summary().holders()).isEqualTo(2);
    assertThat(summary().waiting()).isEqualTo(1);
    assertThat(inspect().capacity()).isEqualTo(LockView.ALL_UNITS);
    assertThat(inspect().holders()).hasSize(2).allMatch(holder -> holder.units() == 1);
    assertThat(inspect().queue()).singleElement().matches(w -> w.units() == LockView.ALL_UNITS);
    assertThat(revoke(reader, RevokeMode.HOLDER)).isEqualTo(RevokeOutcome.PENDING);
    awaitRevocation(readerSession);
    assertThat(readerSession.log().revocations().get(0).id()).isEqualTo(reader.id());
    assertThat(otherReaderSession.log().revocations()).isEmpty();
    assertThat(reader.release().outcome()).isEqualTo(Outcome.RELEASED);
    assertThat(otherReader.release().outcome()).isEqualTo(Outcome.RELEASED);
    writer.awaitGrant();
  }

  @Test
  void forcedRevocationOfOneReader_keepsTheOthers() throws Exception {
    TestRequest reader = fixture.session().request(1);
    TestRequest otherReader = fixture.session().request(1);
    otherReader.assertGranted();
    assertThat(revoke(reader, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.RELEASED);
    assertThat(inspect().holders())
        .singleElement()
        .matches(
            holder -> holder.fencingToken() == Token.of(otherReader.assertGranted().sequence(), 0));
    assertThat(revoke(reader, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.NOT_HELD);
    assertThat(reader.release().outcome()).isEqualTo(Outcome.NOT_HOLDING);
  }

  @Test
  void permits_areListedWithTheirHolders_andCanBeRevokedByForce() throws Exception {
    TestSession session = fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
    session.changePermits(Action.SET, CAPACITY);
    assertThat(operator.list(fixture.name())).isEmpty();
    TestRequest threePermits = session.request(3);
    threePermits.assertGranted();
    TestRequest twoPermits =
        fixture.session(ContractFixture.LONG_TTL, fixture.semaphore()).request(2);
    assertThat(summary().kind()).isEqualTo(LockKind.SEMAPHORE);
    assertThat(inspect().capacity()).isEqualTo(CAPACITY);
    assertThat(inspect().holders()).singleElement().matches(holder -> holder.units() == 3);
    assertThat(inspect().queue()).singleElement().matches(waiter -> waiter.units() == 2);
    assertThat(revoke(threePermits, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.RELEASED);
    twoPermits.awaitGrant();
    awaitRevocation(session);
    assertThat(session.log().revocations().get(0).resource()).isEqualTo(fixture.semaphore());
    twoPermits.release();
    session.changePermits(Action.DELETE, 0);
  }
}
