package dev.holdfast.tck.steps;

import static dev.holdfast.tck.fixture.TestLatch.assertApplied;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.TestSession;
import java.util.List;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Adds what only a store's own layout supports: shared locks, permits, latches and the floor. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class StoreStepsContract extends LockStepsContract {

  /** A raised floor is permanent, and changes the steps of every later grant. */
  private static final int LAST = Integer.MAX_VALUE;

  /** An hour, where sequences follow the clock. */
  private static final long RAISE = 3_600_000_000L;

  @Test
  void readerRacingWithAWriter_hasOneWinner() {
    forEachStep(step -> {
      Request reader = request(ResourceKind.LOCK, 1, /* mayWait= */ false);
      assertThat(step.interleave(() -> client.send(reader), () -> rival.send(tryLock())))
          .filteredOn(RequestAnswer.Granted.class::isInstance)
          .hasSize(1);
    });
  }

  @Test
  void minimumHold_survivesFailuresOfItsWriteAndOfTheRelease() {
    checkMinimumHold();
  }

  @Test
  void racingRequestsForTheLastPermit_haveOneWinner() {
    forEachStep(step -> {
      rival.change(permits(Action.SET, 1));
      assertThat(step.interleave(() -> client.send(tryPermit()), () -> rival.send(tryPermit())))
          .filteredOn(RequestAnswer.Granted.class::isInstance)
          .hasSize(1);
    });
  }

  @Test
  void failedRequestForAPermit_takesOne() {
    forEachFailure(step -> {
      rival.change(permits(Action.SET, 2));
      Request held = step.disturb(() -> client.hold(tryPermit()));
      assertPermits(2, 1);
      client.release(held);
    });
  }

  @Test
  void failedReduction_isAppliedOnce() {
    forEachFailure(step -> {
      rival.change(permits(Action.SET, 3));
      step.disturb(() -> client.change(permits(Action.ADD, -1)));
      assertPermits(2, 2);
    });
  }

  @Test
  void racingReductions_areBothApplied() {
    forEachStep(step -> {
      rival.change(permits(Action.SET, 5));
      step.interleave(
          () -> client.change(permits(Action.ADD, -1)),
          () -> rival.change(permits(Action.ADD, -2)));
      assertPermits(2, 2);
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void grantRacingWithAReduction_staysCounted(boolean hadToWait) {
    forEachStep(step -> {
      rival.change(permits(Action.SET, 2));
      Request both = request(ResourceKind.SEMAPHORE, 2, hadToWait);
      Request blocker = tryPermit();
      if (hadToWait) {
        rival.acquire(blocker);
        rival.enqueue(both);
      }
      List<Object> answers =
          step.interleave(
              () -> client.change(permits(Action.ADD, -1)),
              () -> {
                rival.release(blocker);
                return rival.send(both);
              });
      assertThat(client.send(tryPermit()) instanceof RequestAnswer.Granted)
          .isNotEqualTo(answers.get(1) instanceof RequestAnswer.Granted);
      assertThat(TestSession.await(rival.store.inspect(both.resource())).holders()).hasSize(1);
    });
  }

  @Test
  void failedLatchCalls_countExactly() {
    forEachFailure(step -> {
      long round =
          step.disturb(() -> {
            long started = assertApplied(client.latch(setCount(0, 2))).round();
            assertThat(assertApplied(client.latch(countDown(started))).count()).isOne();
            return started;
          });
      assertThat(latchState()).isEqualTo(new LatchState(round, round, 1));
    });
  }

  @Test
  void failedAwait_doesNotEndTheRound() {
    forEachFailure(step -> {
      LatchState open = assertApplied(rival.latch(setCount(0, 1)));
      LatchRequest await = new LatchRequest.Await(newId(), latch());
      assertThat(assertApplied(step.disturb(() -> client.latch(await)))).isEqualTo(open);
      StepClient.answerOf(() -> client.session.release(latch(), await.id()));
      assertThat(client.log.latchEnds()).noneMatch(end -> end.id().equals(await.id()));
    });
  }

  @Test
  void failedReadAfterADeletion_doesNotCountTheLatchDown() {
    forEachFailure(step -> {
      long round = assertApplied(rival.latch(setCount(0, 1))).round();
      LatchRequest await = new LatchRequest.Await(newId(), latch());
      client.latch(await);
      LatchAnswer polled =
          step.disturb(() -> {
            rival.latch(new LatchRequest.Delete(newId(), latch(), round));
            return client.latch(new LatchRequest.Look(newId(), latch()));
          });
      assertThat(assertApplied(polled).standingOf(round)).isEqualTo(LatchState.Standing.LOST);
      StepClient.answerOf(() -> client.session.release(latch(), await.id()));
      assertThat(client.log.latchEnds()).noneMatch(event -> event.end() == LatchEnd.COUNTED_DOWN);
    });
  }

  @Test
  void racingSetters_startOneRound() {
    forEachStep(step ->
        assertThat(
                step.interleave(
                    () -> client.latch(setCount(0, 1)), () -> rival.latch(setCount(0, 2))))
            .filteredOn(LatchAnswer.Applied.class::isInstance)
            .hasSize(1));
  }

  @Test
  void racingCountDowns_areBothCounted() {
    forEachStep(step -> {
      long round = assertApplied(rival.latch(setCount(0, 3))).round();
      step.interleave(() -> client.latch(countDown(round)), () -> rival.latch(countDown(round)));
      assertThat(latchState().count()).isOne();
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void countDownOrDeletion_neverAffectsTheNextRound(boolean deletes) {
    forEachStep(step -> {
      long round = assertApplied(rival.latch(setCount(0, 1))).round();
      LatchRequest late =
          deletes ? new LatchRequest.Delete(newId(), latch(), round) : countDown(round);
      step.interleave(
          () -> client.latch(late),
          () -> {
            rival.latch(countDown(round));
            return rival.latch(setCount(latchState().round(), 5));
          });
      assertThat(latchState().count()).isEqualTo(5);
    });
  }

  @Test
  @Order(LAST)
  void raise_isConfirmedOnlyOnceItIsStored() {
    forEachFailure(step -> {
      long floor = nextFloor();
      step.disturb(() -> client.raise(floor));
      assertThat(rival.acquire(tryLock())).isGreaterThan(floor);
    });
  }

  @Test
  @Order(LAST)
  void failedRequestAfterARaise_exceedsTheFloor() {
    forEachFailure(step -> {
      long floor = rival.raise(nextFloor());
      assertThat(step.disturb(() -> client.acquire(tryLock()))).isGreaterThan(floor);
    });
  }

  @Test
  @Order(LAST)
  void racingRaises_keepTheHigherFloor() {
    forEachStep(step -> {
      // The first raise creates the record, and later ones replace it.
      long floor = client.raise(nextFloor()) + RAISE;
      step.interleave(() -> client.raise(floor), () -> rival.raise(floor + RAISE));
      assertThat(client.acquire(tryLock())).isGreaterThan(floor + RAISE);
    });
  }

  private long nextFloor() {
    return TestSession.await(rival.store.highestSequence()) + RAISE;
  }

  private Request tryPermit() {
    return request(ResourceKind.SEMAPHORE, 1, /* mayWait= */ false);
  }

  private PermitsChange permits(Action action, int count) {
    return new PermitsChange(newId(), resource(ResourceKind.SEMAPHORE), action, count);
  }

  private void assertPermits(int capacity, int available) {
    assertThat(TestSession.await(rival.store.permits(resource(ResourceKind.SEMAPHORE))))
        .contains(new Permits(capacity, available));
  }

  private ResourceId latch() {
    return resource(ResourceKind.LATCH);
  }

  private LatchRequest setCount(long previousRound, long count) {
    return new LatchRequest.SetCount(newId(), latch(), previousRound, count);
  }

  private LatchRequest countDown(long round) {
    return new LatchRequest.CountDown(newId(), latch(), round);
  }

  private LatchState latchState() {
    return assertApplied(rival.latch(new LatchRequest.Look(newId(), latch())));
  }
}
