package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.ToIntFunction;

/**
 * Sends one series of random commands to both a store and the {@link ReferenceModel}, and compares
 * their answers, notifications and state after each command.
 */
final class ModelRun {

  private static final int SESSIONS = 4;
  private static final int PERMITS = 4;
  private static final Duration TTL = Duration.ofMinutes(5);
  private static final Duration LEASE_TIME = Duration.ofHours(1);

  private final ContractFixture fixture;
  private final ResourceId resource;
  private final boolean allowsSharedHolders;
  private final ToIntFunction<Random> unitsChooser;
  private final ReferenceModel model;
  private final List<TestSession> sessions = new ArrayList<>();
  private final List<List<Request>> requests = new ArrayList<>();
  private final List<String> history = new ArrayList<>();
  private final Map<Long, RequestId> requestBySequenceNumber = new HashMap<>();
  private long highestSequenceNumber;
  private int changeCount;

  /**
   * Prepares a run.
   *
   * @param allowsSharedHolders whether several requests can hold the resource at once, as with a
   *     read-write lock or semaphore
   * @param unitsChooser chooses the size of the next request in units (permits, or shares of a
   *     lock)
   */
  ModelRun(
      ContractFixture fixture,
      ResourceId resource,
      boolean allowsSharedHolders,
      ToIntFunction<Random> unitsChooser) {
    this.fixture = fixture;
    this.resource = resource;
    this.allowsSharedHolders = allowsSharedHolders;
    this.unitsChooser = unitsChooser;
    this.model = new ReferenceModel(resource);
  }

  void run(Random random, int commands) {
    for (int i = 0; i < SESSIONS; i++) {
      openSession();
    }
    if (isSemaphore()) {
      changePermits(0, Action.SET, PERMITS);
    }
    for (int i = 0; i < commands; i++) {
      sendRandomCommand(random, random.nextInt(sessions.size()));
      compareNotificationsAndState();
    }
    for (int sessionIndex = 0; sessionIndex < sessions.size(); sessionIndex++) {
      for (Request request : requests.get(sessionIndex)) {
        release(sessionIndex, request.id());
        // Compare after each release. If the next request were released first, the store could
        // skip its grant notification.
        compareNotificationsAndState();
      }
    }
    if (isSemaphore()) {
      changePermits(sessions.size() - 1, Action.DELETE, 0);
    }
  }

  private boolean isSemaphore() {
    return resource.kind() == ResourceKind.SEMAPHORE;
  }

  private void openSession() {
    TestSession session = fixture.session(TTL, resource);
    sessions.add(session);
    requests.add(new ArrayList<>());
    model.open(session.storeSession().id(), TTL);
  }

  private void sendRandomCommand(Random random, int sessionIndex) {
    List<Request> sentRequests = requests.get(sessionIndex);
    int roll = sentRequests.isEmpty() ? 0 : random.nextInt(100);
    Request earlierRequest =
        sentRequests.isEmpty() ? null : sentRequests.get(random.nextInt(sentRequests.size()));
    if (earlierRequest == null || roll < 35) {
      Request next = randomRequest(random, sessions.get(sessionIndex), sentRequests.size());
      sentRequests.add(next);
      sendRequest(sessionIndex, next);
    } else if (roll < 48) {
      sendRequest(sessionIndex, earlierRequest);
    } else if (roll < 80) {
      release(sessionIndex, earlierRequest.id());
    } else if (roll < 86) {
      shrinkOrStartLeaseTime(sessionIndex, earlierRequest, random.nextInt(3));
    } else if (roll < 92) {
      startLeaseTime(sessionIndex, earlierRequest.id());
    } else if (roll < 95) {
      changePermitsOrRenew(sessionIndex, random);
    } else if (roll < 97) {
      renew(sessionIndex);
    } else {
      replaceSession(sessionIndex);
    }
  }

  private Request randomRequest(Random random, TestSession session, int number) {
    return new Request(
        new RequestId(session.storeSession().id() + "." + number),
        resource,
        unitsChooser.applyAsInt(random),
        /* mayWait= */ random.nextInt(4) > 0,
        /* fair= */ random.nextInt(3) == 0,
        random.nextInt(3) == 0 ? Optional.of(LEASE_TIME) : Optional.empty(),
        "",
        "");
  }

  private String sessionId(int sessionIndex) {
    return sessions.get(sessionIndex).storeSession().id();
  }

  private void sendRequest(int sessionIndex, Request request) {
    RequestAnswer expected = model.request(sessionId(sessionIndex), request);
    RequestAnswer actual =
        TestSession.await(sessions.get(sessionIndex).storeSession().request(request));
    history.add("request " + request.id() + " for " + request.units() + " -> " + actual);
    assertThat(actual.getClass()).as(this::formatHistory).isEqualTo(expected.getClass());
    if (expected instanceof Granted expectedGrant && actual instanceof Granted actualGrant) {
      // A store may report waiters when there are none, but must not miss real ones.
      assertThat(actualGrant.grant().othersWait() || !expectedGrant.grant().othersWait())
          .as(this::formatHistory)
          .isTrue();
      assertThat(actualGrant.units()).as(this::formatHistory).isEqualTo(expectedGrant.units());
      checkSequenceNumber(request.id(), actualGrant.grant().sequence());
    } else if (expected instanceof RequestAnswer.TooLarge) {
      assertThat(actual).as(this::formatHistory).isEqualTo(expected);
    }
  }

  /**
   * Asserts that a grant's sequence number is unique, and higher than that of every grant from an
   * earlier command.
   */
  private void checkSequenceNumber(RequestId id, long sequence) {
    RequestId earlierOwner = requestBySequenceNumber.putIfAbsent(sequence, id);
    if (earlierOwner == null) {
      assertThat(sequence).as(this::formatHistory).isGreaterThan(highestSequenceNumber);
    } else {
      assertThat(earlierOwner).as(this::formatHistory).isEqualTo(id);
    }
  }

  private void release(int sessionIndex, RequestId id) {
    ReleaseAnswer expected = model.release(sessionId(sessionIndex), id);
    ReleaseAnswer actual =
        TestSession.await(sessions.get(sessionIndex).storeSession().release(resource, id));
    history.add("release " + id + " -> " + actual);
    assertThat(actual.outcome()).as(this::formatHistory).isEqualTo(expected.outcome());
    // After a successful release, only some stores know exactly whether another holder exists.
    if (actual.outcome() == ReleaseAnswer.Outcome.RELEASED
        && !fixture.store().capabilities().contains(Capability.EXACT_RELEASE)) {
      return;
    }
    // For a shared resource, a store may still count a holder whose session has ended, so true is
    // accepted even if the model says false.
    assertThat(actual.heldByOther())
        .as(this::formatHistory)
        .isIn(expected.heldByOther(), allowsSharedHolders);
  }

  private void startLeaseTime(int sessionIndex, RequestId id) {
    var expected = model.startLeaseTime(sessionId(sessionIndex), id, LEASE_TIME);
    var actual =
        TestSession.await(
            sessions.get(sessionIndex).storeSession().settle(resource, id, LEASE_TIME));
    history.add("start lease time of " + id + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  /**
   * Shrinking releases some of a grant's units, which only read-write locks and semaphores support.
   */
  private void shrinkOrStartLeaseTime(int sessionIndex, Request request, int remainingUnits) {
    if (remainingUnits == 0 || !allowsSharedHolders) {
      startLeaseTime(sessionIndex, request.id());
      return;
    }
    var expected = model.shrink(sessionId(sessionIndex), request.id(), remainingUnits);
    var actual =
        TestSession.await(
            sessions
                .get(sessionIndex)
                .storeSession()
                .shrink(resource, request.id(), remainingUnits));
    history.add("shrink " + request.id() + " to " + remainingUnits + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  private void changePermitsOrRenew(int sessionIndex, Random random) {
    if (!isSemaphore()) {
      renew(sessionIndex);
      return;
    }
    int roll = random.nextInt(8);
    if (roll == 0) {
      changePermits(sessionIndex, Action.DELETE, 0);
    } else if (roll < 3) {
      changePermits(sessionIndex, Action.SET, PERMITS);
    } else {
      changePermits(sessionIndex, Action.ADD, random.nextInt(7) - 3);
    }
  }

  private void changePermits(int sessionIndex, Action action, int permits) {
    changeCount++;
    RequestId id = new RequestId(sessionId(sessionIndex) + ".change-" + changeCount);
    PermitsChange change = new PermitsChange(id, resource, action, permits);
    var expected = model.changePermits(sessionId(sessionIndex), change);
    var actual = TestSession.await(sessions.get(sessionIndex).storeSession().changePermits(change));
    history.add(action + " " + permits + " by " + sessionId(sessionIndex) + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  private void renew(int sessionIndex) {
    var expected = model.renew(sessionId(sessionIndex));
    var actual = sessions.get(sessionIndex).renew();
    history.add("renew " + sessionId(sessionIndex) + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  /** Ends a session in the store and opens a new one. */
  private void replaceSession(int sessionIndex) {
    history.add("end " + sessionId(sessionIndex));
    model.end(sessionId(sessionIndex));
    fixture.store().endSession(sessionId(sessionIndex));
    openSession();
    if (fixture.store().capabilities().contains(Capability.SERVES_AT_END)) {
      // This store serves waiters as soon as a session ends, but the model does so only during a
      // call. Release an unknown request to make the model catch up.
      model.release(sessionId(sessions.size() - 1), new RequestId("unknown-request"));
    }
  }

  private void compareNotificationsAndState() {
    for (int sessionIndex = 0; sessionIndex < sessions.size(); sessionIndex++) {
      List<String> grants = model.grants(sessionId(sessionIndex));
      List<String> refusals = model.refusals(sessionId(sessionIndex));
      TestSession session = sessions.get(sessionIndex);
      await("the notifications")
          .untilAsserted(() -> {
            assertThat(session.log().grants())
                .as(this::formatHistory)
                .extracting(event -> event.id().value())
                .containsExactlyElementsOf(grants);
            assertThat(refusedRequestIds(session))
                .as(this::formatHistory)
                .containsExactlyInAnyOrderElementsOf(refusals);
          });
      session
          .log()
          .grants()
          .forEach(event -> checkSequenceNumber(event.id(), event.grant().sequence()));
    }
    highestSequenceNumber = requestBySequenceNumber.keySet().stream().max(Long::compare).orElse(0L);
    if (fixture.store().hasStaleReads()) {
      await("the state").untilAsserted(this::compareState);
    } else {
      compareState();
    }
  }

  private void compareState() {
    LockView expectedView = model.inspect();
    LockView actualView = sessions.get(sessions.size() - 1).inspect();
    assertThat(actualView.capacity()).as(this::formatHistory).isEqualTo(expectedView.capacity());
    assertThat(actualView.holders())
        .as(this::formatHistory)
        .extracting(LockView.Holder::units)
        .containsExactlyInAnyOrderElementsOf(
            expectedView.holders().stream().map(LockView.Holder::units).toList());
    assertThat(actualView.queue())
        .as(this::formatHistory)
        .extracting(LockView.Waiter::requestId)
        .containsExactlyElementsOf(
            expectedView.queue().stream().map(LockView.Waiter::requestId).toList());
    if (isSemaphore()) {
      assertThat(sessions.get(sessions.size() - 1).permits())
          .as(this::formatHistory)
          .isEqualTo(model.permits());
    }
  }

  private static List<String> refusedRequestIds(TestSession session) {
    return session.log().events().stream()
        .filter(Event.Refused.class::isInstance)
        .map(event -> ((Event.Refused) event).id().value())
        .toList();
  }

  private String formatHistory() {
    return String.join("\n", history);
  }
}
