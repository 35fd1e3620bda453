package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.TestLatch.assertApplied;
import static dev.holdfast.tck.fixture.TestLatch.assertRejected;
import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.LatchState.Standing;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.SessionLog.Event.LatchEnded;
import dev.holdfast.tck.fixture.TestLatch;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Countdown latches, tested through the store SPI. A latch is reusable: each countdown from an
 * initial count to zero is a numbered round.
 *
 * <p>A {@code LatchState} has three components: the latest round, {@code unbrokenFrom}, and the
 * remaining count. {@code unbrokenFrom} is the first round since the latch was last deleted or
 * lost. {@code standingOf} returns the status of a round: still counting, ended or lost. The answer
 * {@code Gone} means that the session has ended.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class LatchContract {

  private final ContractFixture fixture;
  private final TestSession session;
  private final TestLatch latch;

  LatchContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.session = fixture.session();
    this.latch = session.latch();
  }

  private void countDownToZero(long round) {
    while (latch.inspect().count() > 0) {
      latch.countDownAndGet(round);
    }
  }

  @Test
  void neverSet_hasNoState_andRequestsWriteNothing() {
    assertThat(latch.inspect()).isEqualTo(LatchState.NONE);
    assertThat(latch.startAwait(latch.newId())).isEqualTo(LatchState.NONE);
    assertThat(assertRejected(latch.countDown(latch.newId(), 7))).isEqualTo(LatchState.NONE);
    assertThat(assertRejected(latch.delete(7))).isEqualTo(LatchState.NONE);
    assertThat(fixture.store().awaiting(fixture.latch())).isZero();
    awaitEmptyStore();
  }

  @Test
  void round_countsDownToZero_andNoFurther() {
    long round = latch.startRound(2);
    assertThat(latch.inspect()).isEqualTo(new LatchState(round, round, 2));
    assertThat(latch.countDownAndGet(round)).isEqualTo(1);
    assertThat(latch.countDownAndGet(round)).isZero();
    assertThat(latch.countDownAndGet(round)).isZero();
    assertThat(latch.inspect()).isEqualTo(new LatchState(round, round, 0));
  }

  @Test
  void countDown_resent_countsOnce() {
    long round = latch.startRound(3);
    RequestId id = latch.newId();
    for (int i = 0; i < 3; i++) {
      assertThat(assertApplied(latch.countDown(id, round)).count()).isEqualTo(2);
    }
    assertThat(assertApplied(fixture.session().latch().countDown(id, round)).count()).isEqualTo(2);
    countDownToZero(round);
  }

  @Test
  void setCount_resent_startsOneRound_evenAfterItEnded() {
    RequestId id = latch.newId();
    LatchState started = assertApplied(latch.setCount(id, 0, 1));
    assertThat(assertApplied(latch.setCount(id, 0, 1))).isEqualTo(started);
    latch.countDownAndGet(started.round());
    LatchState ended = assertApplied(latch.setCount(id, 0, 1));
    assertThat(ended).isEqualTo(new LatchState(started.round(), started.unbrokenFrom(), 0));
  }

  @Test
  void setCount_duringARound_orWithAStaleRound_changesNothing() {
    long round = latch.startRound(1);
    LatchState activeState = latch.inspect();
    assertThat(assertRejected(latch.setCount(latch.newId(), round, 5))).isEqualTo(activeState);
    assertThat(assertRejected(latch.setCount(latch.newId(), 0, 5))).isEqualTo(activeState);
    countDownToZero(round);
    LatchState ended = latch.inspect();
    assertThat(assertRejected(latch.setCount(latch.newId(), 0, 5))).isEqualTo(ended);
    assertThat(assertRejected(latch.setCount(latch.newId(), round - 1, 5))).isEqualTo(ended);
  }

  @Test
  void nextRound_hasAHigherNumber_andIgnoresStaleCountDowns() {
    long first = latch.startRound(1);
    RequestId id = latch.newId();
    assertApplied(latch.countDown(id, first));
    long second = latch.startRound(2);
    assertThat(second).isGreaterThan(first);
    assertThat(assertRejected(latch.countDown(id, first)))
        .isEqualTo(new LatchState(second, first, 2));
    assertThat(assertRejected(latch.countDown(latch.newId(), first)).count()).isEqualTo(2);
    assertThat(latch.inspect().standingOf(first)).isEqualTo(Standing.ENDED);
    assertThat(latch.inspect().standingOf(second)).isEqualTo(Standing.OPEN);
    countDownToZero(second);
  }

  @Test
  void sameId_countsAgainInAnotherRound() {
    RequestId id = latch.newId();
    long first = latch.startRound(1);
    assertApplied(latch.countDown(id, first));
    long second = latch.startRound(1);
    assertThat(assertApplied(latch.countDown(id, second)).count()).isZero();
  }

  @Test
  void countZero_startsAnAlreadyEndedRound() {
    long round = latch.startRound(0);
    assertThat(latch.inspect()).isEqualTo(new LatchState(round, round, 0));
    assertThat(latch.startRound(0)).isGreaterThan(round);
  }

  @Test
  void highestCount_isCountedExactly() {
    long round = latch.startRound(DistributedCountDownLatch.COUNT_MAX);
    assertThat(latch.inspect().count()).isEqualTo(DistributedCountDownLatch.COUNT_MAX);
    assertThat(latch.countDownAndGet(round)).isEqualTo(DistributedCountDownLatch.COUNT_MAX - 1);
    assertThat(latch.countDownAndGet(round)).isEqualTo(DistributedCountDownLatch.COUNT_MAX - 2);
    assertApplied(latch.delete(round));
  }

  @Test
  void reachingZero_notifiesEveryWaitingSessionOnce() {
    long round = latch.startRound(2);
    TestSession[] waiting = {fixture.session(), fixture.session(), session};
    RequestId[] ids = new RequestId[waiting.length];
    for (int i = 0; i < waiting.length; i++) {
      ids[i] = waiting[i].latch().newId();
      assertThat(waiting[i].latch().startAwait(ids[i]).count()).isEqualTo(2);
      assertThat(waiting[i].latch().startAwait(ids[i]).count()).isEqualTo(2);
    }
    assertThat(fixture.store().awaiting(fixture.latch())).isEqualTo(3);
    latch.countDownAndGet(round);
    RequestId last = latch.newId();
    assertApplied(latch.countDown(last, round));
    assertApplied(latch.countDown(last, round));
    for (int i = 0; i < waiting.length; i++) {
      LatchEnded expected = new LatchEnded(ids[i], round, LatchEnd.COUNTED_DOWN);
      TestSession waiter = waiting[i];
      await("the latch notification")
          .untilAsserted(() -> assertThat(waiter.log().latchEnds()).contains(expected));
      waiter.renew();
      assertThat(waiter.log().latchEnds()).containsExactly(expected);
    }
    assertThat(fixture.store().awaiting(fixture.latch())).isZero();
  }

  @Test
  void cancelledWaiter_isRemoved_andNotNotified() {
    long round = latch.startRound(1);
    RequestId keptId = latch.newId();
    RequestId cancelledId = latch.newId();
    latch.startAwait(keptId);
    latch.startAwait(cancelledId);
    assertThat(latch.cancelAwait(cancelledId).outcome()).isEqualTo(Outcome.RELEASED);
    assertThat(latch.cancelAwait(cancelledId).outcome()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(fixture.store().awaiting(fixture.latch())).isEqualTo(1);
    countDownToZero(round);
    await("the latch notification").until(() -> !session.log().latchEnds().isEmpty());
    session.renew();
    assertThat(session.log().latchEnds())
        .containsExactly(new LatchEnded(keptId, round, LatchEnd.COUNTED_DOWN));
  }

  @Test
  void endedRound_registersNoWaiter() {
    countDownToZero(latch.startRound(1));
    assertThat(latch.startAwait(latch.newId()).count()).isZero();
    assertThat(fixture.store().awaiting(fixture.latch())).isZero();
  }

  @Test
  void awaitResentInANewSession_replacesTheOldRegistration() {
    long round = latch.startRound(1);
    RequestId id = latch.newId();
    latch.startAwait(id);
    TestSession next = fixture.session();
    next.latch().startAwait(id);
    assertThat(fixture.store().awaiting(fixture.latch())).isEqualTo(1);
    countDownToZero(round);
    await("the latch notification").until(() -> next.log().latchEnds().size() == 1);
    session.renew();
    assertThat(session.log().latchEnds()).isEmpty();
  }

  @Test
  void waiterOfADeadSession_isRemoved() {
    long round = latch.startRound(1);
    TestSession dead = fixture.session(Duration.ofSeconds(2));
    dead.latch().startAwait(latch.newId());
    assertThat(fixture.store().awaiting(fixture.latch())).isEqualTo(1);
    dead.crash();
    fixture.awaitLatchWaiters(0);
    RequestId id = latch.newId();
    latch.startAwait(id);
    countDownToZero(round);
    await("the latch notification").until(() -> session.log().latchEnds().size() == 1);
    awaitEmptyStore();
  }

  @Test
  void count_outlivesTheSessionsThatCounted() {
    TestSession setter = fixture.session();
    long round = setter.latch().startRound(2);
    setter.latch().countDownAndGet(round);
    setter.close();
    assertThat(latch.inspect()).isEqualTo(new LatchState(round, round, 1));
    countDownToZero(round);
  }

  @Test
  void delete_notifiesWaiters_andMarksEarlierRoundsLost() {
    long first = latch.startRound(1);
    RequestId id = latch.newId();
    latch.startAwait(id);
    assertThat(assertApplied(latch.delete(first))).isEqualTo(LatchState.NONE);
    await("the latch notification")
        .untilAsserted(() ->
            assertThat(session.log().latchEnds())
                .containsExactly(new LatchEnded(id, first, LatchEnd.DELETED)));
    assertThat(fixture.store().awaiting(fixture.latch())).isZero();
    awaitEmptyStore();
    long second = latch.startRound(1);
    assertThat(second).isGreaterThan(first);
    assertThat(latch.inspect()).isEqualTo(new LatchState(second, second, 1));
    assertThat(latch.inspect().standingOf(first)).isEqualTo(Standing.LOST);
    assertThat(assertRejected(latch.delete(first)).count()).isEqualTo(1);
    countDownToZero(second);
  }

  @Test
  @Needs(Capability.FORGET)
  void lostRecord_doesNotCountAsEnded_andItsRoundNumberIsNotReused() {
    long first = latch.startRound(1);
    latch.startAwait(latch.newId());
    fixture.store().forget(fixture.latch());
    assertThat(latch.inspect().standingOf(first)).isEqualTo(Standing.LOST);
    assertThat(assertRejected(latch.countDown(latch.newId(), first))).isEqualTo(LatchState.NONE);
    long second = latch.startRound(1);
    assertThat(second).isGreaterThan(first);
    assertThat(latch.inspect().standingOf(first)).isEqualTo(Standing.LOST);
    countDownToZero(second);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_changesNothing() {
    TestSession ended = fixture.session();
    long round = latch.startRound(1);
    fixture.store().endSession(ended.storeSession().id());
    TestLatch endedSessionLatch = ended.latch();
    RequestId id = latch.newId();
    assertThat(endedSessionLatch.countDown(id, round)).isEqualTo(new LatchAnswer.Gone());
    assertThat(endedSessionLatch.delete(round)).isEqualTo(new LatchAnswer.Gone());
    assertThat(endedSessionLatch.setCount(id, round, 1)).isEqualTo(new LatchAnswer.Gone());
    assertThat(endedSessionLatch.cancelAwait(id).outcome()).isEqualTo(Outcome.GONE);
    assertThat(latch.inspect()).isEqualTo(new LatchState(round, round, 1));
    countDownToZero(round);
  }

  @Test
  void lockWithTheSameName_isIndependent() {
    long round = latch.startRound(1);
    var lock = fixture.session().request();
    lock.assertGranted();
    countDownToZero(round);
    lock.assertGrantedOnResend();
    lock.release();
  }

  @Test
  @Needs(Capability.UNITS)
  void semaphoreWithTheSameName_isIndependent() {
    TestSession semaphoreSession = fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
    long round = latch.startRound(2);
    semaphoreSession.changePermits(Action.SET, 1);
    TestRequest lock = fixture.session().request();
    lock.assertGranted();
    TestRequest permit = semaphoreSession.request(1);
    permit.assertGranted();
    assertThat(latch.countDownAndGet(round)).isEqualTo(1);
    lock.release();
    assertThat(semaphoreSession.permits().orElseThrow().available()).isZero();
    assertApplied(latch.delete(round));
    assertThat(semaphoreSession.permits().orElseThrow().available()).isZero();
    permit.release();
    semaphoreSession.changePermits(Action.DELETE, 0);
    assertThat(latch.inspect()).isEqualTo(LatchState.NONE);
    awaitEmptyStore();
  }

  /**
   * Polls, because a store may remove a waiter's registration after it delivers the notification.
   */
  private void awaitEmptyStore() {
    await("an empty store").untilAsserted(() -> assertThat(fixture.store().leftovers()).isEmpty());
  }
}
