package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SetLatchScriptTest extends LatchScriptTestBase {

  private String setCount(String request, long round, String count) {
    return latch.run(Script.SET_LATCH, "s", "3", request, Long.toString(round), count);
  }

  private static long round(String reply) {
    return Long.parseLong(reply.split(" ", -1)[1]);
  }

  @Test
  void newLatch_startsItsFirstRound() {
    long before = fixture.nowMillis() * 1_000;
    String reply = setCount("r", 0, "3");
    long round = round(reply);
    assertThat(round).isGreaterThanOrEqualTo(before);
    assertThat(reply).isEqualTo("applied " + round + " " + round + " 3");
    assertThat(latch.storedState()).isEqualTo("%016d %016d %016d r".formatted(round, round, 3));
    assertThat(latch.stateMillisLeft()).isEqualTo(-1);
    assertThat(fixture.hashField(ScriptFixture.KEYS.sessions(), "#"))
        .isEqualTo("%016d".formatted(round));
    assertThat(callExpectingNoChange(() -> setCount("r", 0, "3"))).isEqualTo(reply);
  }

  @Test
  void endedRound_isFollowedByARoundOfTheSameSeries_withoutATtl() {
    latch.endedRound();
    String reply = setCount("r", 7, "2");
    assertThat(reply).isEqualTo("applied " + round(reply) + " 5 2");
    assertThat(latch.stateMillisLeft()).isEqualTo(-1);
  }

  @Test
  void repeatedRequest_isRecognized_evenAfterItsRoundEnded() {
    latch.endedRound();
    assertThat(setCount("setter", 0, "3")).isEqualTo("applied 7 5 0");
    assertThat(setCount("setter", 7, "3")).isEqualTo("applied 7 5 0");
  }

  @ParameterizedTest
  @CsvSource({"7", "0", "6"})
  void openRound_isKept(long round) {
    latch.openRound(3, "c1");
    assertThat(callExpectingNoChange(() -> setCount("r", round, "9"))).isEqualTo("other 7 5 2");
  }

  @ParameterizedTest
  @CsvSource({"0", "6", "8"})
  void roundOtherThanTheLast_changesNothing(long round) {
    latch.endedRound();
    assertThat(callExpectingNoChange(() -> setCount("r", round, "9"))).isEqualTo("other 7 5 0");
  }

  @Test
  void countOfZero_endsTheRoundImmediately_andSetsNoTtl() {
    assertThat(setCount("r", 0, "0")).endsWith(" 0");
    assertThat(latch.stateMillisLeft()).isEqualTo(-1);
  }

  @Test
  void highestCount_isKeptExactly() {
    assertThat(setCount("r", 0, "9007199254740991")).endsWith(" 9007199254740991");
    assertThat(latch.storedState()).endsWith(" 9007199254740991 r");
  }

  @Test
  void leftoversOfAManuallyDeletedStateKey_areCleared() {
    latch.openRound(3, "c1", "c2").waiter("w", "other");
    fixture.redis().command("DEL", LatchFixture.STATE_KEY);
    assertThat(setCount("r", 0, "5")).endsWith(" 5");
    assertThat(fixture.snapshot())
        .doesNotContainKeys(LatchFixture.COUNT_DOWNS_KEY, LatchFixture.WAITERS_KEY);
  }

  @Test
  void waitersOfTheEndedRound_areNotifiedOverSeveralCalls_beforeTheNextRoundStarts() {
    latch.endedRound();
    for (int i = 0; i < 501; i++) {
      latch.waiter("w" + i, "other");
    }
    assertThat(setCount("r", 7, "5")).isEqualTo("more");
    assertThat(latch.storedState()).endsWith(" setter");
    assertThat(setCount("r", 7, "5")).endsWith(" 5 5");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.WAITERS_KEY);
  }

  @Test
  void counterAheadOfTheClock_isIncremented_untilExhausted() {
    fixture.sequenceCounter(9_007_199_254_740_989L);
    assertThat(setCount("r", 0, "1")).startsWith("applied 9007199254740990 ");
    assertThat(latch.run(Script.COUNT_LATCH_DOWN, "s", "3", "c", "9007199254740990"))
        .isEqualTo("applied 9007199254740990 9007199254740990 0");
    assertThat(setCount("r1", 9_007_199_254_740_990L, "1")).startsWith("applied 9007199254740991 ");
    latch.run(Script.COUNT_LATCH_DOWN, "s", "3", "c", "9007199254740991");
    assertThat(setCount("r2", 9_007_199_254_740_991L, "1")).isEqualTo("exhausted");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    assertThat(
            callExpectingNoChange(() -> latch.run(Script.SET_LATCH, session, epoch, "r", "0", "3")))
        .isEqualTo(reply);
  }

  @Test
  void outOfMemory_isRefused_andStartsNoRound() {
    Map<String, String> before = fixture.snapshot();
    fixture.outOfMemory();
    assertThatThrownBy(() -> setCount("r", 0, "3")).hasMessageContaining("OOM");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }
}
