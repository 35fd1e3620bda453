package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SweepLatchScriptTest extends LatchScriptTestBase {

  private final String stateKey = LatchFixture.STATE_KEY;

  @BeforeEach
  void setUp() {
    fixture.sweepIndexEntry(stateKey, 61_000);
  }

  private String sweep() {
    fixture.outOfMemory();
    return latch.run(Script.SWEEP_LATCH);
  }

  private void markRoundEndedOverADayAgo(int round) {
    fixture
        .redis()
        .command(
            "HSET",
            "{hf:0}:s",
            stateKey,
            "9%d000 %016d".formatted(fixture.nowMillis() - 61_000, round));
  }

  @Test
  void openRound_losesOnlyItsDeadWaiters() {
    latch.openRound(3, "c1").waiter("live", "s");
    Map<String, String> before = fixture.snapshot();
    latch.waiter("dead", "expired");
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.snapshot()).isEqualTo(before);
    assertThat(latch.waitersMillisLeft()).isEqualTo(-1);
    assertThat(fixture.dueForSweep()).isEmpty();
  }

  @Test
  void manyDeadWaiters_areRemovedOverSeveralCalls_andTheLatchStays() {
    latch.openRound(3, "c1");
    for (int i = 0; i < 120; i++) {
      latch.waiter("dead-" + i, "absent");
    }
    assertThat(sweep()).isEqualTo("more");
    assertThat(sweep()).isEqualTo("removed");
    assertThat(latch.read()).isEqualTo("applied 7 5 2");
    assertThat(fixture.isInSweepIndex(stateKey)).isFalse();
  }

  @Test
  void roundThatJustEnded_isKeptForADay() {
    long day = 86_400_000;
    long before = fixture.nowMillis();
    latch.openRound(1).run(Script.COUNT_LATCH_DOWN, "s", "3", "c", "7");
    String sweepIndexEntry = fixture.hashField("{hf:0}:s", stateKey);
    assertThat(Long.parseLong(sweepIndexEntry.substring(1, 14)))
        .isBetween(before + day, fixture.nowMillis() + day);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.hashField("{hf:0}:s", stateKey)).isEqualTo(sweepIndexEntry);
    assertThat(latch.read()).isEqualTo("applied 7 5 0");
  }

  @Test
  void roundThatEndedOverADayAgo_isRemoved() {
    latch.endedRound().waiter("w", "expired");
    markRoundEndedOverADayAgo(7);
    assertThat(fixture.dueForSweep()).containsExactly(stateKey);
    assertThat(sweep()).isEqualTo("removed");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
    assertThat(fixture.isInSweepIndex(stateKey)).isFalse();
  }

  @Test
  void laterRoundEndedByAnOlderClientVersion_isKeptForAnotherDay() {
    latch.endedRound();
    markRoundEndedOverADayAgo(6);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(latch.stateMillisLeft()).isEqualTo(-1);
    assertThat(fixture.dueForSweep()).isEmpty();
  }
}
