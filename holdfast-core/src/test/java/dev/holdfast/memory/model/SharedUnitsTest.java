package dev.holdfast.memory.model;

import static dev.holdfast.memory.model.LockSpaceFixture.LOCK;
import static dev.holdfast.memory.model.LockSpaceFixture.SEMAPHORE;
import static dev.holdfast.memory.model.LockSpaceFixture.TTL;
import static dev.holdfast.memory.model.LockSpaceFixture.permits;
import static dev.holdfast.memory.model.LockSpaceFixture.reader;
import static dev.holdfast.memory.model.LockSpaceFixture.request;
import static dev.holdfast.memory.model.LockSpaceFixture.requestForUnits;
import static dev.holdfast.memory.model.LockSpaceFixture.sequence;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.NotSet;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.RequestAnswer.TooLarge;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests shared access in the in-memory store. A resource's capacity is counted in units: a reader
 * requests one unit of a lock, a writer requests all of them, and a semaphore has one unit per
 * permit.
 */
class SharedUnitsTest {

  private static final Duration SECOND = Duration.ofSeconds(1);

  private final LockSpaceFixture fixture = new LockSpaceFixture();

  @BeforeEach
  void openSessions() {
    fixture.open("a", "b", "c");
  }

  @Test
  void writer_waitsForAllReaders_andPollsAtTheEarliestExpiry() {
    fixture.send("a", reader("a1"));
    fixture.advance(SECOND);
    fixture.renew("b");
    fixture.send("b", reader("b1"));
    assertThat(fixture.send("c", "c1")).isEqualTo(new Queued(1, TTL.minus(SECOND)));
    fixture.release("a", "a1");
    assertThat(fixture.pushedGrants).isEmpty();
    fixture.release("b", "b1");
    assertThat(fixture.events)
        .containsExactly("a: others wait a1", "b: others wait b1", "c: grant c1");
  }

  @Test
  void readersBehindAWriter_areGrantedTogetherAfterIt() {
    fixture.send("a", "a1");
    fixture.send("b", reader("b1"));
    fixture.send("c", reader("c1"));
    fixture.send("b", reader("b2"));
    fixture.send("a", "a2");
    fixture.send("c", reader("c2"));
    fixture.events.clear();
    fixture.release("a", "a1");
    assertThat(fixture.events).containsExactly("b: grant b1", "c: grant c1", "b: grant b2");
    assertThat(fixture.pushedGrants).extracting(Grant::othersWait).containsOnly(true);
    assertThat(fixture.pushedGrants).extracting(Grant::sequence).doesNotHaveDuplicates().isSorted();
  }

  @Test
  void newReader_doesNotOvertakeAWaitingWriter() {
    fixture.send("a", reader("a1"));
    fixture.send("b", "b1");
    assertThat(fixture.send("c", requestForUnits(LOCK, "c1", 1, false))).isEqualTo(new Refused());
    assertThat(fixture.send("c", reader("c2"))).isInstanceOf(Queued.class);
  }

  @Test
  void disconnectedWriter_isSkipped_keepsItsPosition_andIsGrantedWhenItPolls() {
    fixture.send("a", reader("a1"));
    fixture.send("b", "b1");
    fixture.space.setListening("b", false);
    assertThat(fixture.send("c", reader("c1"))).isInstanceOf(Granted.class);
    fixture.release("a", "a1");
    fixture.release("c", "c1");
    assertThat(fixture.pushedGrants).isEmpty();
    assertThat(fixture.send("b", "b1")).isInstanceOf(Granted.class);
  }

  @Test
  void disconnectedReader_isNotGrantedAheadOfAConnectedWriter() {
    fixture.send("a", "a1");
    fixture.send("b", reader("b1"));
    fixture.space.setListening("b", false);
    fixture.send("c", reader("c1"));
    fixture.send("a", "a2");
    fixture.release("a", "a1");
    assertThat(fixture.events).endsWith("c: grant c1");
    assertThat(fixture.inspect().queue())
        .extracting(LockView.Waiter::requestId)
        .containsExactly("b1", "a2");
    fixture.release("c", "c1");
    assertThat(fixture.events).endsWith("a: grant a2");
  }

  @Test
  void downgrade_admitsReaders_keepsTheFencingToken_andNeverAddsUnits() {
    long sequence = sequence(fixture.send("a", "a1"));
    fixture.send("b", reader("b1"));
    assertThat(fixture.shrink("a", "a1", 1)).isEqualTo(ShrinkAnswer.SHRUNK);
    assertThat(fixture.events).endsWith("b: grant b1");
    assertThat(fixture.inspect().holders())
        .extracting(LockView.Holder::fencingToken)
        .contains(Token.of(sequence, 0));
    assertThat(fixture.shrink("a", "a1", 9)).isEqualTo(ShrinkAnswer.SHRUNK);
    assertThat(fixture.inspect().holders())
        .extracting(LockView.Holder::units)
        .containsExactly(1, 1);
    assertThat(fixture.shrink("a", "b2", 1)).isEqualTo(ShrinkAnswer.NOT_HOLDING);
    fixture.advance(TTL);
    assertThat(fixture.shrink("a", "a1", 1)).isEqualTo(ShrinkAnswer.NOT_HOLDING);
  }

  @Test
  void expiryOfOneReader_doesNotAffectTheOther() {
    fixture.send("a", reader("a1"));
    fixture.advance(SECOND);
    fixture.renew("b");
    fixture.renew("c");
    fixture.send("b", reader("b1"));
    fixture.send("c", "c1");
    fixture.advance(TTL.minus(SECOND));
    assertThat(fixture.inspect().holders()).hasSize(1);
    assertThat(fixture.send("c", "c1")).isEqualTo(new Queued(1, SECOND));
    assertThat(fixture.release("b", "b1")).isEqualTo(new ReleaseAnswer(Outcome.RELEASED, true));
  }

  @Test
  void semaphore_grantsInFifoOrder_withoutNotifyingHolders() {
    assertThat(fixture.send("a", permits("a1", 1))).isEqualTo(new NotSet());
    fixture.changePermits("a", Action.SET, 3);
    fixture.send("a", permits("a1", 2));
    fixture.send("b", permits("b1", 2));
    fixture.send("c", permits("c1", 1));
    assertThat(fixture.send("c", permits("c2", 4))).isEqualTo(new TooLarge(3));
    assertThat(fixture.events).isEmpty();
    fixture.releasePermits("a", "a1");
    assertThat(fixture.events).containsExactly("b: grant b1", "c: grant c1");
    assertThat(fixture.space.permits(fixture.now(), SEMAPHORE)).contains(new Permits(3, 0));
  }

  @Test
  void drainRequest_getsAllFreePermits_orIsRefused() {
    fixture.changePermits("a", Action.SET, 3);
    fixture.send("a", permits("a1", 1));
    assertThat(fixture.send("b", permits("b1", Request.WHAT_IS_FREE)))
        .isInstanceOfSatisfying(Granted.class, granted -> assertThat(granted.units()).isEqualTo(2));
    assertThat(fixture.send("c", permits("c1", Request.WHAT_IS_FREE))).isEqualTo(new Refused());
  }

  @Test
  void reducedTotal_refusesLargerRequests_andGrantsTheNext() {
    fixture.changePermits("a", Action.SET, 3);
    fixture.send("a", permits("a1", 1));
    fixture.send("b", permits("b1", 3));
    fixture.send("c", permits("c1", 1));
    fixture.changePermits("a", Action.ADD, -1);
    assertThat(fixture.events).containsExactly("b: refused b1", "c: grant c1");
    assertThat(fixture.send("b", permits("b1", 3))).isEqualTo(new TooLarge(2));
  }

  @Test
  void permitsWithLeaseTime_areFreeAfterExpiry() {
    fixture.changePermits("a", Action.SET, 1);
    fixture.send(
        "a",
        new Request(
            new RequestId("a1"), SEMAPHORE, 1, true, false, Optional.of(SECOND), "main", ""));
    fixture.advance(SECOND);
    assertThat(fixture.space.permits(fixture.now(), SEMAPHORE)).contains(new Permits(1, 1));
    assertThat(fixture.send("b", permits("b1", 1))).isInstanceOf(Granted.class);
  }

  @Test
  void retriedChange_isDeduplicated_withinAHundredChanges() {
    PermitsChange add = new PermitsChange(new RequestId("x"), SEMAPHORE, Action.ADD, 1);
    fixture.changePermits("a", Action.SET, 1);
    fixture.space.changePermits(fixture.now(), "a", 0, add);
    for (int i = 0; i < PermitsChange.REMEMBERED - 1; i++) {
      fixture.changePermits("a", Action.ADD, 0);
    }
    fixture.space.changePermits(fixture.now(), "b", 0, add);
    assertThat(fixture.space.permits(fixture.now(), SEMAPHORE)).contains(new Permits(2, 2));
  }

  @Test
  void retriedAdditionOlderThanTheHistory_isNotApplied() {
    PermitsChange add = new PermitsChange(new RequestId("x"), SEMAPHORE, Action.ADD, 1);
    fixture.changePermits("a", Action.SET, 1);
    for (int i = 0; i < PermitsChange.REMEMBERED; i++) {
      fixture.changePermits("a", Action.ADD, 0);
    }
    fixture.advance(SECOND);
    assertThat(fixture.space.changePermits(fixture.now(), "a", 0, add.again(SECOND)).outcome())
        .isEqualTo(PermitsAnswer.Outcome.UNKNOWN);
    assertThat(fixture.space.permits(fixture.now(), SEMAPHORE)).contains(new Permits(1, 1));
    fixture.advance(SECOND);
    assertThat(fixture.space.changePermits(fixture.now(), "a", 0, add.again(SECOND)).permits())
        .isEqualTo(2);
  }

  @Test
  void semaphoreWithoutRequests_isNotListedAsInUse() {
    fixture.changePermits("a", Action.SET, 1);
    assertThat(fixture.space.locks(fixture.now())).isEmpty();
    fixture.send("a", permits("a1", 1));
    assertThat(fixture.space.locks(fixture.now())).containsExactly(SEMAPHORE);
    fixture.send("a", request("a2"));
    assertThat(fixture.space.locks(fixture.now())).containsExactlyInAnyOrder(SEMAPHORE, LOCK);
  }
}
