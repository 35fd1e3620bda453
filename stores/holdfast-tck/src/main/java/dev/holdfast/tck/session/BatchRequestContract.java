package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Requesting a batch of locks in one store call, with {@code StoreSession.requestTogether}. The
 * store stops at the first lock that it must refuse, so it may return fewer answers than there are
 * requests.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.TOGETHER)
final class BatchRequestContract {

  private static final boolean ALL_OR_NONE = true;
  private static final boolean ALLOW_PARTIAL = false;

  private final ContractFixture fixture;
  private final TestSession session;
  private final TestSession otherSession;

  BatchRequestContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.session = fixture.session();
    this.otherSession = fixture.session();
  }

  @Test
  void store_reportsThatItAcceptsBatches() {
    assertThat(session.store().takesTogether()).isTrue();
  }

  /** Creates requests for three locks in the session's shard. */
  private List<Request> requests(TestSession sender, Optional<Duration> leaseTime) {
    List<Request> requests = new ArrayList<>();
    int shard = sender.store().shardOf(sender.resource());
    for (int i = 0; requests.size() < 3; i++) {
      ResourceId resource = new ResourceId(ResourceKind.LOCK, fixture.name() + "-" + i);
      if (sender.store().shardOf(resource) == shard) {
        requests.add(
            new Request(
                sender.newId(),
                resource,
                /* mayWait= */ false,
                /* fair= */ false,
                leaseTime,
                "main",
                "a note"));
      }
    }
    return requests;
  }

  private List<Request> requests(TestSession sender) {
    return requests(sender, Optional.empty());
  }

  private static List<RequestAnswer> requestBatch(
      TestSession sender, List<Request> requests, boolean allOrNone) {
    return TestSession.await(sender.storeSession().requestTogether(requests, allOrNone));
  }

  private static RequestAnswer requestOne(TestSession sender, Request request) {
    return TestSession.await(sender.storeSession().request(request));
  }

  private static void release(TestSession sender, List<Request> requests) {
    for (Request request : requests) {
      TestSession.await(sender.storeSession().release(request.resource(), request.id()));
    }
  }

  private static long grantSequenceNumber(RequestAnswer answer) {
    assertThat(answer).isInstanceOf(Granted.class);
    return ((Granted) answer).grant().sequence();
  }

  @Test
  void freeLocks_areAllGranted_withIncreasingSequenceNumbers() {
    List<Request> requests = requests(session);
    List<RequestAnswer> answers = requestBatch(session, requests, ALL_OR_NONE);
    assertThat(answers).hasSize(3).allMatch(Granted.class::isInstance);
    for (Request request : requests(otherSession)) {
      assertThat(requestOne(otherSession, request)).isInstanceOf(Refused.class);
    }
    release(session, requests);
    List<Request> laterRequests = requests(otherSession);
    List<RequestAnswer> laterAnswers = requestBatch(otherSession, laterRequests, ALLOW_PARTIAL);
    for (int i = 0; i < 3; i++) {
      assertThat(grantSequenceNumber(laterAnswers.get(i)))
          .isGreaterThan(grantSequenceNumber(answers.get(i)));
    }
    release(otherSession, laterRequests);
  }

  @Test
  void resentBatch_returnsTheSameGrants() {
    List<Request> requests = requests(session);
    List<RequestAnswer> initial = requestBatch(session, requests, ALL_OR_NONE);
    assertThat(requestBatch(session, requests, ALL_OR_NONE)).isEqualTo(initial);
    assertThat(requestBatch(session, requests, ALLOW_PARTIAL)).isEqualTo(initial);
    assertThat(requestOne(session, requests.get(1))).isEqualTo(initial.get(1));
    release(session, requests);
  }

  @Test
  void allOrNone_withAHeldLock_grantsNothing() {
    List<Request> otherRequests = requests(otherSession);
    requestOne(otherSession, otherRequests.get(1));
    List<Request> requests = requests(session);
    assertThat(requestBatch(session, requests, ALL_OR_NONE))
        .hasSize(2)
        .allMatch(Refused.class::isInstance);
    assertThat(requestOne(otherSession, otherRequests.get(0))).isInstanceOf(Granted.class);
    assertThat(requestOne(otherSession, otherRequests.get(2))).isInstanceOf(Granted.class);
    release(otherSession, otherRequests);
  }

  @Test
  void partialBatch_stopsAtTheFirstHeldLock() {
    List<Request> otherRequests = requests(otherSession);
    requestOne(otherSession, otherRequests.get(1));
    List<Request> requests = requests(session);
    List<RequestAnswer> answers = requestBatch(session, requests, ALLOW_PARTIAL);
    assertThat(answers).hasSize(2);
    assertThat(answers.get(0)).isInstanceOf(Granted.class);
    assertThat(answers.get(1)).isInstanceOf(Refused.class);
    assertThat(requestOne(otherSession, otherRequests.get(2))).isInstanceOf(Granted.class);
    release(session, requests);
    release(otherSession, otherRequests);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lockOfADeadHolder_isGranted_unlessItHasAWaiter() {
    TestSession dying = fixture.session();
    TestSession waiting = fixture.session();
    List<Request> deadHolderRequests = requests(dying);
    requestOne(dying, deadHolderRequests.get(1));
    requestOne(dying, deadHolderRequests.get(2));
    Request queued = requests(waiting).get(2);
    requestOne(waiting, withWait(queued));
    fixture.store().endSession(dying.storeSession().id());
    List<Request> requests = requests(session);
    List<RequestAnswer> answers = requestBatch(session, requests, ALLOW_PARTIAL);
    assertThat(answers).hasSize(3);
    assertThat(answers.subList(0, 2)).allMatch(Granted.class::isInstance);
    assertThat(answers.get(2)).isInstanceOf(Refused.class);
    await("the waiter to be served")
        .until(() -> waiting.log().grants().stream().anyMatch(g -> g.id().equals(queued.id())));
    release(session, requests);
    release(waiting, List.of(queued));
  }

  private static Request withWait(Request request) {
    return new Request(
        request.id(),
        request.resource(),
        /* mayWait= */ true,
        /* fair= */ false,
        request.leaseTime(),
        "main",
        "");
  }

  @Test
  void leaseTime_appliesToEveryGrant() {
    List<Request> requests = requests(session, Optional.of(Duration.ofMillis(100)));
    assertThat(requestBatch(session, requests, ALL_OR_NONE)).hasSize(3);
    await("the end of the leases")
        .until(() -> {
          List<Request> laterRequests = requests(otherSession);
          boolean answeredAll = requestBatch(otherSession, laterRequests, ALL_OR_NONE).size() == 3;
          boolean granted = requestOne(otherSession, laterRequests.get(0)) instanceof Granted;
          release(otherSession, laterRequests);
          return answeredAll && granted;
        });
    release(session, requests);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_returnsGone() {
    fixture.store().endSession(session.storeSession().id());
    assertThat(requestBatch(session, requests(session), ALL_OR_NONE))
        .first()
        .isInstanceOf(RequestAnswer.Gone.class);
  }
}
