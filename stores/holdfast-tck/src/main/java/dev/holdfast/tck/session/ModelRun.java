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

/** One sequence of random commands, compared between a store and the reference model. */
final class ModelRun {

  private static final int SESSIONS = 4;
  private static final int PERMITS = 4;
  private static final Duration TTL = Duration.ofMinutes(5);
  private static final Duration LEASE_TIME = Duration.ofHours(1);

  private final ContractFixture fixture;
  private final ResourceId resource;
  private final boolean shared;
  private final ToIntFunction<Random> units;
  private final ReferenceModel model;
  private final List<TestSession> sessions = new ArrayList<>();
  private final List<List<Request>> requests = new ArrayList<>();
  private final List<String> history = new ArrayList<>();
  private final Map<Long, RequestId> sequences = new HashMap<>();
  private long highestSequence;
  private int changeCount;

  /**
   * Prepares a run.
   *
   * @param shared whether requests may be for fewer than all units
   * @param units chooses the number of units for the next request
   */
  ModelRun(
      ContractFixture fixture, ResourceId resource, boolean shared, ToIntFunction<Random> units) {
    this.fixture = fixture;
    this.resource = resource;
    this.shared = shared;
    this.units = units;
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
      compareNotificationsAndView();
    }
    for (int index = 0; index < sessions.size(); index++) {
      for (Request request : requests.get(index)) {
        release(index, request.id());
        // Compare after each release, because a store may skip the notification for a grant that is
        // already released.
        compareNotificationsAndView();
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

  private void sendRandomCommand(Random random, int index) {
    List<Request> sentRequests = requests.get(index);
    int kind = sentRequests.isEmpty() ? 0 : random.nextInt(100);
    Request earlierRequest =
        sentRequests.isEmpty() ? null : sentRequests.get(random.nextInt(sentRequests.size()));
    if (earlierRequest == null || kind < 35) {
      Request next = randomRequest(random, sessions.get(index), sentRequests.size());
      sentRequests.add(next);
      sendRequest(index, next);
    } else if (kind < 48) {
      sendRequest(index, earlierRequest);
    } else if (kind < 80) {
      release(index, earlierRequest.id());
    } else if (kind < 86) {
      shrinkOrSettle(index, earlierRequest, random.nextInt(3));
    } else if (kind < 92) {
      settle(index, earlierRequest.id());
    } else if (kind < 95) {
      changeOrRenew(index, random);
    } else if (kind < 97) {
      renew(index);
    } else {
      replaceSession(index);
    }
  }

  private Request randomRequest(Random random, TestSession session, int number) {
    return new Request(
        new RequestId(session.storeSession().id() + "." + number),
        resource,
        units.applyAsInt(random),
        random.nextInt(4) > 0,
        random.nextInt(3) == 0,
        random.nextInt(3) == 0 ? Optional.of(LEASE_TIME) : Optional.empty(),
        "",
        "");
  }

  private String sessionId(int index) {
    return sessions.get(index).storeSession().id();
  }

  private void sendRequest(int index, Request request) {
    RequestAnswer expected = model.request(sessionId(index), request);
    RequestAnswer actual = TestSession.await(sessions.get(index).storeSession().request(request));
    history.add("request " + request.id() + " for " + request.units() + " -> " + actual);
    assertThat(actual.getClass()).as(this::formatHistory).isEqualTo(expected.getClass());
    if (expected instanceof Granted expectedValue && actual instanceof Granted actualValue) {
      // A store that cannot tell whether there are waiters must report that there are.
      assertThat(actualValue.grant().othersWait() || !expectedValue.grant().othersWait())
          .as(this::formatHistory)
          .isTrue();
      assertThat(actualValue.units()).as(this::formatHistory).isEqualTo(expectedValue.units());
      checkSequence(request.id(), actualValue.grant().sequence());
    } else if (expected instanceof RequestAnswer.TooLarge) {
      assertThat(actual).as(this::formatHistory).isEqualTo(expected);
    }
  }

  /**
   * Asserts that a grant's sequence number is unique, and higher than those granted by earlier
   * commands.
   */
  private void checkSequence(RequestId id, long sequence) {
    RequestId before = sequences.putIfAbsent(sequence, id);
    if (before == null) {
      assertThat(sequence).as(this::formatHistory).isGreaterThan(highestSequence);
    } else {
      assertThat(before).as(this::formatHistory).isEqualTo(id);
    }
  }

  private void release(int index, RequestId id) {
    ReleaseAnswer expected = model.release(sessionId(index), id);
    ReleaseAnswer actual =
        TestSession.await(sessions.get(index).storeSession().release(resource, id));
    history.add("release " + id + " -> " + actual);
    assertThat(actual.outcome()).as(this::formatHistory).isEqualTo(expected.outcome());
    if (actual.outcome() == ReleaseAnswer.Outcome.RELEASED
        && !fixture.store().capabilities().contains(Capability.EXACT_RELEASE)) {
      return;
    }
    // For a shared resource, a store may still count a holder whose session has ended.
    assertThat(actual.heldByOther()).as(this::formatHistory).isIn(expected.heldByOther(), shared);
  }

  private void settle(int index, RequestId id) {
    var expected = model.settle(sessionId(index), id, LEASE_TIME);
    var actual =
        TestSession.await(sessions.get(index).storeSession().settle(resource, id, LEASE_TIME));
    history.add("settle " + id + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  /** Only shared resources can shrink. */
  private void shrinkOrSettle(int index, Request request, int remainingUnits) {
    if (remainingUnits == 0 || !shared) {
      settle(index, request.id());
      return;
    }
    var expected = model.shrink(sessionId(index), request.id(), remainingUnits);
    var actual =
        TestSession.await(
            sessions.get(index).storeSession().shrink(resource, request.id(), remainingUnits));
    history.add("shrink " + request.id() + " to " + remainingUnits + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  private void changeOrRenew(int index, Random random) {
    if (!isSemaphore()) {
      renew(index);
      return;
    }
    int kind = random.nextInt(8);
    if (kind == 0) {
      changePermits(index, Action.DELETE, 0);
    } else if (kind < 3) {
      changePermits(index, Action.SET, PERMITS);
    } else {
      changePermits(index, Action.ADD, random.nextInt(7) - 3);
    }
  }

  private void changePermits(int index, Action action, int permits) {
    changeCount++;
    RequestId id = new RequestId(sessionId(index) + ".change-" + changeCount);
    PermitsChange change = new PermitsChange(id, resource, action, permits);
    var expected = model.changePermits(sessionId(index), change);
    var actual = TestSession.await(sessions.get(index).storeSession().changePermits(change));
    history.add(action + " " + permits + " by " + sessionId(index) + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  private void renew(int index) {
    var expected = model.renew(sessionId(index));
    var actual = sessions.get(index).renew();
    history.add("renew " + sessionId(index) + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  /** Ends a session in the store and opens a new one. */
  private void replaceSession(int index) {
    history.add("end " + sessionId(index));
    model.end(sessionId(index));
    fixture.store().endSession(sessionId(index));
    openSession();
    if (fixture.store().capabilities().contains(Capability.SERVES_AT_END)) {
      // The model grants waiters only during a call, so trigger the grants by releasing an unknown
      // request.
      model.release(sessionId(sessions.size() - 1), new RequestId("unknown-request"));
    }
  }

  private void compareNotificationsAndView() {
    for (int index = 0; index < sessions.size(); index++) {
      List<String> grants = model.grants(sessionId(index));
      List<String> refusals = model.refusals(sessionId(index));
      TestSession session = sessions.get(index);
      await("the notifications")
          .untilAsserted(
              () -> {
                assertThat(session.log().grants())
                    .as(this::formatHistory)
                    .extracting(event -> event.id().value())
                    .containsExactlyElementsOf(grants);
                assertThat(refused(session))
                    .as(this::formatHistory)
                    .containsExactlyInAnyOrderElementsOf(refusals);
              });
      session.log().grants().forEach(event -> checkSequence(event.id(), event.grant().sequence()));
    }
    highestSequence = sequences.keySet().stream().max(Long::compare).orElse(0L);
    LockView expectedValue = model.inspect();
    LockView actualValue = sessions.get(sessions.size() - 1).inspect();
    assertThat(actualValue.capacity()).as(this::formatHistory).isEqualTo(expectedValue.capacity());
    assertThat(actualValue.holders())
        .as(this::formatHistory)
        .extracting(LockView.Holder::units)
        .containsExactlyInAnyOrderElementsOf(
            expectedValue.holders().stream().map(LockView.Holder::units).toList());
    assertThat(actualValue.queue())
        .as(this::formatHistory)
        .extracting(LockView.Waiter::requestId)
        .containsExactlyElementsOf(
            expectedValue.queue().stream().map(LockView.Waiter::requestId).toList());
    if (isSemaphore()) {
      assertThat(sessions.get(sessions.size() - 1).permits())
          .as(this::formatHistory)
          .isEqualTo(model.permits());
    }
  }

  private static List<String> refused(TestSession session) {
    return session.log().events().stream()
        .filter(Event.Refused.class::isInstance)
        .map(event -> ((Event.Refused) event).id().value())
        .toList();
  }

  private String formatHistory() {
    return String.join("\n", history);
  }
}
