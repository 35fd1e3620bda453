package dev.holdfast.tck.steps;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Exclusive locks and renewals, which every layout supports. */
abstract class LockStepsContract extends StepFixture {

  // Stores take shortcuts for a lock that the session has used before.
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void racingRequests_haveOneWinner(int earlierUses) {
    forEachStep(step -> {
      use(earlierUses);
      assertThat(step.interleave(() -> client.send(tryLock()), () -> rival.send(tryLock())))
          .filteredOn(RequestAnswer.Granted.class::isInstance)
          .hasSize(1);
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void failedRequest_isGrantedOnce(int earlierUses) {
    forEachFailure(step -> {
      use(earlierUses);
      Request request = step.disturb(() -> client.hold(tryLock()));
      assertLockIsHeld();
      client.release(request);
      assertLockIsFree();
    });
  }

  private void use(int times) {
    for (int i = 0; i < times; i++) {
      client.release(client.hold(tryLock()));
    }
  }

  @Test
  void failedRequestForAHeldLock_isRefused_andLeavesNothing() {
    forEachFailure(step -> {
      Request held = rival.hold(tryLock());
      assertThat(step.disturb(() -> client.send(tryLock()))).isEqualTo(new RequestAnswer.Refused());
      rival.release(held);
      assertLockIsFree();
    });
  }

  @Test
  void failedWaiter_isNotGranted_andItsFailedCancellationLeavesNothing() {
    forEachFailure(step -> {
      Request held = rival.hold(tryLock());
      Request waiter = waitForLock();
      step.disturb(() -> {
        client.enqueue(waiter);
        // A waiter polls by resending its request.
        return client.release(client.enqueue(waiter));
      });
      assertThat(client.log.grants()).noneMatch(grant -> grant.id().equals(waiter.id()));
      rival.release(held);
      assertLockIsFree();
    });
  }

  @Test
  void requestWithAnUnknownOutcome_canBeReleased() {
    forEachFailure(step -> {
      Request request = waitForLock();
      step.disturb(() -> StepClient.attempt(client.session.request(request)));
      client.release(request);
      assertLockIsFree();
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void release_isConfirmedOnlyOnceTheLockIsFree(boolean hadToWait) {
    forEachFailure(step -> {
      Request request = waitForLock();
      if (hadToWait) {
        Request held = rival.hold(tryLock());
        client.enqueue(request);
        rival.release(held);
      }
      client.acquire(request);
      step.disturb(() -> client.release(request));
      assertLockIsFree();
    });
  }

  @Test
  void waiterOfTheHoldersSession_isGrantedOnlyAfterTheRelease() {
    forEachFailure(step -> {
      Request first = tryLock();
      long sequence = client.acquire(first);
      assertThat(client.send(tryLock())).isEqualTo(new RequestAnswer.Refused());
      Request second = client.enqueue(waitForLock());
      step.disturb(() -> client.release(first));
      assertThat(client.acquire(second)).isGreaterThan(sequence);
      client.release(first);
      assertLockIsHeld();
      client.release(second);
    });
  }

  /** A test for the layouts that have minimum holds. */
  final void checkMinimumHold() {
    forEachFailure(step -> {
      Request held = client.hold(tryLock());
      Supplier<CompletionStage<HoldAnswer>> write =
          () -> client.session.holdAtLeast(held.resource(), held.id(), Duration.ofMinutes(10));
      step.disturb(() -> {
        assertThat(StepClient.answerOf(write)).isEqualTo(HoldAnswer.STORED);
        return client.release(held);
      });
      assertLockIsHeld();
    });
  }

  @Test
  void extension_isConfirmedOnlyOnceItIsStored() {
    forEachFailure(step -> {
      Request held = client.hold(tryLock());
      ResourceId lock = held.resource();
      StepClient.answerOf(() -> client.session.settle(lock, held.id(), Duration.ofMinutes(5)));
      Supplier<CompletionStage<HoldAnswer>> extend =
          () -> client.session.extendLeaseTime(lock, held.id(), Duration.ofMinutes(15));

      assertThat(step.disturb(() -> StepClient.answerOf(extend))).isEqualTo(HoldAnswer.STORED);

      assertThat(TestSession.await(rival.store.inspect(lock)).holders().get(0).remaining())
          .isGreaterThan(Duration.ofMinutes(10));
      client.release(held);
    });
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void renewalWithoutAnAnswer_fails(StepFault fault) {
    assertThat(client.renew(List.of())).isEqualTo(RenewAnswer.RENEWED);
    withFaults(() -> fault, () -> assertThat(StepClient.attempt(client.session.renew())).isEmpty());
    assertThat(client.renew(List.of())).isEqualTo(RenewAnswer.RENEWED);
  }

  @Test
  void failedRenewal_losesNoLease() {
    forEachFailure(step -> {
      Request held = client.hold(tryLock());
      List<Known> known = List.of(new Known(held.id(), held.resource(), true));
      assertThat(step.disturb(() -> client.renew(known))).isEqualTo(RenewAnswer.RENEWED);
      assertThat(client.log.events()).doesNotContain(new Event.Missing(Set.of(held.id())));
      assertThat(client.release(held).outcome()).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    });
  }
}
