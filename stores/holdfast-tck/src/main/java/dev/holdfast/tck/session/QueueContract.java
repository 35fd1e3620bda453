package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestAnswer.Granted;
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

/** Queueing in the store, and handoff to waiters on release. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class QueueContract {

  private final ContractFixture fixture;

  QueueContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void waiters_areServedInFifoOrder_withOneNotificationEach() {
    TestRequest holder = fixture.session().request();
    List<TestSession> sessions = List.of(fixture.session(), fixture.session(), fixture.session());
    List<TestRequest> queue = new ArrayList<>();
    for (int round = 0; round < 2; round++) {
      sessions.forEach(session -> queue.add(session.request()));
    }
    long sequence = holder.assertGranted().sequence();
    DistributedLock observer = fixture.client().lock(fixture.name());
    // PLACES means that each request has its own entry in the store's queue.
    boolean oneQueueEntryPerSession = !fixture.store().capabilities().contains(Capability.PLACES);
    int waiting = queue.size();
    for (TestRequest next : queue) {
      holder.release();
      Grant grant = next.awaitGrant();
      waiting--;
      if (oneQueueEntryPerSession) {
        // When a session's first request is released, the session enqueues its second request in
        // the background. Wait for that, or the next session's request could overtake it.
        int queued = Math.min(waiting, sessions.size() - 1);
        await(queued + " waiters").until(() -> observer.inspect().queue().size() >= queued);
      }
      assertThat(grant.sequence()).isGreaterThan(sequence);
      assertThat(next.assertGrantedOnResend().sequence()).isEqualTo(grant.sequence());
      sequence = grant.sequence();
      holder = next;
    }
    for (TestSession session : sessions) {
      assertThat(session.log().grants()).hasSize(2);
    }
  }

  @Test
  void fairAndNonFairRequests_shareOneQueue() {
    TestRequest holder = fixture.session().request();
    TestRequest fair = fixture.session().requestFair();
    TestRequest nonFair = fixture.session().request();
    holder.release();
    fair.awaitGrant();
    assertThat(nonFair.assertQueued()).isNotNull();
    fair.release();
    nonFair.awaitGrant();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadWaiter_isSkipped() {
    TestRequest holder = fixture.session().request();
    TestSession dead = fixture.session();
    dead.request().assertQueued();
    TestRequest waiter = fixture.session().request();
    fixture.store().endSession(dead.storeSession().id());
    holder.release();
    waiter.awaitGrant();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadHolder_isDetectedWhenAWaiterResends() {
    TestSession dead = fixture.session();
    TestRequest holder = dead.request();
    TestRequest waiter = fixture.session().request();
    fixture.store().endSession(dead.storeSession().id());
    assertThat(waiter.assertGrantedOnResend().sequence())
        .isGreaterThan(holder.assertGranted().sequence());
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadHolder_isDetectedByANewRequest_whichDoesNotOvertake() {
    TestSession dead = fixture.session();
    dead.request().assertGranted();
    TestRequest waiter = fixture.session().request();
    fixture.store().endSession(dead.storeSession().id());
    fixture.session().request().assertQueued();
    waiter.awaitGrant();
  }

  @Test
  void crashedHolder_losesTheLockAfterItsTtl() {
    TestSession crashing = fixture.session(Duration.ofSeconds(2));
    crashing.request().assertGranted();
    TestRequest waiter = fixture.session().request();
    crashing.crash();
    await("the dead holder's session to expire").until(() -> waiter.resend() instanceof Granted);
  }

  @Test
  @Needs(Capability.PLACES)
  void holder_isNotifiedWhenAWaiterQueues_andWhenItResends() {
    TestSession holderSession = fixture.session();
    TestRequest holder = holderSession.request();
    assertThat(holder.assertGranted().othersWait()).isFalse();
    TestRequest waiter = fixture.session().request();
    Event expected = new Event.OthersWait(holder.id());
    await("the notification")
        .untilAsserted(() -> assertThat(holderSession.log().events()).containsExactly(expected));
    waiter.resend();
    await("the repeated notification")
        .untilAsserted(
            () -> assertThat(holderSession.log().events()).containsExactly(expected, expected));
    assertThat(holder.assertGrantedOnResend().othersWait()).isTrue();
  }

  @Test
  @Needs(Capability.PLACES)
  void grant_reportsWhetherOthersWait() {
    TestRequest holder = fixture.session().request();
    TestRequest next = fixture.session().request();
    TestRequest last = fixture.session().request();
    holder.release();
    assertThat(next.awaitGrant().othersWait()).isTrue();
    next.release();
    boolean othersWait = last.awaitGrant().othersWait();
    if (fixture.store().capabilities().contains(Capability.EXACT_RELEASE)) {
      assertThat(othersWait).isFalse();
    }
  }

  @Test
  @Needs(Capability.PLACES)
  void nextHolder_isNotifiedOfLaterWaiters() {
    TestRequest holder = fixture.session().request();
    TestSession nextSession = fixture.session();
    TestRequest next = nextSession.request();
    holder.release();
    next.awaitGrant();
    fixture.session().request().assertQueued();
    await("the notification")
        .untilAsserted(
            () -> assertThat(nextSession.log().events()).contains(new Event.OthersWait(next.id())));
  }
}
