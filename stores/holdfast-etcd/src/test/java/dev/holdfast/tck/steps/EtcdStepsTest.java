package dev.holdfast.tck.steps;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Failures and races at each step of an operation. */
class EtcdStepsTest {

  @Nested
  class DefaultLayout extends StoreStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedEtcd("");
    }

    // A waiter watches only the key of a writer, but the whole queue behind a reader.
    @ParameterizedTest
    @ValueSource(ints = {Request.ALL, 1})
    void waiterWhoseWatchFailsToRead_isStillNotified(int heldUnits) {
      forEachFailure(step -> {
        Request held = rival.hold(request(ResourceKind.LOCK, heldUnits, /* mayWait= */ false));
        Request waiter = waitForLock();

        step.disturb(() -> {
          client.enqueue(waiter);
          rival.release(held);
          awaitNotification(waiter);
          return client.acquire(waiter);
        });

        assertLockIsHeld();
        client.release(waiter);
      });
    }

    @Test
    @Order(Integer.MAX_VALUE) // The floor cannot be lowered again.
    void waiterThatFailsToLearnOfARaise_getsNoLowerToken() {
      forEachFailure(step -> {
        Request held = rival.hold(tryLock());
        Request waiter = client.enqueue(waitForLock());
        long floor = rival.raise(TestSession.await(rival.store.highestSequence()) + 1_000_000);

        step.disturb(() -> {
          rival.release(held);
          awaitNotification(waiter);
          return waiter;
        });

        assertThat(client.acquire(waiter)).isGreaterThan(floor);
        client.release(waiter);
      });
    }

    private void awaitNotification(Request waiter) {
      // If its token cannot be assigned, the waiter is notified to resend its request.
      Event resend = new Event.Refused(waiter.id());
      Waits.await("a notification")
          .until(() ->
              client.log.events().contains(resend)
                  || client.log.grants().stream().anyMatch(it -> it.id().equals(waiter.id())));
    }
  }

  @Nested
  class ConcurrencyLayout extends LockStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedEtcd("&layout=concurrency");
    }

    @Override
    Set<StepFault> failures() {
      return EnumSet.of(StepFault.LOST_REQUEST, StepFault.LOST_RESPONSE);
    }

    @Test
    void minimumHold_survivesFailuresOfItsWriteAndOfTheRelease() {
      checkMinimumHold();
    }

    @Test
    void repeatedRelease_doesNotAffectARequestThatCameInBetween() {
      forEachFailure(step -> {
        Request first = tryLock();
        long sequence = client.acquire(first);
        step.disturb(
            () -> StepClient.attempt(client.session.release(first.resource(), first.id())));

        assertThat(client.acquire(tryLock())).isGreaterThan(sequence);
        client.release(first);

        assertLockIsHeld();
      });
    }

    @Test
    void failedChangeOfAMinimumHold_keepsAHold() {
      forEachFailure(step -> {
        Request held = client.hold(tryLock());
        TestSession.await(holdForAnHour(held));

        step.disturb(() -> StepClient.attempt(holdForAnHour(held)));
        client.release(held);

        assertLockIsHeld();
      });
    }

    @Test
    void minimumHoldBehindAWaiter_isNotReportedAsStored() {
      forEachFailure(step -> {
        Request held = client.hold(tryLock());
        rival.enqueue(waitForLock());

        assertThat(step.disturb(() -> StepClient.answerOf(() -> holdForAnHour(held))))
            .isEqualTo(HoldAnswer.UNSUPPORTED);
      });
    }

    private CompletionStage<HoldAnswer> holdForAnHour(Request held) {
      return client.session.holdAtLeast(held.resource(), held.id(), Duration.ofHours(1));
    }
  }
}
