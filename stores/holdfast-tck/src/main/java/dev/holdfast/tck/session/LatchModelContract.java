package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Sends the same random latch requests, sequentially, to the store and to the in-memory {@link
 * ReferenceModel}. Both must produce the same answers and notifications, except that each numbers
 * its rounds differently. A round is one countdown from an initial count to zero.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.LATCHES, Capability.END_SESSION})
final class LatchModelContract {

  private static final int REQUESTS = 150;
  private static final int SESSIONS = 3;
  private static final Duration TTL = Duration.ofMinutes(5);

  private final ContractFixture fixture;
  private final ReferenceModel model;
  private final List<TestSession> sessions = new ArrayList<>();

  /** The request ids that each session has used. */
  private final List<List<RequestId>> ids = new ArrayList<>();

  private final List<String> history = new ArrayList<>();

  /** Maps the model's round numbers to the store's. In both, 0 means no round. */
  private final Map<Long, Long> storeRoundByModelRound = new HashMap<>(Map.of(0L, 0L));

  private final List<Long> startedRounds = new ArrayList<>(List.of(0L));

  LatchModelContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.model = new ReferenceModel(fixture.latch());
  }

  @ParameterizedTest
  @ArgumentsSource(ModelSeeds.class)
  void store_matchesTheModel(int seed) {
    history.add("seed " + seed);
    Random random = new Random(seed);
    for (int i = 0; i < SESSIONS; i++) {
      openSession();
    }
    for (int i = 0; i < REQUESTS; i++) {
      sendRandomRequest(random, random.nextInt(sessions.size()));
      compareNotifications();
    }
    int lastSession = sessions.size() - 1;
    long lastRound = readState(lastSession, newId(lastSession)).round();
    if (lastRound != 0) {
      sendAndCompare(
          lastSession, new LatchRequest.Delete(newId(lastSession), fixture.latch(), lastRound));
    }
    compareNotifications();
  }

  private void openSession() {
    TestSession session = fixture.session(TTL);
    sessions.add(session);
    ids.add(new ArrayList<>());
    model.open(sessionId(sessions.size() - 1), TTL);
  }

  private String sessionId(int sessionIndex) {
    return sessions.get(sessionIndex).storeSession().id();
  }

  private RequestId newId(int sessionIndex) {
    List<RequestId> used = ids.get(sessionIndex);
    RequestId id = new RequestId(sessionId(sessionIndex) + "." + used.size());
    used.add(id);
    return id;
  }

  private void sendRandomRequest(Random random, int sessionIndex) {
    List<RequestId> used = ids.get(sessionIndex);
    boolean reuseId = !used.isEmpty() && random.nextInt(3) == 0;
    RequestId id = reuseId ? used.get(random.nextInt(used.size())) : newId(sessionIndex);
    // Usually the last round, sometimes an earlier one.
    int roundsBack = random.nextInt(4) == 0 ? random.nextInt(startedRounds.size()) : 0;
    long round = startedRounds.get(startedRounds.size() - 1 - roundsBack);
    int roll = random.nextInt(100);
    if (roll < 20) {
      sendAndCompare(sessionIndex, new LatchRequest.Await(id, fixture.latch()));
    } else if (roll < 30) {
      cancelAwait(sessionIndex, id);
    } else if (roll < 55) {
      sendAndCompare(
          sessionIndex, new LatchRequest.SetCount(id, fixture.latch(), round, random.nextInt(4)));
    } else if (roll < 90 && round > 0) {
      sendAndCompare(sessionIndex, new LatchRequest.CountDown(id, fixture.latch(), round));
    } else if (roll < 94 && round > 0) {
      sendAndCompare(sessionIndex, new LatchRequest.Delete(id, fixture.latch(), round));
    } else if (roll < 97) {
      readState(sessionIndex, id);
    } else {
      replaceSession(sessionIndex);
    }
  }

  private LatchState readState(int sessionIndex, RequestId id) {
    // A Look request reads the latch without changing it.
    return sendAndCompare(sessionIndex, new LatchRequest.Look(id, fixture.latch()));
  }

  /** Returns the model's state, or {@code NONE} if the session is gone. */
  private LatchState sendAndCompare(int sessionIndex, LatchRequest request) {
    LatchAnswer expected = model.latch(sessionId(sessionIndex), request);
    LatchAnswer actual =
        TestSession.await(
            sessions.get(sessionIndex).storeSession().latch(withStoreRounds(request)));
    history.add(
        sessionId(sessionIndex) + ": " + request + " -> " + actual + ", should be " + expected);
    assertThat(actual.getClass()).as(this::formatHistory).isEqualTo(expected.getClass());
    if (expected instanceof LatchAnswer.Gone) {
      return LatchState.NONE;
    }
    LatchState expectedState = state(expected);
    LatchState actualState = state(actual);
    if (!storeRoundByModelRound.containsKey(expectedState.round())) {
      assertThat(actualState.round()).as(this::formatHistory).isGreaterThan(lastStoreRound());
      storeRoundByModelRound.put(expectedState.round(), actualState.round());
      startedRounds.add(expectedState.round());
    }
    assertThat(actualState)
        .as(this::formatHistory)
        .isEqualTo(
            new LatchState(
                toStoreRound(expectedState.round()),
                toStoreRound(expectedState.unbrokenFrom()),
                expectedState.count()));
    return expectedState;
  }

  private long lastStoreRound() {
    return toStoreRound(startedRounds.get(startedRounds.size() - 1));
  }

  private long toStoreRound(long round) {
    return Objects.requireNonNull(storeRoundByModelRound.get(round), "round");
  }

  /** Returns the state in an answer. {@code Other} means that the request was rejected. */
  private static LatchState state(LatchAnswer answer) {
    return answer instanceof LatchAnswer.Applied applied
        ? applied.state()
        : ((LatchAnswer.Other) answer).state();
  }

  private LatchRequest withStoreRounds(LatchRequest request) {
    if (request instanceof LatchRequest.SetCount set) {
      return new LatchRequest.SetCount(
          set.id(), set.latch(), toStoreRound(set.round()), set.count());
    }
    if (request instanceof LatchRequest.CountDown count) {
      return new LatchRequest.CountDown(count.id(), count.latch(), toStoreRound(count.round()));
    }
    if (request instanceof LatchRequest.Delete delete) {
      return new LatchRequest.Delete(delete.id(), delete.latch(), toStoreRound(delete.round()));
    }
    return request;
  }

  private void cancelAwait(int sessionIndex, RequestId id) {
    var expected = model.release(sessionId(sessionIndex), id);
    var actual =
        TestSession.await(sessions.get(sessionIndex).storeSession().release(fixture.latch(), id));
    history.add(sessionId(sessionIndex) + ": cancel " + id + " -> " + actual);
    assertThat(actual).as(this::formatHistory).isEqualTo(expected);
  }

  /** Ends a session in the store and opens a new one. */
  private void replaceSession(int sessionIndex) {
    history.add("end " + sessionId(sessionIndex));
    model.end(sessionId(sessionIndex));
    fixture.store().endSession(sessionId(sessionIndex));
    openSession();
  }

  private void compareNotifications() {
    for (int sessionIndex = 0; sessionIndex < sessions.size(); sessionIndex++) {
      List<String> expected = model.latchEnds(sessionId(sessionIndex));
      TestSession session = sessions.get(sessionIndex);
      await("the latch notifications")
          .untilAsserted(() ->
              assertThat(session.log().latchEnds())
                  .as(this::formatHistory)
                  .extracting(event -> event.id() + " " + event.end())
                  .containsExactlyInAnyOrderElementsOf(expected));
    }
  }

  private String formatHistory() {
    return String.join("\n", history);
  }
}
