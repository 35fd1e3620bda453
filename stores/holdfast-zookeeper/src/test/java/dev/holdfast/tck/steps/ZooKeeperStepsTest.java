package dev.holdfast.tck.steps;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
      forEachFailure(step -> {
        Request held = rival.hold(tryLock());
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
    void failedSearchForTheNodeOfAnUnansweredRequest_doesNotConfirmItsRelease() {
      forEachFailure(step -> {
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

    @Test
    void failedRetryOfAnUnansweredRequest_createsNoSecondNode() {
      forEachFailure(step -> {
        Request held = rival.hold(tryLock());
        Request waiter = waitForLock();
        withFaults(
            () -> StepFault.LOST_RESPONSE,
            () -> assertThat(StepClient.attempt(client.session.request(waiter))).isEmpty());

        withFaults(step::onCall, () -> step.disturb(() -> client.enqueue(waiter)));

        client.release(waiter);
        rival.release(held);
        assertLockIsFree();
      });
    }

    @Test
    void minimumHoldThatCannotBeRead_stillBlocks() {
      forEachFailure(step -> {
        Request held = rival.hold(tryLock());
        TestSession.await(
            rival.session.holdAtLeast(held.resource(), held.id(), Duration.ofHours(1)));
        rival.release(held);

        assertThat(step.disturb(() -> client.send(tryLock())))
            .isEqualTo(new RequestAnswer.Refused());
      });
    }

    @Test
    void nodeWhoseDeletionFailed_blocksTheNextRequestOfItsSession() {
      ResourceId lock = new ResourceId(ResourceKind.LOCK, "undeleted");
      Supplier<Request> tryOwnLock =
          () -> new Request(newId(), lock, false, true, Optional.empty(), "", "");
      // After two uses, consecutive node numbers replace the listing.
      client.release(client.hold(tryOwnLock.get()));
      client.release(client.hold(tryOwnLock.get()));
      Request held = client.hold(tryOwnLock.get());
      withFaults(
          () -> StepFault.LOST_REQUEST,
          () ->
              assertThat(StepClient.attempt(client.session.release(held.resource(), held.id())))
                  .isEmpty());

      assertThat(client.send(tryOwnLock.get())).isEqualTo(new RequestAnswer.Refused());
    }

    @Test
    void longQueueWhoseProbesFail_grantsOneWaiterAtATime() {
      ResourceId lock = new ResourceId(ResourceKind.LOCK, "long");
      Supplier<Request> next =
          () -> new Request(newId(), lock, true, true, Optional.empty(), "", "");
      Request first = rival.hold(next.get());
      Request second = rival.enqueue(next.get());
      Request third = rival.enqueue(next.get());
      List<Request> waiters = Stream.generate(next).limit(34).map(client::enqueue).toList();
      // The listing after this cancellation is cached.
      awaitCalls(2, StepFault.NONE, () -> rival.release(third));
      // Replies arrive in order, so the watches that follow the listing are then set.
      client.renew(List.of());
      client.renew(List.of());

      // The failed probe, its repetition, and the watch of the holder.
      awaitCalls(3, StepFault.LOST_REQUEST, () -> rival.release(second));

      client.enqueue(waiters.get(0));
      assertThat(client.log.grants()).noneMatch(grant -> grant.resource().equals(lock));
      rival.release(first);
      awaitNotification(waiters.get(0));
      client.enqueue(waiters.get(1));
    }

    private void awaitCalls(int count, StepFault ofTheFirst, Runnable trigger) {
      AtomicInteger calls = new AtomicInteger();
      withFaults(
          () -> calls.incrementAndGet() == 1 ? ofTheFirst : StepFault.NONE,
          () -> {
            trigger.run();
            Waits.await(count + " calls").until(() -> calls.get() >= count);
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
