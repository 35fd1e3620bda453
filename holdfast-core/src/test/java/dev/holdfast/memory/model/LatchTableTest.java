package dev.holdfast.memory.model;

import static dev.holdfast.memory.model.LockSpaceFixture.TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchAnswer.Applied;
import dev.holdfast.spi.LatchAnswer.Gone;
import dev.holdfast.spi.LatchAnswer.Other;
import dev.holdfast.spi.LatchRequest.Await;
import dev.holdfast.spi.LatchRequest.CountDown;
import dev.holdfast.spi.LatchRequest.Delete;
import dev.holdfast.spi.LatchRequest.Look;
import dev.holdfast.spi.LatchRequest.SetCount;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Token;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests how long the in-memory store retains latch rounds (a round is one countdown to zero), and
 * what happens when a waiter's session ends. The store contract tests cover the behaviour common to
 * all stores.
 */
class LatchTableTest {

  private static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "k");
  private static final Duration DAY = Duration.ofDays(1);

  private final LockSpaceFixture fixture = new LockSpaceFixture();
  private int roundsStarted;

  private static RequestId id(String text) {
    return new RequestId(text);
  }

  private LatchAnswer setCount(String session, String id, long round, long count) {
    return fixture.space.latch(
        fixture.now(),
        session,
        fixture.highestSeenSequence,
        new SetCount(id(id), LATCH, round, count));
  }

  private LatchAnswer countDown(String session, String id, long round) {
    return fixture.space.latch(fixture.now(), session, 0, new CountDown(id(id), LATCH, round));
  }

  private LatchAnswer await(String session, String id) {
    return fixture.space.latch(fixture.now(), session, 0, new Await(id(id), LATCH));
  }

  private LatchState read(String session) {
    return state(fixture.space.latch(fixture.now(), session, 0, new Look(id("read"), LATCH)));
  }

  private static LatchState state(LatchAnswer answer) {
    assertThat(answer).isInstanceOf(Applied.class);
    return ((Applied) answer).state();
  }

  private long startRound(long count) {
    roundsStarted++;
    return state(setCount("a", "set-" + roundsStarted, read("a").round(), count)).round();
  }

  @Test
  void openRound_neverExpires_evenWithoutSessions() {
    fixture.open("a");
    long round = startRound(2);
    fixture.advance(DAY.multipliedBy(400));
    fixture.open("b");
    assertThat(read("b")).isEqualTo(new LatchState(round, round, 2));
    assertThat(fixture.space.openLatches()).containsExactly(LATCH);
  }

  @Test
  void endedRound_isRetainedForADayAfterItsEnd() {
    fixture.open("a");
    long round = startRound(1);
    fixture.advance(DAY);
    fixture.open("b");
    countDown("b", "c1", round);
    fixture.advance(DAY.minusMillis(1));
    fixture.open("c");
    assertThat(read("c")).isEqualTo(new LatchState(round, round, 0));
    fixture.advance(Duration.ofMillis(1));
    assertThat(read("c")).isEqualTo(LatchState.NONE);
    assertThat(fixture.space.openLatches()).isEmpty();
  }

  @Test
  void nextRound_doesNotExpireWithThePreviousOne() {
    fixture.open("a");
    countDown("a", "c1", startRound(1));
    fixture.advance(Duration.ofMillis(1));
    long second = startRound(1);
    fixture.advance(DAY.multipliedBy(2));
    fixture.open("b");
    assertThat(read("b").round()).isEqualTo(second);
    assertThat(read("b").count()).isEqualTo(1);
  }

  @Test
  void roundNumber_followsWallClock_andExceedsHighestSeenSequence() {
    fixture.open("a");
    long first = startRound(0);
    assertThat(first).isEqualTo(fixture.wallMillis * 1_000);
    fixture.highestSeenSequence = first + 500;
    assertThat(startRound(0)).isEqualTo(first + 501);
    fixture.highestSeenSequence = 0;
    assertThat(LockSpaceFixture.sequence(fixture.send("a", "r1"))).isEqualTo(first + 502);
  }

  @Test
  void sequenceNumbersExhausted_setCountFailsAndChangesNothing() {
    fixture.open("a");
    fixture.highestSeenSequence = Token.SEQUENCE_MAX;
    assertThatThrownBy(() -> startRound(1)).isInstanceOf(IllegalStateException.class);
    assertThat(read("a")).isEqualTo(LatchState.NONE);
  }

  @Test
  void endedSession_isUnsubscribed_andNotNotified() {
    fixture.open("a", "b");
    long round = startRound(1);
    await("b", "w1");
    fixture.advance(TTL.minusMillis(1));
    fixture.renew("a");
    fixture.advance(Duration.ofMillis(1));
    assertThat(fixture.space.subscriberCount(fixture.now(), LATCH)).isZero();
    assertThat(await("b", "w1")).isEqualTo(new Gone());
    countDown("a", "c1", round);
    assertThat(fixture.events).isEmpty();
  }

  @Test
  void sameRequestFromAnotherSession_replacesTheSubscription() {
    fixture.open("a", "b", "c");
    long round = startRound(1);
    await("b", "w1");
    await("c", "w1");
    fixture.space.close(fixture.now(), "b");
    countDown("a", "c1", round);
    assertThat(fixture.events).containsExactly("c: COUNTED_DOWN w1");
  }

  @Test
  void deletion_notifiesSubscribers_andLeavesNothing() {
    fixture.open("a", "b");
    long round = startRound(1);
    await("b", "w1");
    assertThat(fixture.space.latch(fixture.now(), "a", 0, new Delete(id("d1"), LATCH, round)))
        .isEqualTo(new Applied(LatchState.NONE));
    assertThat(fixture.space.latch(fixture.now(), "a", 0, new Delete(id("d1"), LATCH, round)))
        .isEqualTo(new Other(LatchState.NONE));
    assertThat(fixture.events).containsExactly("b: DELETED w1");
    assertThat(fixture.space.openLatches()).isEmpty();
  }
}
