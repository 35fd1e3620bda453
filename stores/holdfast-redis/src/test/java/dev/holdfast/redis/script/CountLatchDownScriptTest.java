package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CountLatchDownScriptTest extends LatchScriptTestBase {

  private String countDown(String request) {
    return latch.run(Script.COUNT_LATCH_DOWN, "s", "3", request, "7");
  }

  @Test
  void openRound_countsEachRequestOnce() {
    latch.openRound(3);
    assertThat(countDown("c1")).isEqualTo("applied 7 5 2");
    assertThat(callExpectingNoChange(() -> countDown("c1"))).isEqualTo("applied 7 5 2");
    assertThat(countDown("c2")).isEqualTo("applied 7 5 1");
    assertThat(latch.stateMillisLeft()).isEqualTo(-1);
  }

  @Test
  void reachingZero_endsTheRound_deletesTheCountDownIds_andSetsNoTtl() {
    latch.openRound(2, "c1");
    assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
    assertThat(latch.storedState())
        .isEqualTo("0000000000000007 0000000000000005 0000000000000000 setter");
    assertThat(latch.stateMillisLeft()).isEqualTo(-1);
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.COUNT_DOWNS_KEY);
    assertThat(
            callExpectingNoChange(() -> List.of(countDown("c1"), countDown("c2"), countDown("c3"))))
        .containsOnly("applied 7 5 0");
  }

  @Test
  void reachingZero_notifiesWaitersOnce() {
    latch.openRound(2, "c1").waiter("w", "other");
    try (RawRedis subscriber = fixture.subscribe("other")) {
      assertThat(countDown("c1")).isEqualTo("applied 7 5 1");
      assertNoMessage(subscriber);
      assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
      assertThat(nextMessage(subscriber)).isEqualTo("latch w 0000000000000007 counted");
      assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
      assertNoMessage(subscriber);
    }
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.WAITERS_KEY);
  }

  @Test
  void manyWaiters_areNotifiedOverSeveralCalls() {
    latch.openRound(1);
    for (int i = 0; i < 1_001; i++) {
      latch.waiter("w" + i, "other");
    }
    assertThat(countDown("c1")).isEqualTo("more");
    assertThat(latch.run(Script.INSPECT_LATCH, "s", "3")).isEqualTo("applied 7 5 0");
    assertThat(countDown("c1")).isEqualTo("more");
    assertThat(countDown("c1")).isEqualTo("applied 7 5 0");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.WAITERS_KEY);
  }

  @Test
  void otherRound_isNotCountedDown() {
    latch.openRound(3, "c1");
    Map<String, String> before = fixture.snapshot();
    for (String round : List.of("6", "8", "5")) {
      assertThat(latch.run(Script.COUNT_LATCH_DOWN, "s", "3", "c2", round))
          .isEqualTo("other 7 5 2");
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void missingLatch_isReported_andNotCreated() {
    assertThat(callExpectingNoChange(() -> countDown("c1"))).isEqualTo("other 0 0 0");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    latch.openRound(1).waiter("w", "other");
    assertThat(
            callExpectingNoChange(
                () -> latch.run(Script.COUNT_LATCH_DOWN, session, epoch, "c1", "7")))
        .isEqualTo(reply);
  }

  @Test
  void outOfMemory_stillCountsDownToZero() {
    latch.openRound(2).waiter("w", "other");
    fixture.outOfMemory();
    assertThat(countDown("c1")).isEqualTo("applied 7 5 1");
    assertThat(countDown("c1")).isEqualTo("applied 7 5 1");
    assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
    assertThat(fixture.snapshot())
        .doesNotContainKeys(LatchFixture.COUNT_DOWNS_KEY, LatchFixture.WAITERS_KEY);
  }
}
