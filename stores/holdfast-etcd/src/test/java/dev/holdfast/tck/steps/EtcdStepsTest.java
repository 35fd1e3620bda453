package dev.holdfast.tck.steps;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.Waits;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Nested;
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
      forEachFailure(
          step -> {
            Request held = rival.hold(request(ResourceKind.LOCK, heldUnits, /* mayWait= */ false));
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
  }
}
