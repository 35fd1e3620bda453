package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests readers and writers of one lock. A lock's capacity is divided into units: a reader requests
 * one unit, and a writer all of them. A dead request is one whose session has ended. A {@code
 * SettleAnswer} is the result of starting a lease time, which the client does for a request that
 * was granted from the queue.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class SharedLockContract {

  private static final int READ_UNITS = 1;
  private static final Duration SHORT_LEASE_TIME = Duration.ofSeconds(1);

  private final ContractFixture fixture;

  SharedLockContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private static int unitsHeld(TestSession session) {
    return session.inspect().holders().stream().mapToInt(LockView.Holder::units).sum();
  }

  @Test
  void readers_shareTheLock_withDistinctSequences() {
    TestSession session = fixture.session();
    TestRequest first = session.request(READ_UNITS);
    TestRequest second = session.request(READ_UNITS);
    TestRequest third = fixture.session().request(READ_UNITS);
    assertThat(first.assertGranted().sequence()).isLessThan(second.assertGranted().sequence());
    assertThat(second.assertGranted().sequence()).isLessThan(third.assertGranted().sequence());
    assertThat(first.grantedUnits()).isEqualTo(READ_UNITS);
    assertThat(unitsHeld(session)).isEqualTo(3);
  }

  @Test
  void resentReadRequest_isIdempotent() {
    TestSession session = fixture.session();
    TestRequest reader = session.request(READ_UNITS);
    assertThat(reader.assertGrantedOnResend().sequence())
        .isEqualTo(reader.assertGranted().sequence());
    assertThat(unitsHeld(session)).isEqualTo(1);
    assertThat(reader.release().outcome()).isEqualTo(Outcome.RELEASED);
    assertThat(reader.release().outcome()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  void writerAndReaders_excludeEachOther() {
    TestRequest writer = fixture.session().request();
    assertThat(writer.grantedUnits()).isEqualTo(Request.ALL);
    assertThat(fixture.session().requestNoWait(READ_UNITS).firstAnswer()).isEqualTo(new Refused());
    writer.release();
    TestRequest reader = fixture.session().requestNoWait(READ_UNITS);
    assertThat(fixture.session().requestNoWait().firstAnswer()).isEqualTo(new Refused());
    reader.release();
    fixture.session().requestNoWait().assertGranted();
  }

  @Test
  void writer_isGrantedWhenTheLastReaderLeaves() {
    TestRequest first = fixture.session().request(READ_UNITS);
    TestRequest second = fixture.session().request(READ_UNITS);
    TestSession writerSession = fixture.session();
    TestRequest writer = writerSession.request();
    writer.assertQueued();
    first.release();
    assertThat(writerSession.log().grants()).isEmpty();
    second.release();
    assertThat(writer.awaitGrant().sequence()).isGreaterThan(second.assertGranted().sequence());
  }

  @Test
  void waitingWriter_isNotOvertakenByLaterReaders() {
    TestRequest reader = fixture.session().request(READ_UNITS);
    TestRequest writer = fixture.session().request();
    TestRequest laterReader = fixture.session().request(READ_UNITS);
    assertThat(fixture.session().requestNoWait(READ_UNITS).firstAnswer()).isEqualTo(new Refused());
    laterReader.assertQueued();
    reader.release();
    writer.awaitGrant();
    writer.release();
    laterReader.awaitGrant();
  }

  @Test
  void readersAtTheHead_areGrantedTogether_upToTheNextWriter() {
    TestRequest writer = fixture.session().request();
    List<TestSession> sessions = List.of(fixture.session(), fixture.session());
    List<TestRequest> readers = new ArrayList<>();
    for (int round = 0; round < 2; round++) {
      sessions.forEach(session -> readers.add(session.request(READ_UNITS)));
    }
    TestRequest next = fixture.session().request();
    TestRequest lastReader = fixture.session().request(READ_UNITS);
    writer.release();
    long sequence = writer.assertGranted().sequence();
    for (TestRequest reader : readers) {
      Grant grant = reader.awaitGrant();
      assertThat(grant.sequence()).isGreaterThan(sequence);
      assertThat(grant.othersWait()).isTrue();
      assertThat(reader.assertGrantedOnResend().sequence()).isEqualTo(grant.sequence());
      sequence = grant.sequence();
    }
    next.assertQueued();
    assertThat(lastReader.resend()).isNotInstanceOf(Granted.class);
    readers.forEach(TestRequest::release);
    next.awaitGrant();
  }

  @Test
  void cancelledWriter_unblocksTheReadersBehindIt() {
    fixture.session().request(READ_UNITS).assertGranted();
    TestRequest writer = fixture.session().request();
    TestRequest reader = fixture.session().request(READ_UNITS);
    TestSession noWait = fixture.session();
    assertThat(noWait.requestNoWait(READ_UNITS).firstAnswer()).isEqualTo(new Refused());
    writer.release();
    reader.awaitGrant();
    noWait.requestNoWait(READ_UNITS).assertGranted();
  }

  @Test
  @Needs(Capability.PLACES) // PLACES: each request has its own entry in the store's queue.
  void everyReader_isNotifiedThatAWriterWaits() {
    TestSession one = fixture.session();
    TestSession other = fixture.session();
    TestRequest first = one.request(READ_UNITS);
    TestRequest second = other.request(READ_UNITS);
    TestRequest writer = fixture.session().request();
    await("the notifications")
        .untilAsserted(() -> {
          assertThat(one.log().events()).contains(new Event.OthersWait(first.id()));
          assertThat(other.log().events()).contains(new Event.OthersWait(second.id()));
        });
    assertThat(first.assertGrantedOnResend().othersWait()).isTrue();
    long before = one.log().count(Event.OthersWait.class);
    writer.resend();
    await("the repeated notification")
        .until(() -> one.log().count(Event.OthersWait.class) > before);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadReaders_areDetectedWhenTheWriterResends() {
    TestSession deadSession = fixture.session();
    TestRequest first = deadSession.request(READ_UNITS);
    deadSession.request(READ_UNITS).assertGranted();
    TestRequest live = fixture.session().request(READ_UNITS);
    TestRequest writer = fixture.session().request();
    fixture.store().endSession(deadSession.storeSession().id());
    assertThat(writer.resend()).isNotInstanceOf(Granted.class);
    live.release();
    assertThat(writer.assertGrantedOnResend().sequence())
        .isGreaterThan(first.assertGranted().sequence());
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadReader_isNotListed_andDoesNotBlockANewWriter() {
    TestSession deadSession = fixture.session();
    deadSession.request(READ_UNITS).assertGranted();
    fixture.store().endSession(deadSession.storeSession().id());
    TestSession other = fixture.session();
    assertThat(other.inspect().holders()).isEmpty();
    other.requestNoWait().assertGranted();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadWriterInTheQueue_doesNotStopTheReadersBehindIt() {
    TestRequest reader = fixture.session().request(READ_UNITS);
    TestSession deadSession = fixture.session();
    deadSession.request().assertQueued();
    TestRequest laterReader = fixture.session().request(READ_UNITS);
    laterReader.assertQueued();
    fixture.store().endSession(deadSession.storeSession().id());
    laterReader.assertGrantedOnResend();
    reader.assertGrantedOnResend();
  }

  @Test
  void readers_haveIndependentLeaseTimes() {
    TestSession session = fixture.session();
    TestRequest untimedReader = session.request(READ_UNITS);
    TestRequest timedReader = fixture.session().requestWithLeaseTime(READ_UNITS, SHORT_LEASE_TIME);
    timedReader.assertGranted();
    TestRequest writer = fixture.session().request();
    await("the lease time to expire").until(() -> session.inspect().holders().size() == 1);
    assertThat(timedReader.startLeaseTime(SHORT_LEASE_TIME)).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(writer.resend()).isNotInstanceOf(Granted.class);
    untimedReader.assertGrantedOnResend();
    assertThat(untimedReader.release().outcome()).isEqualTo(Outcome.RELEASED);
    await("the writer's turn").until(() -> writer.resend() instanceof Granted);
  }

  @Test
  void queuedReader_leaseTimeIsStartedByTheClient() {
    TestRequest writer = fixture.session().request();
    TestSession session = fixture.session();
    TestRequest reader = session.requestWithLeaseTime(READ_UNITS, SHORT_LEASE_TIME);
    TestRequest other = session.request(READ_UNITS);
    writer.release();
    reader.awaitGrant();
    other.awaitGrant();
    assertThat(reader.startLeaseTime(SHORT_LEASE_TIME)).isEqualTo(SettleAnswer.SETTLED);
    await("the lease time to expire").until(() -> unitsHeld(session) == 1);
    assertThat(reader.release().outcome()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(other.release().outcome()).isEqualTo(Outcome.RELEASED);
  }

  @Test
  void queue_showsTheUnitsOfEachRequest() {
    fixture.session().request(READ_UNITS).assertGranted();
    TestRequest writer = fixture.session().request();
    TestRequest reader = fixture.session().request(READ_UNITS);
    LockView view = fixture.session().inspect();
    assertThat(view.capacity()).isEqualTo(LockView.ALL_UNITS);
    assertThat(view.holders()).extracting(LockView.Holder::units).containsExactly(READ_UNITS);
    assertThat(view.queue())
        .extracting(LockView.Waiter::requestId)
        .containsExactly(writer.id().value(), reader.id().value());
    assertThat(view.queue())
        .extracting(LockView.Waiter::units)
        .containsExactly(LockView.ALL_UNITS, READ_UNITS);
  }
}
