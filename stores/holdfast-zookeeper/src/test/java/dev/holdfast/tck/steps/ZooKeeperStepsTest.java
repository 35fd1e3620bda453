package dev.holdfast.tck.steps;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Request;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.Waits;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Failures and races at each step of an operation. */
class ZooKeeperStepsTest {

  @Nested
  class DefaultLayout extends StoreStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedZooKeeper("");
    }

    @Test
    void waiterWhoseWatchFailsToRead_isStillNotified() {
      forEachFailure(
          step -> {
            Request held = rival.hold(tryLock());
            Request waiter = waitForLock();

            step.disturb(
                () -> {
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
    void failedSearchForTheNodeOfAnUnansweredRequest_doesNotConfirmItsRelease() {
      forEachFailure(
          step -> {
            Request held = rival.hold(tryLock());
            Request waiter = waitForLock();
            withFaults(
                () -> StepFault.LOST_RESPONSE,
                () -> assertThat(StepClient.attempt(client.session.request(waiter))).isEmpty());
            rival.release(held);
            assertLockIsHeld();

            withFaults(step::onCall, () -> step.disturb(() -> client.release(waiter)));

            assertLockIsFree();
          });
    }

    private void awaitNotification(Request waiter) {
      // If its token cannot be assigned, the waiter is told to resend its request.
      Event resend = new Event.Refused(waiter.id());
      Waits.await("a notification")
          .until(
              () ->
                  client.log.events().contains(resend)
                      || client.log.grants().stream().anyMatch(it -> it.id().equals(waiter.id())));
    }
  }

  @Nested
  class CuratorLayout extends LockStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedZooKeeper("&layout=curator");
    }

    @Override
    Set<StepFault> failures() {
      return EnumSet.of(StepFault.LOST_REQUEST, StepFault.LOST_RESPONSE);
    }
  }
}
